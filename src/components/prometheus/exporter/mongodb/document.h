// The response of a MongoDB server: nested documents whose numbers become metrics.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace alloy::prometheus::exporter_mongodb {

struct Member;

struct Document {
  // Times and booleans are numbers too: milliseconds since the epoch, seconds for the server's own
  // timestamps, and 1 or 0.
  enum class Kind : unsigned char { other, number, text, object, array };

  Kind kind = Kind::other;
  double number = 0;
  int64_t integer = 0;          // The exact value of a whole number.
  std::string text;             // For an object id, its hexadecimal digits.
  std::vector<Member> members;  // Arrays keep their elements here too.

  // Returns the member with this name, or an empty document.
  const Document& operator[](std::string_view name) const;
  // Returns the value at "a.b.c". Names of members can contain dots themselves.
  const Document& at(std::string_view path) const;
  explicit operator bool() const { return kind != Kind::other; }
};

struct Member {
  std::string name;
  Document value;
};

}  // namespace alloy::prometheus::exporter_mongodb

// Answers in the protocol of Redis (RESP 2,
// https://redis.io/docs/latest/develop/reference/protocol-spec/).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"

namespace alloy::redis {

struct Reply {
  enum class Kind : unsigned char { null, text, number, array, error };

  Kind kind = Kind::null;
  std::string text;  // Also holds the digits of a number or the message of an error.
  std::vector<Reply> items;

  // Returns the text of an item, or an empty string if the index is out of range.
  std::string_view at(size_t index) const {
    return index < items.size() ? std::string_view(items[index].text) : std::string_view();
  }
  std::optional<double> number() const;
  // Returns the value after a name in a list of names and values, or null.
  const Reply* find(std::string_view name) const;
};

// Parses replies from bytes that arrive in arbitrary pieces.
class ReplyReader {
 public:
  static size_t bytes_max();

  void add(std::string_view bytes) { buffer_ += bytes; }
  // Returns the next complete reply, or nothing if more bytes are needed. Fails for invalid RESP.
  Result<std::optional<Reply>> next();

 private:
  struct Open {
    Reply reply;
    size_t missing = 0;
  };

  // Parses the next element, without the items of an array. Returns nothing if it is incomplete.
  Result<std::optional<Open>> element();

  std::string buffer_;
  size_t at_ = 0;
  size_t items_ = 0;  // The total number of items that the arrays of the current reply announce.
  std::vector<Open> open_;  // The incomplete arrays, outermost first.
};

// The fields in the answer to INFO or CLUSTER INFO.
using Info = std::map<std::string, std::string, std::less<>>;
Info read_info(std::string_view text);

// Encodes a command in the Redis protocol.
std::string write_command(const std::vector<std::string>& words);

}  // namespace alloy::redis

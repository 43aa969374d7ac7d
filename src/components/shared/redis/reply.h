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
  std::string text;  // Also set for numbers; for errors, the server's message.
  std::vector<Reply> items;

  // The item as text; "" if there are fewer.
  std::string_view at(size_t index) const {
    return index < items.size() ? std::string_view(items[index].text) : std::string_view();
  }
  std::optional<double> number() const;
  // Returns the value after a name in a list of names and values, or null.
  const Reply* find(std::string_view name) const;
};

// Puts together what comes in pieces.
class ReplyReader {
 public:
  void add(std::string_view bytes) { buffer_ += bytes; }
  // The next whole answer; none until more has come. Fails for what is not the protocol.
  Result<std::optional<Reply>> next();

 private:
  struct Open {
    Reply reply;
    size_t missing = 0;
  };

  // The next element without its items; none until it is whole.
  Result<std::optional<Open>> element();

  std::string buffer_;
  size_t at_ = 0;
  size_t items_ = 0;        // The arrays of the present answer have announced this many together.
  std::vector<Open> open_;  // Arrays that miss items, the outermost first.
};

// The fields in the answer to INFO or CLUSTER INFO.
using Info = std::map<std::string, std::string, std::less<>>;
Info read_info(std::string_view text);

// A command as the server takes it.
std::string write_command(const std::vector<std::string>& words);

}  // namespace alloy::redis

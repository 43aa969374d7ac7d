// Messages of the Graylog Extended Log Format.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/clock.h"
#include "base/error.h"

namespace alloy::loki::source_gelf {

struct Message {
  std::string version;
  std::string host;
  std::string short_message;
  std::string full_message;
  double timestamp = 0;  // Seconds since the epoch, or 0 if absent.
  int32_t level = 0;
  std::string facility;
  std::map<std::string, std::string> extra;  // Fields that begin with "_", their values as JSON.
};

// Parses a JSON object and ignores any text after it. Returns nothing for `null`.
Result<std::optional<Message>> parse_message(std::string_view json);
// Writes the message as Grafana Alloy's library does: the known fields first, then the others by
// name.
std::string to_json(const Message& message);

// Returns the content of a datagram, which may be compressed with gzip or zlib.
Result<std::string> unpack(std::string_view payload);

// Puts together messages that come in several datagrams, each with
// 0x1e 0x0f, eight bytes of an id, its number and how many there are.
class Assembler {
 public:
  explicit Assembler(Clock& clock) : clock_(clock) {}

  // Returns the payload of the message that this datagram completes, or nothing if it is still
  // incomplete. Fails if the datagram can't be part of a message.
  Result<std::optional<std::string>> add(std::string_view datagram);
  // Returns the number of messages dropped since the last call, because their rest was late or
  // there were too many at once.
  size_t take_lost();

 private:
  struct Parts {
    std::vector<std::string> parts;
    size_t missing = 0;
    size_t bytes = 0;
    SteadyTime begun;
  };
  using Messages = std::map<std::string, Parts, std::less<>>;  // The key is the id.
  void forget_old();
  Messages::iterator forget(Messages::iterator message);

  Clock& clock_;
  Messages messages_;
  size_t bytes_ = 0;  // The total size of the incomplete messages.
  size_t lost_ = 0;
};

}  // namespace alloy::loki::source_gelf

// Cuts what a stream carries into messages: each has five bytes in front, a flag and its size.
#pragma once

#include <array>
#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>

#include "net/grpc/status.h"

namespace alloy::net::grpc {

constexpr size_t prefix_bytes = 5;
using Prefix = std::array<char, prefix_bytes>;

enum class Packing : uint8_t { plain, compressed };

struct Message {
  Packing packing = Packing::plain;
  std::string bytes;
};

Prefix make_prefix(Packing packing, size_t size);

class MessageReader {
 public:
  explicit MessageReader(size_t message_bytes_max) : size_max_(message_bytes_max) {}

  // Adds received bytes. It must not be called again after an error.
  Status add(std::string_view piece);
  // The number of complete messages. Only the first few are counted, because small messages would
  // take more memory than their bytes.
  size_t ready() const { return ready_.size(); }
  // Removes the first complete message. `broken` gets any error in the data behind that message.
  Message take(Status& broken);
  // Returns the size that the unfinished message has announced, or 0 if there is none.
  size_t announced_bytes() const { return message_.bytes.size(); }
  // Tells whether the stream may end here.
  bool is_between_messages() const { return prefix_size_ == 0 && backlog_.empty(); }

 private:
  Status read(std::string_view& piece);
  Status begin_message();

  size_t size_max_;
  Prefix prefix_{};
  size_t prefix_size_ = 0;
  Message message_;
  size_t filled_ = 0;
  std::list<Message> ready_;
  std::string backlog_;  // Data not parsed yet, since enough messages were waiting.
  size_t backlog_begin_ = 0;
};

}  // namespace alloy::net::grpc

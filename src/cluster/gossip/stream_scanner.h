// Finds out when the bytes of a stream contain a whole exchange, because streams don't state their
// length.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace alloy::cluster {

enum class StreamProgress : unsigned char { incomplete, complete, unusable };

// The scanner remembers its position, so a stream in small pieces isn't scanned repeatedly.
class StreamScanner {
 public:
  // `bytes` is everything that has been received so far.
  StreamProgress look(std::string_view bytes);

 private:
  StreamProgress look_for_header(std::string_view bytes);
  StreamProgress look_for_nodes(std::string_view bytes);

  size_t passed_ = 0;  // The number of bytes already scanned.
  std::optional<uint64_t> nodes_left_;
  uint64_t user_state_bytes_ = 0;
};

// Scans the bytes in one go, without keeping a StreamScanner.
StreamProgress stream_progress(std::string_view bytes);

}  // namespace alloy::cluster

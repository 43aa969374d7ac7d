// Takes header fields of more than 64 KiB out of what a client sends. nghttp2 would end the whole
// connection for one of them, with all its other calls, and that limit can't be changed.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace alloy::net::grpc {

// It only follows the lengths of frames (RFC 9113) and of strings (RFC 7541). Whatever is wrong
// with them is left for nghttp2 to find.
class FieldFilter {
 public:
  // Returns the filtered bytes, which are valid until the next call. Nothing is copied as long as
  // every header block fits into one frame.
  std::string_view pass(std::string_view data);
  // Tells whether a header name or value is a placeholder for one that the filter has removed.
  static bool is_stand_in(std::string_view text);

 private:
  // The place within a block of header fields.
  struct Block {
    enum class Part : uint8_t { first_byte, index, length, text, unreadable };
    Part part = Part::first_byte;
    int texts_left = 0;        // Strings still to come in the current field.
    std::string length_bytes;  // Held back until the string's length is complete.
    uint64_t text_bytes_left = 0;
    bool is_text_dropped = false;
    uint64_t dropped_bytes = 0;
  };

  void rewrite_frame();
  void filter_fragment(std::string_view fragment, std::string& out);
  void read_first_byte(uint8_t byte);
  void read_length_byte(char byte, std::string& out);
  void end_part();

  size_t passed_bytes_left_ = 24;  // Bytes of the preface or a frame to pass on unchanged.
  std::string frame_;              // The start of a frame that may need filtering.
  Block block_;
  std::string out_;
};

}  // namespace alloy::net::grpc

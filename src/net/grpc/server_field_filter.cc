#include "net/grpc/server_field_filter.h"

#include <algorithm>
#include <utility>

#include <nghttp2/nghttp2.h>

namespace alloy::net::grpc {
namespace {

constexpr size_t frame_head_bytes = 9;
constexpr size_t frame_payload_bytes_max = 16 << 10;
constexpr uint64_t field_text_bytes_max = 64 << 10;
// A client that sends more than this in one header block is disconnected after all.
constexpr uint64_t dropped_field_bytes_max = 16 << 20;
// The placeholder exceeds HPACK's dynamic table, so it empties it as the real text would.
constexpr size_t stand_in_bytes = 4097;
constexpr std::string_view stand_in_length = "\x7f\x82\x1f";

size_t payload_size_of(std::string_view head) {
  size_t size = 0;
  for (const char byte : head.substr(0, 3)) size = size << 8 | static_cast<uint8_t>(byte);
  return size;
}

bool is_part_of_long_head(std::string_view head) {
  const bool is_long = head[3] == NGHTTP2_CONTINUATION ||
                       (head[3] == NGHTTP2_HEADERS && (head[4] & NGHTTP2_FLAG_END_HEADERS) == 0);
  return is_long && payload_size_of(head) <= frame_payload_bytes_max;
}

}  // namespace

bool FieldFilter::is_stand_in(std::string_view text) {
  return text.size() == stand_in_bytes && text.find_first_not_of('!') == std::string_view::npos;
}

std::string_view FieldFilter::pass(std::string_view data) {
  std::string().swap(out_);
  std::string_view rest = data;
  const auto take = [&rest](size_t size) {
    const std::string_view taken = rest.substr(0, size);
    rest.remove_prefix(taken.size());
    return taken;
  };
  while (frame_.empty()) {
    passed_bytes_left_ -= take(passed_bytes_left_).size();
    if (rest.empty()) return data;
    if (rest.size() < frame_head_bytes || is_part_of_long_head(rest)) break;
    passed_bytes_left_ = frame_head_bytes + payload_size_of(rest);
  }
  out_ = data.substr(0, data.size() - rest.size());
  while (!rest.empty()) {
    const std::string_view passed = take(passed_bytes_left_);
    passed_bytes_left_ -= passed.size();
    out_ += passed;
    if (frame_.size() < frame_head_bytes) frame_ += take(frame_head_bytes - frame_.size());
    if (frame_.size() < frame_head_bytes) break;
    const size_t payload_size = payload_size_of(frame_);
    if (!is_part_of_long_head(frame_)) {
      passed_bytes_left_ = payload_size;
      out_ += std::exchange(frame_, {});
      continue;
    }
    frame_ += take(frame_head_bytes + payload_size - frame_.size());
    if (frame_.size() == frame_head_bytes + payload_size) rewrite_frame();
  }
  return out_;
}

void FieldFilter::rewrite_frame() {
  const std::string frame = std::exchange(frame_, {});
  std::string_view fragment = std::string_view(frame).substr(frame_head_bytes);
  char type = frame[3];
  if (type == NGHTTP2_HEADERS) {
    block_ = {};
    const bool is_padded = (frame[4] & NGHTTP2_FLAG_PADDED) != 0;
    const size_t front = (is_padded ? 1 : 0) + ((frame[4] & NGHTTP2_FLAG_PRIORITY) != 0 ? 5 : 0);
    const size_t back = is_padded && !fragment.empty() ? static_cast<uint8_t>(fragment[0]) : 0;
    if (front + back > fragment.size()) return void(out_ += frame);
    fragment = fragment.substr(front, fragment.size() - front - back);
  }
  std::string filtered;
  filter_fragment(fragment, filtered);
  const int ends_head = frame[4] & NGHTTP2_FLAG_END_HEADERS;
  // nghttp2 takes only a few frames for one head.
  if (filtered.empty() && !fragment.empty() && type != NGHTTP2_HEADERS && ends_head == 0) return;
  std::string_view rest = filtered;
  do {
    const std::string_view payload = rest.substr(0, frame_payload_bytes_max);
    rest.remove_prefix(payload.size());
    const int ends_stream = type == NGHTTP2_HEADERS ? frame[4] & NGHTTP2_FLAG_END_STREAM : 0;
    out_ += {'\0', static_cast<char>(payload.size() >> 8), static_cast<char>(payload.size()),
             std::exchange(type, NGHTTP2_CONTINUATION),
             static_cast<char>(ends_stream | (rest.empty() ? ends_head : 0))};
    out_.append(frame, 5, 4).append(payload);
  } while (!rest.empty());
}

void FieldFilter::filter_fragment(std::string_view fragment, std::string& out) {
  using enum Block::Part;
  while (!fragment.empty() && block_.part != unreadable) {
    if (block_.part == text) {
      const std::string_view piece = fragment.substr(0, block_.text_bytes_left);
      fragment.remove_prefix(piece.size());
      if (!block_.is_text_dropped) out += piece;
      block_.text_bytes_left -= piece.size();
      if (block_.text_bytes_left == 0) end_part();
      continue;
    }
    const auto byte = static_cast<uint8_t>(fragment.front());
    fragment.remove_prefix(1);
    if (block_.part == length) {
      read_length_byte(static_cast<char>(byte), out);
      continue;
    }
    out += static_cast<char>(byte);
    if (block_.part == first_byte) {
      read_first_byte(byte);
    } else if (byte < 0x80) {
      end_part();
    }
  }
  out += fragment;
}

// The first bits tell the kind of a field, and the others begin an index (RFC 7541, section 6).
void FieldFilter::read_first_byte(uint8_t byte) {
  const int index_max = byte >= 0x80 ? 0x7f : byte >= 0x40 ? 0x3f : byte >= 0x20 ? 0x1f : 0x0f;
  const bool is_literal = index_max == 0x3f || index_max == 0x0f;
  block_.texts_left = !is_literal ? 0 : (byte & index_max) == 0 ? 2 : 1;
  if ((byte & index_max) == index_max) {
    block_.part = Block::Part::index;
  } else {
    end_part();
  }
}

// A length has seven bits. If all of them are set, further bytes add to it (section 5.1).
void FieldFilter::read_length_byte(char byte, std::string& out) {
  constexpr size_t length_bytes_max = 5;
  std::string& bytes = block_.length_bytes;
  bytes += byte;
  const bool has_more = bytes.size() == 1 ? (byte & 0x7f) == 0x7f : (byte & 0x80) != 0;
  if (has_more && bytes.size() < length_bytes_max) return;
  uint64_t size = bytes[0] & 0x7f;
  for (size_t i = 1; i < bytes.size(); ++i)
    size += static_cast<uint64_t>(bytes[i] & 0x7f) << (7 * (i - 1));
  block_.is_text_dropped = !has_more && size > field_text_bytes_max &&
                           (block_.dropped_bytes += size) <= dropped_field_bytes_max;
  if (block_.is_text_dropped) {
    out.append(stand_in_length).append(stand_in_bytes, '!');
  } else {
    out += bytes;
  }
  bytes.clear();
  --block_.texts_left;
  block_.text_bytes_left = size;
  block_.part = has_more ? Block::Part::unreadable : Block::Part::text;
  if (size == 0) end_part();
}

void FieldFilter::end_part() {
  block_.part = block_.texts_left > 0 ? Block::Part::length : Block::Part::first_byte;
}

}  // namespace alloy::net::grpc

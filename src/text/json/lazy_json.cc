#include "text/json/lazy_json.h"

#include <utility>

namespace alloy {

std::string& LazyJson::tail() {
  if (parts_.empty() || parts_.back().count > 0) parts_.emplace_back();
  return parts_.back().text;
}

void LazyJson::append_later(size_t count, WriteItem write) {
  tail();
  parts_.back().count = count;
  parts_.back().write = std::move(write);
}

size_t LazyJson::written_bytes() const {
  size_t bytes = 0;
  // Each item is counted, since its source data may be kept alive only for this text.
  constexpr size_t item_bytes = 512;
  for (const Part& part : parts_) bytes += sizeof part + part.text.size() + part.count * item_bytes;
  return bytes;
}

std::string LazyJson::take_piece() {
  constexpr size_t piece_bytes = 256 << 10;
  std::string piece;
  while (!parts_.empty() && piece.size() < piece_bytes) {
    Part& part = parts_.front();
    piece += std::exchange(part.text, {});
    if (part.next == part.count) {
      parts_.pop_front();
      continue;
    }
    LazyJson item(part.next == 0 ? "" : ",");
    part.write(part.next++, item);
    parts_.splice(parts_.begin(), item.parts_);
  }
  return piece;
}

std::string LazyJson::whole() const {
  std::string text;
  for (LazyJson rest = *this; !rest.parts_.empty();) text += rest.take_piece();
  return text;
}

}  // namespace alloy

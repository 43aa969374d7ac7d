#include "services/pages/json_writer.h"

#include <cmath>
#include <utility>

#include <fmt/format.h>

#include "base/error.h"
#include "base/text.h"

namespace alloy::pages {

JsonWriter& JsonWriter::open(char bracket) {
  raw({&bracket, 1});
  follows_value_ = false;
  return *this;
}

JsonWriter& JsonWriter::close(char bracket) { return raw_part({&bracket, 1}); }

JsonWriter& JsonWriter::key(std::string_view name) {
  text(name).raw_part(":");
  follows_value_ = false;
  return *this;
}

JsonWriter& JsonWriter::text(std::string_view value) {
  raw("");
  if (out_.size() <= bytes_max) append_json_string(out_, value);
  return *this;
}

JsonWriter& JsonWriter::number(double value) {
  return raw(std::isfinite(value) ? fmt::format("{:.6g}", value) : "null");
}

JsonWriter& JsonWriter::count(size_t value) { return raw(fmt::format("{}", value)); }

JsonWriter& JsonWriter::flag(bool value) { return raw(value ? "true" : "false"); }

JsonWriter& JsonWriter::raw(std::string_view json) {
  if (follows_value_) out_ += ',';
  return raw_part(json);
}

JsonWriter& JsonWriter::raw_part(std::string_view json) {
  if (out_.size() <= bytes_max) out_ += json;
  follows_value_ = true;
  return *this;
}

JsonWriter& JsonWriter::later(WriteMore write, size_t kept_bytes) {
  kept_bytes_ += out_.size() + kept_bytes;
  parts_.push_back(
      {std::exchange(out_, {}), std::move(write), std::exchange(follows_value_, true)});
  return *this;
}

std::string JsonWriter::take() {
  constexpr size_t piece_bytes = 64 << 10;
  // After this many calls without output, a blank is returned, so that the work can be stopped.
  constexpr int calls_max = 16;
  JsonWriter piece;
  for (int calls = 0; !parts_.empty(); ++calls) {
    if (calls == calls_max || piece.out_.size() >= piece_bytes)
      return piece.out_.empty() ? " " : std::move(piece.out_);
    Part& part = parts_.front();
    piece.out_ += std::exchange(part.text, {});
    piece.follows_value_ = part.follows_value;
    const bool has_more = part.write(piece);
    ASSERT(piece.is_whole());
    part.follows_value = piece.follows_value_;
    if (!has_more) parts_.pop_front();
  }
  follows_value_ = false;
  return std::move(piece.out_) + std::exchange(out_, {});
}

}  // namespace alloy::pages

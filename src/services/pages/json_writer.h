// Writes JSON from left to right; commas come by themselves.
//
//   JsonWriter json;
//   json.open('{').key("id").text(id).key("rates").open('[').number(1.5).close(']').close('}');
#pragma once

#include <functional>
#include <list>
#include <string>
#include <string_view>

namespace alloy::pages {

class JsonWriter {
 public:
  // Above this size the writer accepts no more text, and json_answer() fails.
  static constexpr size_t bytes_max = 128 << 20;

  JsonWriter& open(char bracket);
  JsonWriter& close(char bracket);
  JsonWriter& key(std::string_view name);
  JsonWriter& text(std::string_view value);
  // Writes six significant digits, or null if the value isn't finite.
  JsonWriter& number(double value);
  JsonWriter& count(size_t value);
  JsonWriter& flag(bool value);
  // Appends text that is already JSON.
  JsonWriter& raw(std::string_view json);
  // Like raw(), but adds no comma, for the parts of one value. A part must not split a string.
  JsonWriter& raw_part(std::string_view json);

  // Leaves values to be written while the answer is read. `write` is called until it returns false,
  // each time for a small part. It must own what it reads, which takes `kept_bytes`.
  using WriteMore = std::function<bool(JsonWriter& out)>;
  JsonWriter& later(WriteMore write, size_t kept_bytes = 0);
  bool is_whole() const { return parts_.empty(); }
  size_t kept_bytes() const { return kept_bytes_ + out_.size(); }

  // Removes and returns the next piece of output (all of it if is_whole()), or "" at the end.
  std::string take();

 private:
  // A finished text, followed by the output that `write` produces later.
  struct Part {
    std::string text;
    WriteMore write;
    bool follows_value = false;
  };

  std::list<Part> parts_;
  std::string out_;  // The text that follows `parts_`.
  bool follows_value_ = false;
  size_t kept_bytes_ = 0;
};

}  // namespace alloy::pages

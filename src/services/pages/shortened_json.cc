#include "services/pages/shortened_json.h"

#include <fmt/format.h>

namespace alloy::pages {
namespace {

// Returns the position after the string that begins with the quote at `at`.
size_t end_of_text(std::string_view json, size_t at) {
  for (++at; at < json.size() && json[at] != '"'; ++at)
    if (json[at] == '\\') ++at;
  return std::min(at + 1, json.size());
}

}  // namespace

std::optional<std::string> ShortenedJson::take_piece() {
  const std::string json = rest_.take_piece();
  if (json.empty()) return std::nullopt;
  std::string out;
  for (size_t at = 0; at < json.size();) {
    const char c = json[at];
    const size_t end = c == '"' ? end_of_text(json, at) : at + 1;
    if (c == '[' || c == '{') open_.push_back({c == '['});
    if (c == ']' || c == '}') {
      if (cut_depth_ == open_.size()) {
        out += fmt::format(",{{\"left_out\":{}}}", open_.back().commas + 1 - items_max_);
        cut_depth_.reset();
      }
      if (!open_.empty()) open_.pop_back();
    }
    if (c == ',' && !open_.empty() && open_.back().is_array &&
        ++open_.back().commas == items_max_ && !cut_depth_)
      cut_depth_ = open_.size();
    if (!cut_depth_) out.append(json, at, end - at);
    at = end;
  }
  return out;
}

}  // namespace alloy::pages

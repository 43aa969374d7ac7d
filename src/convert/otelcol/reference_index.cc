#include "convert/otelcol/reference_index.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/contains.h"

namespace alloy::convert::otelcol {
namespace {

// The web UI also relies on some of these words to decide what it draws.
constexpr std::string_view common_words[] = {
    "true",      "false",     "null",    "debug",  "info",    "warn",    "warning", "error",
    "up",        "down",      "logs",    "traces", "metrics", "healthy", "unknown", "exited",
    "string",    "number",    "bool",    "array",  "object",  "capsule", "attr",    "block",
    "localhost", "127.0.0.1", "0.0.0.0", "http",   "https"};

// Returns the length of the escape of JSON or of a URL at the beginning of the text, or 0.
size_t escape_length(std::string_view text) {
  if (text.starts_with('\\')) return text.starts_with("\\u") ? 6 : 2;
  const auto is_hex = [](char c) { return std::string_view("0123456789ABCDEF").contains(c); };
  return text.size() >= 3 && text[0] == '%' && is_hex(text[1]) && is_hex(text[2]) ? 3 : 0;
}

// Names such as "component_id" are one word.
bool is_part_of_word(char c) { return c == '_' || ascii::is_letter_or_digit(c); }

bool is_inside_word(std::string_view text, size_t at) {
  return at > 0 && at < text.size() && is_part_of_word(text[at - 1]) && is_part_of_word(text[at]);
}

bool is_short_word(std::string_view value) {
  return value.size() < distinct_bytes_min && std::ranges::all_of(value, ascii::is_letter);
}

// `text` begins with a value of this size.
bool is_distinct(std::string_view text, size_t size, bool begins_word) {
  return size >= distinct_bytes_min || (begins_word && !is_inside_word(text, size));
}

}  // namespace

bool is_common_word(std::string_view value) {
  const bool is_small_number = !value.empty() && value.size() <= 3 && ascii::is_digit(value[0]);
  const bool is_sign =
      value.size() < distinct_bytes_min && std::ranges::none_of(
                                               value,
                                               [](char c) {
                                                 return ascii::is_letter_or_digit(c) ||
                                                        static_cast<unsigned char>(c) > 127;
                                               });
  return is_small_number || is_sign || contains(common_words, value);
}

bool may_name_setting(std::string_view key) {
  constexpr std::string_view characters = "abcdefghijklmnopqrstuvwxyz0123456789_";
  return key.size() < distinct_bytes_min ||
         key.substr(0, key.find('/')).find_first_not_of(characters) == std::string_view::npos;
}

void ReferenceIndex::add(std::string value, std::string reference) {
  if (value.empty()) return;
  first_bytes_.set(static_cast<unsigned char>(value.front()));
  references_.insert_or_assign(std::move(value), std::move(reference));
}

// If a value is a prefix of the text, it is a prefix of every value that sorts between the two. So
// each lookup either finds a match, or lowers the maximum length of a match.
auto ReferenceIndex::longest_at(std::string_view text, bool begins_word, Spared spared) const
    -> References::const_iterator {
  if (!first_bytes_.test(static_cast<unsigned char>(text.front()))) return references_.end();
  const auto is_spared = [spared](std::string_view value) {
    return spared != Spared::nothing &&
           (is_common_word(value) || (spared == Spared::short_words && is_short_word(value)));
  };
  for (std::string_view beginning = text; !beginning.empty();) {
    const auto after = references_.upper_bound(beginning);
    if (after == references_.begin()) break;
    const auto candidate = std::prev(after);
    const std::string& value = candidate->first;
    const auto shared =
        static_cast<size_t>(std::ranges::mismatch(value, beginning).in1 - value.begin());
    if (shared == value.size() && is_distinct(text, shared, begins_word) && !is_spared(value))
      return candidate;
    beginning = beginning.substr(0, std::min(shared, value.size() - 1));
  }
  return references_.end();
}

void ReferenceIndex::remove_values_in(std::string_view text) {
  for (size_t at = 0; at < text.size();) {
    const auto found = longest_at(text.substr(at), !is_inside_word(text, at), Spared::nothing);
    if (found == references_.end())
      ++at;
    else
      references_.erase(found);  // A shorter value may begin at the same place.
  }
}

std::string ReferenceIndex::replace(std::string_view text, Spared spared) const {
  std::string out;
  out.reserve(text.size());
  size_t escape_end = 0;  // Letters and digits in an escape sequence aren't a word.
  for (size_t at = 0; at < text.size();) {
    const bool begins_word = at == escape_end || (at > escape_end && !is_inside_word(text, at));
    const auto found = longest_at(text.substr(at), begins_word, spared);
    if (found != references_.end()) {
      out += found->second;
      escape_end = at += found->first.size();
      continue;
    }
    if (const size_t length = at < escape_end ? 0 : escape_length(text.substr(at)); length > 0)
      escape_end = at + length;
    out += text[at++];
  }
  return out;
}

std::string ReferenceIndex::apply_to_setting(std::string_view text) const {
  const auto whole = references_.find(text);
  return whole == references_.end() ? apply(text) : whole->second;
}

}  // namespace alloy::convert::otelcol

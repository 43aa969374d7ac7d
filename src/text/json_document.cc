// JSON documents, read by simdjson.
#include "text/json_document.h"

#include <algorithm>
#include <atomic>
#include <bit>
#include <charconv>
#include <cstdlib>
#include <limits>

#include <simdjson.h>

#include "base/ascii.h"
#include "base/formats/unicode.h"
#include "base/memory/memory_ceiling.h"
#include "base/memory/memory_claim.h"
#include "base/memory/memory_limit.h"
#include "base/text.h"
#include "text/evaluation_budget.h"
#include "text/whole_characters.h"

namespace alloy {

using simdjson::dom::element;
using simdjson::dom::element_type;

static_assert(sizeof(element) == sizeof(std::array<std::byte, 16>) &&
              std::is_trivially_copyable_v<element>);

struct JsonNode::State {
  ~State() {
    if (MemoryCeiling::is_set()) MemoryCeiling::count(untouched_bytes);
  }

  int64_t untouched_bytes = 0;  // Allocated but untouched, so no memory ceiling counts it.
  simdjson::dom::parser parser;
  element root;
  mutable std::string problem;                         // The first wrong type that was met.
  mutable std::atomic<uint64_t> searched_members = 0;  // Only counts in objects with many members.
};

namespace {

std::string_view type_name(element_type type) {
  switch (type) {
    case element_type::ARRAY:
      return "an array";
    case element_type::OBJECT:
      return "an object";
    case element_type::STRING:
      return "a text";
    case element_type::BOOL:
      return "a boolean";
    case element_type::NULL_VALUE:
      return "null";
    default:
      return "a number";
  }
}

// Returns the longest valid JSON number at the beginning, or an empty text.
std::string_view number_at(std::string_view text) {
  size_t size = text.starts_with('-') ? 1 : 0;
  const auto take_digits = [&] {
    const size_t begin = size;
    while (size < text.size() && text[size] >= '0' && text[size] <= '9') ++size;
    return size - begin;
  };
  const bool has_zero = size < text.size() && text[size] == '0';
  const size_t digits = take_digits();
  if (digits == 0 || (has_zero && digits > 1)) return {};
  if (size < text.size() && text[size] == '.') {
    ++size;
    if (take_digits() == 0) return {};
  }
  if (size < text.size() && (text[size] == 'e' || text[size] == 'E')) {
    ++size;
    if (size < text.size() && (text[size] == '+' || text[size] == '-')) ++size;
    if (take_digits() == 0) return {};
  }
  return text.substr(0, size);
}

// Numbers that fit no type would make the whole document unreadable, though hardly anybody wants
// them: they become the closest that a double has.
std::string with_usual_numbers(std::string_view text) {
  constexpr size_t digits_sure = 18;  // A number with this many digits fits into an integer.
  std::string out;
  out.reserve(text.size() + 64);
  for (size_t i = 0; i < text.size();) {
    const size_t begin = i;
    if (text[i] == '"') {
      for (++i; i < text.size() && text[i] != '"'; ++i)
        if (text[i] == '\\') ++i;
      i = std::min(i + 1, text.size());
      out += text.substr(begin, i - begin);
      continue;
    }
    const std::string_view number = number_at(text.substr(i));
    // A malformed number can't be repaired, and rescanning it from each digit would be quadratic.
    if (number.empty() && ascii::is_digit(text[i])) return std::string(text);
    i += std::max<size_t>(number.size(), 1);
    const bool is_whole = number.find_first_of(".eE") == std::string_view::npos;
    if (number.size() <= digits_sure && is_whole) {
      out += text.substr(begin, i - begin);
      continue;
    }
    const auto fits = [&](auto whole) {
      const char* const end = number.data() + number.size();
      const auto read = std::from_chars(number.data(), end, whole);
      return is_whole && read.ec == std::errc() && read.ptr == end;
    };
    constexpr double largest = std::numeric_limits<double>::max();
    const double value = std::strtod(std::string(number).c_str(), nullptr);
    out += fits(int64_t{0}) || fits(uint64_t{0})
               ? std::string(number)
               : fmt::format("{:.17e}", std::clamp(value, -largest, largest));
  }
  return out;
}

// Programs in Go, such as the API server of Kubernetes, pass on JSON of 10,000 levels, and simdjson
// reads about 1,000. One user's object must not make a whole list unreadable, so the levels below
// these become a string.
std::string with_deep_parts_as_text(std::string_view text) {
  constexpr int64_t parsed_levels_max = 1000;
  constexpr int64_t json_levels_max = 10'000;
  std::string out;
  size_t copied = 0;
  int64_t level = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '"') {
      for (++i; i < text.size() && text[i] != '"'; ++i)
        if (text[i] == '\\') ++i;
    } else if (text[i] == '{' || text[i] == '[') {
      // A list or a watch event adds two levels to its objects.
      if (++level > json_levels_max + 2) return std::string(text);
      if (level != parsed_levels_max + 1) continue;
      out += text.substr(copied, i - copied);
      copied = i;
    } else if ((text[i] == '}' || text[i] == ']') && --level == parsed_levels_max) {
      const std::string_view part = text.substr(copied, i + 1 - copied);
      // These are no JSON, and each would become six bytes.
      const auto is_control = [](char c) {
        return static_cast<unsigned char>(c) < ' ' && !std::string_view("\t\r\n").contains(c);
      };
      if (std::ranges::any_of(part, is_control)) return std::string(text);
      append_json_string(out, part);
      copied = i + 1;
    }
  }
  return out.append(text.substr(copied));
}

}  // namespace

JsonNode::operator bool() const {
  return state_ != nullptr && !std::bit_cast<element>(element_).is_null();
}

bool JsonNode::is_object() const { return *this && std::bit_cast<element>(element_).is_object(); }
bool JsonNode::is_array() const { return *this && std::bit_cast<element>(element_).is_array(); }
bool JsonNode::is_text() const { return *this && std::bit_cast<element>(element_).is_string(); }

void JsonNode::refuse(std::string_view expected) const {
  if (!state_->problem.empty()) return;
  const element self = std::bit_cast<element>(element_);
  std::string shown = simdjson::minify(self);
  constexpr size_t shown_max = 60;
  if (shown.size() > shown_max) shown = shown.substr(0, shown_max) + "...";
  state_->problem =
      fmt::format("{} is {} where {} is expected", shown, type_name(self.type()), expected);
}

JsonNode JsonNode::operator[](std::string_view name) const {
  JsonNode found;
  if (!*this) return found;
  simdjson::dom::object object;
  if (std::bit_cast<element>(element_).get(object) != simdjson::SUCCESS) {
    refuse("an object");
    return found;
  }
  // A wide object may be searched again for each element of a long list.
  constexpr size_t narrow_members_max = 256;
  constexpr uint64_t searched_members_max = 500'000'000;
  if (const size_t members = object.size();
      members > narrow_members_max &&
      (state_->searched_members += members) > searched_members_max) {
    if (state_->problem.empty()) state_->problem = "its objects have too many members to be read";
    return found;
  }
  for (const auto& [key, member] : object) {
    if (!std::ranges::equal(key, name, {}, ascii::to_lower, ascii::to_lower)) continue;
    found.state_ = state_;
    found.element_ = std::bit_cast<std::array<std::byte, 16>>(member);
  }
  return found;
}

std::string_view JsonNode::text() const {
  std::string_view text;
  if (*this && std::bit_cast<element>(element_).get(text) != simdjson::SUCCESS) refuse("a text");
  return text;
}

int64_t JsonNode::integer() const {
  int64_t number = 0;
  if (*this && std::bit_cast<element>(element_).get(number) != simdjson::SUCCESS)
    refuse("a whole number");
  return number;
}

double JsonNode::number() const {
  double number = 0;
  if (*this && std::bit_cast<element>(element_).get(number) != simdjson::SUCCESS)
    refuse("a number");
  return number;
}

bool JsonNode::boolean() const {
  bool value = false;
  if (*this && std::bit_cast<element>(element_).get(value) != simdjson::SUCCESS)
    refuse("a boolean");
  return value;
}

std::string JsonNode::scalar_text() const {
  if (!*this || is_object() || is_array()) return {};
  const element self = std::bit_cast<element>(element_);
  if (self.is_string()) return std::string(text());
  if (double value = 0; self.type() == element_type::DOUBLE && self.get(value) == 0)
    return format_double(value);
  return simdjson::minify(self);
}

std::vector<JsonNode> JsonNode::elements() const {
  std::vector<JsonNode> nodes;
  if (!*this) return nodes;
  simdjson::dom::array array;
  if (std::bit_cast<element>(element_).get(array) != simdjson::SUCCESS) {
    refuse("an array");
    return nodes;
  }
  for (const element child : array) {
    JsonNode& node = nodes.emplace_back();
    node.state_ = state_;
    node.element_ = std::bit_cast<std::array<std::byte, 16>>(child);
  }
  return nodes;
}

std::vector<std::pair<std::string_view, JsonNode>> JsonNode::members() const {
  std::vector<std::pair<std::string_view, JsonNode>> nodes;
  if (!*this) return nodes;
  simdjson::dom::object object;
  if (std::bit_cast<element>(element_).get(object) != simdjson::SUCCESS) {
    refuse("an object");
    return nodes;
  }
  for (const auto& [name, child] : object) {
    auto& [key, node] = nodes.emplace_back();
    key = name;
    node.state_ = state_;
    node.element_ = std::bit_cast<std::array<std::byte, 16>>(child);
  }
  return nodes;
}

std::vector<std::string_view> JsonNode::texts() const {
  std::vector<std::string_view> all;
  for (const JsonNode& node : elements()) all.push_back(node.text());
  return all;
}

std::string JsonNode::minified() const {
  return state_ == nullptr ? std::string() : simdjson::minify(std::bit_cast<element>(element_));
}

JsonDocument::JsonDocument(std::unique_ptr<JsonNode::State> state) : state_(std::move(state)) {}
JsonDocument::JsonDocument(JsonDocument&&) noexcept = default;
JsonDocument& JsonDocument::operator=(JsonDocument&&) noexcept = default;
JsonDocument::~JsonDocument() = default;

namespace {

size_t count_json_values(std::string_view text) {
  size_t count = 1;
  bool is_in_string = false;
  for (size_t at = 0; at < text.size(); at += text[at] == '\\' ? 2 : 1) {
    if (text[at] == '"') is_in_string = !is_in_string;
    if (!is_in_string && (text[at] == ',' || text[at] == '[')) ++count;
  }
  return count;
}

// The memory that readers need per JSON value, which may be as short as two bytes of text.
constexpr uint64_t value_bytes = 128;

Result<> check_memory_for(std::string_view text) {
  // Large real documents contain member names, so they have few values per byte.
  constexpr uint64_t values_base = 4'000'000;
  constexpr uint64_t text_bytes_per_value = 16;
  constexpr uint64_t bytes_min = 256 << 20;
  const uint64_t for_size = values_base + text.size() / text_bytes_per_value;
  const uint64_t limit = program_memory_limit();
  const uint64_t values_max =
      limit == 0 ? for_size : std::min(for_size, std::max(limit, bytes_min) / value_bytes);
  if (text.size() <= values_max || count_json_values(text) <= values_max) return {};
  return fail(fmt::format("the JSON text has more than {} values, which {}", values_max,
                          values_max == for_size ? "is the limit for its size"
                                                 : "the memory limit has no room for"),
              ErrorKind::invalid);
}

// The library allocates 12 bytes for each byte of a text, in case it has nothing but tiny values.
int64_t untouched_bytes_for(std::string_view text) {
  constexpr size_t long_text_bytes = 64 << 10;
  if (text.size() < long_text_bytes) return 0;
  const size_t allocated = 12 * text.size();
  // Nested objects have no commas, so each "{" and ":" is charged too.
  constexpr size_t mark_bytes = 24;
  const size_t marks = std::ranges::count(text, '{') + std::ranges::count(text, ':');
  const size_t touched = count_json_values(text) * value_bytes + marks * mark_bytes;
  return static_cast<int64_t>(allocated - std::min(allocated, touched));
}

}  // namespace

Result<JsonDocument> JsonDocument::parse(std::string_view text) {
  TRY(check_memory_for(text));
  EvaluationBudget* const budget = ThreadBudget::current();
  if (budget != nullptr && !budget->require_bytes(count_json_values(text) * value_bytes))
    return fail(budget->refusal(), ErrorKind::invalid);
  auto state = std::make_unique<JsonNode::State>();
  if (MemoryCeiling::is_set()) {
    state->untouched_bytes = untouched_bytes_for(text);
    MemoryCeiling::count(-state->untouched_bytes);
  }
  const auto parse = [&](std::string_view json) {
    // simdjson treats a failed allocation as a bug, and only uses part of what it allocates, so it
    // is exempt from the memory claim.
    const MemoryClaim::Shield shield;
    const simdjson::padded_string padded(json);
    if (padded.size() != json.size()) return simdjson::MEMALLOC;
    return state->parser.parse(padded).get(state->root);
  };
  auto error = parse(text);
  if (error == simdjson::UTF8_ERROR) error = parse(valid_utf8(text));
  if (error == simdjson::STRING_ERROR) error = parse(with_whole_characters(text));
  if (error == simdjson::NUMBER_ERROR)
    error = parse(with_usual_numbers(with_whole_characters(text)));
  if (error == simdjson::DEPTH_ERROR)
    error = parse(with_deep_parts_as_text(with_usual_numbers(with_whole_characters(text))));
  // simdjson has caught the memory ceiling's exception. The text isn't at fault, so it is rethrown.
  if (error == simdjson::MEMALLOC && MemoryCeiling::is_set()) throw MemoryCeiling::Reached();
  if (error != simdjson::SUCCESS)
    return fail(fmt::format("cannot parse JSON: {}", simdjson::error_message(error)),
                ErrorKind::invalid);
  return JsonDocument(std::move(state));
}

JsonNode JsonDocument::root() const {
  JsonNode node;
  node.state_ = state_.get();
  node.element_ = std::bit_cast<std::array<std::byte, 16>>(state_->root);
  return node;
}

Result<> JsonDocument::check() const {
  if (state_->problem.empty()) return {};
  return fail(fmt::format("unexpected JSON: {}", state_->problem), ErrorKind::invalid);
}

}  // namespace alloy

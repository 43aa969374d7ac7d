#include "values/stdlib/large_json.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "values/stdlib/json_decode.h"
#include "values/value_size.h"

namespace alloy::stdlib {
namespace {

// For smaller elements, the positions would take as much memory as the values.
constexpr size_t element_size_min = 64;
// Each level means another look at the whole text; what is nested deeper becomes values at once.
constexpr int levels_max = 8;
constexpr size_t parsed_bytes_per_step = 32;

// Takes an array or object apart: gives the text of each element or member.
class Parts {
 public:
  explicit Parts(std::string_view container) : text_(container) {}

  std::optional<std::string_view> next() {
    ++at_;  // Skips the bracket or the comma.
    const size_t begin = at_;
    int depth = 0;
    for (; at_ < text_.size(); ++at_) {
      const char c = text_[at_];
      if (c == '"') at_ = end_of_string(at_);
      if (c == '[' || c == '{') ++depth;
      if (depth == 0 && (c == ',' || c == ']' || c == '}')) break;
      if (c == ']' || c == '}') --depth;
    }
    const std::string_view part = trim(text_.substr(begin, at_ - begin));
    return part.empty() ? std::nullopt : std::optional(part);
  }

  // Returns the position of the closing quotation mark.
  size_t end_of_string(size_t begin) const {
    size_t at = begin + 1;
    while (text_[at] != '"') at += text_[at] == '\\' ? 2 : 1;
    return at;
  }

 private:
  const std::string_view text_;
  size_t at_ = 0;
};

class TextArray final : public MeasuredArray {
 public:
  TextArray(std::string_view text, const std::vector<std::string_view>& elements) : text_(text) {
    places_.reserve(elements.size());
    for (const std::string_view element : elements)
      places_.push_back({static_cast<size_t>(element.data() - text.data()), element.size()});
  }

  size_t size() const override { return places_.size(); }
  Value at(size_t index) const override {
    const auto [begin, size] = places_[index];
    EvaluationBudget* const budget = ThreadBudget::current();
    if (budget != nullptr && !budget->take_steps(size / parsed_bytes_per_step)) return {};
    Value element = read_large_json(std::string_view(text_).substr(begin, size));
    if (budget != nullptr) budget->take_steps(alloy::unshared_size(element).bytes / 256);
    return element;
  }
  ValueSize unshared_size() const override {
    return {.bytes = text_.size() + places_.size() * sizeof(Place), .depth = 1};
  }
  std::optional<bool> equals(const Array& other) const override {
    const auto* same_kind = dynamic_cast<const TextArray*>(&other);
    if (same_kind != nullptr && same_kind->text_ == text_) return true;
    return std::nullopt;
  }

 private:
  struct Place {
    size_t begin;
    size_t size;
  };
  const std::string text_;
  std::vector<Place> places_;
};

Value read(std::string_view text, int level) {
  text = trim(text);
  const bool is_container = text.starts_with('[') || text.starts_with('{');
  if (!is_container || text.size() < large_json_size || level > levels_max)
    return read_plain_json(text);
  Parts parts(text);
  if (text.starts_with('{')) {
    std::vector<Object::Member> members;
    while (const auto part = parts.next()) {
      const size_t key_end = Parts(*part).end_of_string(0) + 1;
      const std::string_view behind = part->substr(key_end);
      members.push_back({read_plain_json(part->substr(0, key_end)).as_string(),
                         read(behind.substr(behind.find(':') + 1), level + 1)});
    }
    return Value::object(Object::sorted(std::move(members)));
  }
  std::vector<std::string_view> elements;
  while (const auto part = parts.next()) elements.push_back(*part);
  if (elements.size() > 1 && text.size() / elements.size() >= element_size_min)
    return Value::array(std::make_shared<const TextArray>(text, elements));
  std::vector<Value> values;
  values.reserve(elements.size());
  for (const std::string_view element : elements) values.push_back(read(element, level + 1));
  return Value::array(std::move(values));
}

}  // namespace

Value read_large_json(std::string_view text) { return read(text, 0); }

}  // namespace alloy::stdlib

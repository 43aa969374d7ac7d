#include "convert/draft.h"

#include <algorithm>

#include <fmt/format.h>

#include "text/evaluation_budget.h"

namespace alloy::convert {
namespace {

// Charges the budget, since converters copy global settings into each job. The text is finally
// parsed and formatted, which takes many times its size.
bool charge_entry(size_t text_bytes) {
  constexpr size_t entry_bytes = 256;
  constexpr size_t bytes_per_text_byte = 12;
  EvaluationBudget* const budget = ThreadBudget::current();
  return budget == nullptr || budget->take_bytes(entry_bytes + bytes_per_text_byte * text_bytes);
}

}  // namespace

Draft::Entry* Draft::find(std::string_view name) {
  auto found = std::ranges::find(entries_, name, &Entry::name);
  return found == entries_.end() ? nullptr : &*found;
}

const Draft::Entry* Draft::find(std::string_view name) const {
  return const_cast<Draft*>(this)->find(name);
}

void Draft::set(std::string_view name, Value value) {
  remove(name);
  if (value.is_null()) return;
  if (!charge_entry(value.is_string() ? value.as_string().size() : 0) && value.is_string())
    value = Value::string("");
  entries_.push_back({std::string(name), std::move(value)});
}

void Draft::set(std::string_view name, Expression expression) {
  remove(name);
  const bool fits = charge_entry(expression.text.size());
  entries_.push_back({std::string(name), fits ? std::move(expression) : Expression()});
}

Draft& Draft::add(std::string_view name) {
  add(name, Draft());
  return std::get<Draft>(entries_.back().content);
}

void Draft::add(std::string_view name, Draft block) {
  charge_entry(0);
  entries_.push_back({std::string(name), std::move(block)});
}

Draft& Draft::block(std::string_view name) {
  Entry* found = find(name);
  return found == nullptr ? add(name) : std::get<Draft>(found->content);
}

void Draft::remove(std::string_view name) {
  std::erase_if(entries_, [&](const Entry& entry) { return entry.name == name; });
}

Value Draft::value(std::string_view name) const {
  const Entry* found = find(name);
  const Value* value = found == nullptr ? nullptr : std::get_if<Value>(&found->content);
  return value == nullptr ? Value() : *value;
}

bool Draft::empty() const {
  return std::ranges::all_of(entries_, [](const Entry& entry) {
    const Draft* block = std::get_if<Draft>(&entry.content);
    return block != nullptr && !block->is_kept && block->empty();
  });
}

std::string Component::id() const {
  return arguments.label.empty() ? name : fmt::format("{}.{}", name, arguments.label);
}

const Schema* find_arguments(Catalogue catalogue, std::string_view component) {
  auto found = std::ranges::find(catalogue, component, &ComponentType::name);
  return found == catalogue.end() ? nullptr : (*found)->arguments;
}

}  // namespace alloy::convert

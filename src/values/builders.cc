#include "values/builders.h"

#include <algorithm>
#include <bit>

#include "values/secret.h"
#include "values/value_size.h"

namespace alloy {

bool TextBuilder::append(std::string_view text) {
  // Each piece costs an extra step, since many short pieces are slower than their size suggests.
  if (!budget_.take_bytes(text.size()) || !budget_.take_steps(text_.empty() ? 0 : 1)) return false;
  // A text that grows beyond its capacity is in memory twice for a moment.
  const bool moves = text_.size() + text.size() > text_.capacity();
  if (moves && !budget_.require_bytes(2 * text_.size())) return false;
  text_ += text;
  return true;
}

ChargedValue TextBuilder::finish(TextKind kind) {
  return ChargedValue::make(budget_, value_overhead_bytes, [&] {
    return kind == TextKind::secret ? encapsulate(Secret{std::move(text_)})
                                    : Value::string(std::move(text_));
  });
}

ChargedValue copy_text(EvaluationBudget& budget, std::string_view text, TextKind kind) {
  TextBuilder builder(budget);
  builder.append(text);
  return builder.finish(kind);
}

bool ListBuilder::add(Value element) {
  // Adding an element is cheap, so only every fourth one costs a step of the budget.
  const uint64_t steps = elements_.size() % 4 == 3 ? 1 : 0;
  const ValueSize size = unshared_size(element);
  unshared_bytes_ += sizeof(Value) + size.bytes;
  if (!budget_.require_size(unshared_bytes_, size.depth + 1) ||
      !budget_.take_bytes(sizeof(Value)) || !budget_.take_steps(steps))
    return false;
  elements_.push_back(std::move(element));
  return true;
}

ChargedValue ListBuilder::finish() {
  return ChargedValue::make(budget_, value_overhead_bytes,
                            [&] { return Value::array(std::move(elements_)); });
}

bool ObjectBuilder::add(std::string_view key, Value value) {
  if (!budget_.take_bytes(sizeof(Object::Member) + key.size())) return false;
  members_.push_back({std::string(key), std::move(value)});
  return true;
}

bool ObjectBuilder::add_all(const Object& object) {
  return std::ranges::all_of(object.members(), [&](const Object::Member& member) {
    return add(member.key, member.value);
  });
}

ChargedValue ObjectBuilder::finish() {
  const uint64_t comparisons = members_.size() * std::bit_width(members_.size());
  budget_.take_steps(comparisons / 8);
  // An object and its count of references are two allocations, besides that of the members.
  const ChargedValue object = ChargedValue::make(budget_, 2 * value_overhead_bytes, [&] {
    return Value::object(Object::sorted(std::move(members_)));
  });
  require_size(budget_, object.value());
  return object;
}

}  // namespace alloy

#include "schema/guards/guards_in_text.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "schema/guards/guards.h"
#include "syntax/dynamic_block.h"

namespace alloy {
namespace {

using Switch = GuardsInText::Switch;

Switch switch_of(const syntax::Expression& for_each, const Evaluation& evaluation) {
  const Evaluated<bool> is_off = is_empty_by_choice(for_each, evaluation);
  if (!is_off) return Switch::in_doubt;
  return *is_off ? Switch::off : Switch::on;
}

using Guard = GuardsInText::Guard;

// Some schemas contain themselves, so `seen` has those that were searched.
const Field* find_guard(const Schema& schema, std::string_view name,
                        std::set<const Schema*>& seen) {
  if (!seen.insert(&schema).second) return nullptr;
  for (const Field& field : schema.fields) {
    if (field.is_guard && field.name == name) return &field;
    if (field.kind == FieldKind::attribute || field.support == Support::ignored) continue;
    const Schema* const inside = schema_inside(field);
    if (const Field* found = inside != nullptr ? find_guard(*inside, name, seen) : nullptr)
      return found;
  }
  return nullptr;
}

// An authentication setting also counts if it is misplaced: in an outer or an unknown block.
std::vector<Guard> guards_in(const Schema& schema, syntax::Body body, const Evaluation& evaluation,
                             GuardsInText::Fields fields) {
  std::vector<Guard> guards;
  const auto add_block = [&](const syntax::BlockStatement& block,
                             const syntax::Expression* for_each) {
    const Field* const field = find_field(schema, nullptr, block.name).field;
    if (field != nullptr &&
        (field->kind == FieldKind::attribute || field->kind == FieldKind::one_of ||
         field->support == Support::ignored))
      return;
    const Schema* const inside = field != nullptr ? schema_inside(*field) : &schema;
    if (inside == nullptr) return;
    for (Guard& guard : guards_in(*inside, block.body, evaluation, fields)) {
      guard.name = fmt::format("{}.{}", block.name, guard.name);
      if (for_each != nullptr)
        guard.state = std::min(guard.state, switch_of(*for_each, evaluation));
      guards.push_back(std::move(guard));
    }
  };
  const auto add_attribute = [&](const syntax::AttributeStatement& attribute) {
    const Field* field = find_field(schema, nullptr, attribute.name.name).field;
    if (std::set<const Schema*> seen; field == nullptr)
      field = find_guard(schema, attribute.name.name, seen);
    const bool takes_all = fields == GuardsInText::Fields::all;
    if (field == nullptr || (!field->is_guard && !takes_all) ||
        empty_choice_of(*attribute.value, &evaluation.scope) != EmptyChoice::none)
      return;
    Guard& guard = guards.emplace_back(std::string(attribute.name.name));
    if (auto value = evaluate(*attribute.value, evaluation)) guard.value = *std::move(value);
    // The only access setting that is a list names the paths that need credentials, or need none.
    guard.lets_in = takes_all || field->type->element->kind == MemberKind::list;
  };
  for (const syntax::Statement* statement : body) {
    if (const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement)) {
      add_attribute(*attribute);
    } else if (const auto* block = syntax::as<syntax::BlockStatement>(*statement)) {
      if (!syntax::is_dynamic(*block))
        add_block(*block, nullptr);
      else if (const auto dynamic = syntax::DynamicBlock::read(*block))
        add_block(dynamic->generated, dynamic->for_each);
    }
  }
  return guards;
}

std::ptrdiff_t count_named(const std::vector<Guard>& guards, std::string_view name, Switch least) {
  return std::ranges::count_if(
      guards, [&](const Guard& each) { return each.name == name && each.state >= least; });
}

// While an authentication setting's new value is unavailable, its former value still applies.
bool may_be_among(const Guard& guard, const std::vector<Guard>& others) {
  return std::ranges::any_of(others, [&](const Guard& other) {
    return other.name == guard.name && other.state != Switch::off &&
           (!guard.value || !other.value || equal(*guard.value, *other.value));
  });
}

}  // namespace

void GuardsInText::note(const Schema& schema, syntax::Body applied, const Evaluation& evaluation,
                        Fields fields) {
  noted_ = guards_in(schema, applied, evaluation, fields);
  fields_ = fields;
}

std::string GuardsInText::find_new(const Schema& schema, syntax::Body failed,
                                   const Evaluation& evaluation, Switch wanted) const {
  if (!noted_) return "";
  const std::vector<Guard> present = guards_in(schema, failed, evaluation, fields_);
  const auto is_added = [&](const Guard& guard) {
    const std::string_view name = guard.name;
    return !guard.lets_in &&
           (count_named(present, name, wanted) > count_named(*noted_, name, Switch::in_doubt) ||
            count_named(present, name, Switch::in_doubt) > count_named(*noted_, name, Switch::off));
  };
  const auto is_replaced = [&](const Guard& guard) {
    return guard.state == Switch::on && !may_be_among(guard, present) &&
           (guard.lets_in ? fields_ == Fields::all || !present.empty()
                          : count_named(present, guard.name, Switch::in_doubt) >=
                                count_named(*noted_, guard.name, Switch::in_doubt));
  };
  const auto warning = [](const Guard& guard) {
    return fmt::format("the new guard {} can't be applied, so every client is refused", guard.name);
  };
  if (const auto found = std::ranges::find_if(present, is_added); found != present.end())
    return warning(*found);
  const auto found = std::ranges::find_if(*noted_, is_replaced);
  return found != noted_->end() ? warning(*found) : "";
}

}  // namespace alloy

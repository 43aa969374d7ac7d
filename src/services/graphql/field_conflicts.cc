#include "services/graphql/field_conflicts.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

namespace alloy::graphql {
namespace {

// Each visited field and each compared pair is a step. Normal requests take some hundred. Without a
// limit, nested fragments could take for ever.
constexpr size_t steps_max = 100'000;

// Each name is compared with all others. This many comparisons count as one step of the limit.
constexpr size_t comparisons_per_step = 256;

size_t count_comparisons(const std::vector<Argument>& members, bool is_list) {
  size_t count = members.size() * (is_list ? 1 : members.size());
  for (const Argument& member : members)
    count += count_comparisons(member.value.members, member.value.kind == Literal::Kind::list);
  return count;
}

bool are_equal(const Literal& a, const Literal& b);

// The order of the arguments doesn't matter.
bool are_equal(const std::vector<Argument>& a, const std::vector<Argument>& b) {
  return a.size() == b.size() && std::ranges::all_of(a, [&](const Argument& argument) {
           const Literal* other = find_argument(b, argument.name);
           return other != nullptr && are_equal(argument.value, *other);
         });
}

bool are_equal(const Literal& a, const Literal& b) {
  if (a.kind != b.kind || a.raw != b.raw) return false;
  if (a.kind != Literal::Kind::list) return are_equal(a.members, b.members);
  return std::ranges::equal(a.members, b.members, [](const Argument& left, const Argument& right) {
    return are_equal(left.value, right.value);
  });
}

}  // namespace

bool FieldConflicts::may_go_on(Place place, size_t steps) {
  if (steps_ > steps_max || errors_.is_full()) return false;
  steps_ += steps;
  if (steps_ <= steps_max) return true;
  errors_.add(place, "the query selects too many fields of the same name to compare them");
  return false;
}

void FieldConflicts::collect(const std::vector<Selection>& selections, size_t spread,
                             size_t& spread_count, std::set<std::string_view>& visited,
                             Entries& out) {
  for (const Selection& selection : selections) {
    if (!may_go_on(selection.place)) return;
    if (selection.kind == Selection::Kind::field) {
      out.push_back({&selection, spread, out.size()});
    } else if (selection.kind == Selection::Kind::inline_fragment) {
      collect(selection.selections, spread, spread_count, visited, out);
    } else if (visited.insert(selection.name).second) {
      const size_t origin = spread == 0 ? ++spread_count : spread;
      if (const Fragment* fragment = document_.find_fragment(selection.name))
        collect(fragment->selections, origin, spread_count, visited, out);
    }
  }
}

FieldConflicts::Entries FieldConflicts::fields_of(const std::vector<Selection>& selections) {
  Entries entries;
  size_t spread_count = 0;
  std::set<std::string_view> visited;
  collect(selections, 0, spread_count, visited, entries);
  std::ranges::sort(entries, [](const Entry& a, const Entry& b) {
    return std::tie(a.field->alias, a.order) < std::tie(b.field->alias, b.order);
  });
  return entries;
}

std::string FieldConflicts::reason(const Selection& a, const Selection& b) {
  if (&a == &b || !may_go_on(b.place)) return "";
  if (a.name != b.name)
    return fmt::format("\"{}\" and \"{}\" are different fields", a.name, b.name);
  if (!may_go_on(b.place, count_comparisons(a.arguments, /*is_list=*/false) / comparisons_per_step))
    return "";
  if (!are_equal(a.arguments, b.arguments)) return "they have differing arguments";
  if (a.selections.empty() || b.selections.empty()) return "";
  if (!compared_.insert({&a, &b}).second) return "";
  const Entries of_a = fields_of(a.selections);
  const Entries of_b = fields_of(b.selections);
  std::string out;
  for (const Entry& left : of_a) {
    const auto same = std::ranges::equal_range(
        of_b, left.field->alias, {},
        [](const Entry& entry) -> const std::string& { return entry.field->alias; });
    for (const Entry& right : same) {
      const std::string why = reason(*left.field, *right.field);
      if (why.empty()) continue;
      if (!out.empty()) out += " and ";
      out += fmt::format("subfields \"{}\" conflict because {}", left.field->alias, why);
    }
  }
  return out;
}

void FieldConflicts::check(const std::vector<Selection>& selections) {
  const Entries entries = fields_of(selections);
  for (size_t i = 0; i < entries.size(); ++i) {
    for (size_t j = i + 1; j < entries.size() && steps_ <= steps_max; ++j) {
      const Entry& a = entries[i];
      const Entry& b = entries[j];
      if (a.field->alias != b.field->alias) break;
      // Two fields of the same fragment are compared when that fragment is checked.
      if (a.spread == b.spread && a.spread != 0) continue;
      const std::string why = reason(*a.field, *b.field);
      if (why.empty()) continue;
      errors_.add(b.field->place,
                  fmt::format("Fields \"{}\" conflict because {}. Use different aliases on the "
                              "fields to fetch both if this was intentional.",
                              a.field->alias, why));
    }
  }
}

}  // namespace alloy::graphql

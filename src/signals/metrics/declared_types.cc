#include "signals/metrics/declared_types.h"

#include <algorithm>

namespace alloy {

bool is_of_family(std::string_view name, std::string_view family, FamilyType type) {
  const auto is_one_of = [&](std::initializer_list<std::string_view> suffixes) {
    const std::string_view suffix = name.substr(family.size());
    return suffix.empty() || std::ranges::find(suffixes, suffix) != suffixes.end();
  };
  // Families of the Prometheus text format may have the suffix in their name.
  if (type == FamilyType::counter && family.ends_with("_total")) family.remove_suffix(6);
  if (type == FamilyType::info && family.ends_with("_info")) family.remove_suffix(5);
  if (!name.starts_with(family)) return false;
  switch (type) {
    case FamilyType::counter:
      return is_one_of({"_total"});
    case FamilyType::info:
      return is_one_of({"_info"});
    case FamilyType::histogram:
      return is_one_of({"_bucket", "_sum", "_count"});
    case FamilyType::gauge_histogram:
      return is_one_of({"_bucket", "_gsum", "_gcount"});
    case FamilyType::summary:
      return is_one_of({"_sum", "_count"});
    default:
      return name.size() == family.size();
  }
}

void DeclaredTypes::sort() {
  if (is_sorted_) return;
  std::ranges::sort(families_, {}, &Family::name);
  is_sorted_ = true;
}

FamilyType DeclaredTypes::type_of(std::string_view name) {
  sort();
  // A family has either the name of its series, or that name without its suffix.
  for (const std::string_view family : {name, name.substr(0, name.rfind('_'))}) {
    const auto found = std::ranges::lower_bound(families_, family, {}, &Family::name);
    if (found != families_.end() && found->name == family &&
        is_of_family(name, family, found->type))
      return found->type;
  }
  return FamilyType::unknown;
}

}  // namespace alloy

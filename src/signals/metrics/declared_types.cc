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
  // Some senders repeat a family with each of its series.
  const auto key = [](const Family& each) { return std::pair(each.name, each.type); };
  std::ranges::sort(families_, {}, key);
  families_.erase(std::ranges::unique(families_, {}, key).begin(), families_.end());
  is_sorted_ = true;
}

FamilyType DeclaredTypes::type_of(std::string_view name) {
  // Go's client library gives this gauge's name to the family of a counter too, and Prometheus only
  // passes the counter's type on.
  if (name == "go_memstats_alloc_bytes") return FamilyType::gauge;
  sort();
  // A family has either the name of its series, or that name without its suffix.
  for (const std::string_view family : {name, name.substr(0, name.rfind('_'))}) {
    FamilyType type = FamilyType::unknown;
    // If another family has the same name, a counter only owns the series that ends in _total.
    for (const Family& each : std::ranges::equal_range(families_, family, {}, &Family::name))
      if (is_of_family(name, family, each.type) &&
          (type == FamilyType::unknown || type == FamilyType::counter))
        type = each.type;
    if (type != FamilyType::unknown) return type;
  }
  return FamilyType::unknown;
}

}  // namespace alloy

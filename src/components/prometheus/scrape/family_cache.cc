// Caches the metadata of metric families.
#include "components/prometheus/scrape/family_cache.h"

#include <algorithm>
#include <span>

#include "base/text.h"
#include "signals/metrics/declared_types.h"

namespace alloy::prometheus::scrape {

constexpr size_t families_max = 200'000;
// Up to this many families are searched linearly, which spares most targets a table.
constexpr size_t searched_max = 512;

void FamilyCache::begin(size_t body_bytes) {
  constexpr size_t spare_bytes = 1 << 20;
  if (size() > families_max || bytes() > 2 * body_bytes + spare_bytes) clear();
  position_ = 0;
  has_new_type_ = false;
}

size_t FamilyCache::place_of(std::string_view name) const {
  const auto first = std::span(families_).first(std::min(size(), searched_max));
  if (const auto found = std::ranges::find(first, name, &Family::name); found != first.end())
    return static_cast<size_t>(found - first.begin());
  const auto later = places_.find(name);
  return later != places_.end() ? later->second : size();
}

FamilyCache::Family& FamilyCache::find_or_add(std::string_view name) {
  last_sought_.clear();
  // A family has several lines, and families come in the same order each time.
  for (size_t i = position_; i < std::min(position_ + 2, families_.size()); ++i) {
    if (families_[i].name == name) {
      position_ = i;
      return families_[i];
    }
  }
  position_ = place_of(name);
  // Further families share an entry without a name, to which no series belongs.
  if (position_ == size() && size() >= families_max) position_ = place_of(name = {});
  if (position_ == size()) {
    if (position_ >= searched_max) places_.emplace(name, position_);
    families_.push_back({.name = std::string(name), .help = {}, .unit = {}});
  }
  return families_[position_];
}

void FamilyCache::set_type(std::string_view family, FamilyType type) {
  Family& entry = find_or_add(family);
  if (entry.type == type) return;
  entry.type = type;
  has_new_type_ = true;
  ++entry.version;
}

void FamilyCache::set_help(std::string_view family, std::string_view help) {
  Family& entry = find_or_add(family);
  // The help text is limited, because receivers read it for each series.
  constexpr size_t help_bytes_max = 16 << 10;
  std::string cut;
  if (help.size() > help_bytes_max) help = cut = abridged(help, help_bytes_max);
  if (entry.help == help) return;
  entry.help = help;
  ++entry.version;
}

void FamilyCache::set_unit(std::string_view family, std::string_view unit) {
  Family& entry = find_or_add(family);
  if (entry.unit == unit) return;
  entry.unit = unit;
  ++entry.version;
}

FamilyMetadata FamilyCache::metadata(size_t place) const {
  const Family& family = families_[place];
  return {family.type, family.help, family.unit};
}

bool FamilyCache::has_series(size_t place, std::string_view name) const {
  return is_of_family(name, families_[place].name, families_[place].type);
}

std::optional<size_t> FamilyCache::find_of_series(std::string_view name) {
  if (name == last_sought_) return last_found_;
  last_sought_ = name;
  // A family has either the name of its series, or that name without its suffix.
  for (const std::string_view family : {name, name.substr(0, name.rfind('_'))}) {
    const size_t place = place_of(family);
    if (place < size() && has_series(place, name)) return last_found_ = place;
  }
  return last_found_ = std::nullopt;
}

void FamilyCache::mark_told() {
  for (Family& family : families_) family.told = family.telling;
}

void FamilyCache::mark_untold() {
  for (Family& family : families_) family.told = family.telling = 0;
}

size_t FamilyCache::bytes() const {
  size_t total = 0;
  for (const Family& family : families_) {
    total += family.name.size() + family.help.size() + family.unit.size();
  }
  return total;
}

}  // namespace alloy::prometheus::scrape

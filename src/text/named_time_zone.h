// Finds time zones that are named in data. An unknown name costs a search on disk, and data can
// repeat it with every record.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/time/time_zone.h"

namespace alloy {

// Remembers which names aren't time zones. It isn't thread-safe.
class NamedTimeZones {
 public:
  using Load = std::function<Result<TimeZonePointer>(std::string_view name)>;
  explicit NamedTimeZones(Load load) : load_(std::move(load)) {}

  Result<TimeZonePointer> find(std::string_view name);

  // The cache of unknown zone names is cleared after `avoided_max` hits, since a zone may have been
  // installed by then, or when it has `unknown_max` names.
  static constexpr size_t avoided_max = 10'000;
  static constexpr size_t unknown_max = 1'000;

 private:
  Load load_;
  std::map<std::string, std::string, std::less<>> unknown_;  // The load error of each unknown zone.
  size_t avoided_ = 0;
};

// Works like TimeZone::load(), for names that come from data.
Result<TimeZonePointer> find_named_time_zone(std::string_view name);

}  // namespace alloy

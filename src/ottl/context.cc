#include "ottl/context.h"

namespace alloy::ottl {
namespace {

struct LevelName {
  std::string_view name;
  Level level;
};
constexpr LevelName level_names[] = {{"resource", Level::resource},
                                     {"scope", Level::scope},
                                     {"span", Level::span},
                                     {"spanevent", Level::spanevent},
                                     {"metric", Level::metric},
                                     {"datapoint", Level::datapoint},
                                     {"exemplar", Level::exemplar},
                                     {"log", Level::log},
                                     {"instrumentation_scope", Level::scope}};

}  // namespace

std::string_view name_of(Level level) { return level_names[static_cast<size_t>(level)].name; }

std::optional<Level> level_named(std::string_view name) {
  for (const LevelName& each : level_names)
    if (each.name == name) return each.level;
  return std::nullopt;
}

bool is_within(Level level, Level outer) {
  if (level == outer || outer == Level::resource) return true;
  if (outer == Level::scope) return level != Level::resource;
  if (outer == Level::span) return level == Level::spanevent;
  if (outer == Level::metric) return level == Level::datapoint || level == Level::exemplar;
  return outer == Level::datapoint && level == Level::exemplar;
}

}  // namespace alloy::ottl

#include "components/prometheus/aggregate/guessed_types.h"

#include <algorithm>
#include <map>

namespace alloy::prometheus::aggregate {
namespace {

constexpr size_t guesses_shown_max = 100;

}  // namespace

std::vector<GuessedType> find_guessed_types(std::span<const Group> groups,
                                            const SeriesStore& store) {
  std::map<std::string_view, const Group*> by_name;
  for (const Group& group : groups) {
    if (!group.has_state || !group.is_guessed()) continue;
    const Group*& shown = by_name[store.label(*group.result, metric_name_label)];
    if (shown == nullptr || group.is_doubtful()) shown = &group;
  }
  std::vector<GuessedType> guesses;
  for (const bool wants_doubtful : {true, false}) {
    for (const auto& [name, group] : by_name) {
      if (group->is_doubtful() != wants_doubtful || guesses.size() == guesses_shown_max) continue;
      guesses.push_back({.metric = std::string(name),
                         .type = group->guessed == Kind::counter ? "counter" : "gauge",
                         .is_doubtful = wants_doubtful});
    }
  }
  return guesses;
}

}  // namespace alloy::prometheus::aggregate

// Lists the metrics whose type was guessed from their name, and checks that against their values.
#pragma once

#include <string>
#include <vector>

#include "components/prometheus/aggregate/table.h"

namespace alloy::prometheus::aggregate {

struct GuessedType {
  std::string metric;
  std::string type;
  bool is_doubtful = false;

  static constexpr auto schema() {
    using T = GuessedType;
    return fields(required<&T::metric>("metric", "Name of the result."),
                  required<&T::type>("type", "The type that its name suggests."),
                  required<&T::is_doubtful>("doubtful", "Whether its values suggest the other."));
  }
};

// Returns at most 100 metrics, the doubtful ones first.
std::vector<GuessedType> find_guessed_types(std::span<const Group> groups,
                                            const SeriesStore& store);

}  // namespace alloy::prometheus::aggregate

// A profile to request from a target, with its labels. It combines the target and the arguments.
#pragma once

#include <string>

#include "components/pyroscope/scrape/arguments.h"

namespace alloy::pyroscope::scrape {

struct ProfileTarget {
  LabelSet all_labels;  // The labels that the debug information shows.
  LabelSet labels;      // The labels of the profiles.
  std::string url;
  Duration measuring = 0s;           // How long the target measures before it responds.
  bool has_own_differences = false;  // Whether the target sends delta profiles itself.
  Target discovered = {};            // A cluster assigns the target by these labels.

  std::string_view name() const { return all_labels.get(metric_name_label); }
  // Returns a key that is equal for identical targets.
  std::string key() const;
};

Result<ProfileTarget> make_profile_target(const Target& target, const WantedProfile& wanted,
                                          const Arguments& arguments, std::string_view version);

}  // namespace alloy::pyroscope::scrape

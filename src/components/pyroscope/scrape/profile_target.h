// A profile to request from a target, with its labels. It combines the target and the arguments.
#pragma once

#include <string>

#include "components/pyroscope/scrape/arguments.h"

namespace alloy::pyroscope::scrape {

struct ProfileTarget {
  LabelSet all_labels;  // As debug information shows them.
  LabelSet labels;      // The labels of the profiles.
  std::string url;
  Duration measuring = 0s;           // How long the target measures before it responds.
  bool has_own_differences = false;  // The target subtracts by itself.
  Target discovered = {};            // What a cluster shares it by.

  std::string_view name() const { return all_labels.get(metric_name_label); }
  // Targets with one key are the same.
  std::string key() const;
};

Result<ProfileTarget> make_profile_target(const Target& target, const WantedProfile& wanted,
                                          const Arguments& arguments, std::string_view version);

}  // namespace alloy::pyroscope::scrape

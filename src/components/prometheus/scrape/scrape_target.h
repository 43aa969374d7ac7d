// A target that is ready to be scraped, made from its discovered labels and the arguments.
#pragma once

#include <compare>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/duration.h"
#include "base/error.h"
#include "services/cluster/cluster.h"
#include "signals/batch_target.h"
#include "signals/relabel.h"
#include "signals/targets.h"

namespace alloy::prometheus::scrape {

// The defaults for targets whose labels don't set these values.
struct TargetDefaults {
  std::string job;
  Duration interval{};
  Duration timeout{};
  std::string metrics_path;
  std::string scheme;
  std::map<std::string, std::vector<std::string>> params;
  RelabelRulesPointer relabel_rules = nullptr;    // The rules for targets, or null.
  LabelNameRules names = LabelNameRules::legacy;  // The label names that the rules may create.
};

// The kinds of histograms that the labels of a target request. Without a value, the arguments
// apply.
struct HistogramChoice {
  std::optional<bool> native;
  std::optional<bool> classic_too;      // Whether to keep classic histograms beside native ones.
  std::optional<bool> convert_classic;  // Classic histograms become native, with custom buckets.

  auto operator<=>(const HistogramChoice&) const = default;
};

struct ScrapeTarget {
  uint64_t labels_hash = 0;  // The hash of all labels, including internal ones.
  Target discovered;         // The target as discovery found it, before relabelling.
  LabelSet public_labels;    // The labels that the target's series get.
  std::string url;
  Duration interval{};
  Duration timeout{};
  HistogramChoice histograms;
  ClusterTerm term;         // The period in which this node scrapes the target.
  bool is_dropped = false;  // Set if the rules drop the target; the other members are then empty.

  // Returns a key that is equal for targets with the same labels and scrape settings.
  uint64_t key() const;
  // Describes the target to receivers. `scheme` is the one of targets whose labels have none.
  BatchTarget describe(std::string_view scheme) const;
  // Returns the first moment at or after `when` at which a scrape is due.
  WallTime first_due(WallTime when) const;
  // Sets `term` to the times of the scrapes that this node owns according to `in_cluster`.
  void set_term(ClusterTerm in_cluster);
  // Tells whether this node's last scrape before a handover is so late that the next owner's first
  // scrape is closer than the scheduled time.
  bool is_missed(WallTime now, Duration late) const {
    return now >= term.until && late > interval / 2;
  }
};

// Errors are those for which the target is dropped.
Result<ScrapeTarget> make_scrape_target(const Target& target, const TargetDefaults& defaults);

}  // namespace alloy::prometheus::scrape

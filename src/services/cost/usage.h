// Says which series and streams the user's rule files and dashboards read, and how.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "services/cost/labels.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::cost {

using Matcher = LogSelector::Matcher;
using Matchers = std::vector<Matcher>;
// The operators are in the order of LogSelector::Operation.
inline constexpr std::array<std::string_view, 4> operations = {"=", "!=", "=~", "!~"};
// Reads a selector whose names may also be quoted, as those with dots must be.
Result<Matchers> parse_selector(std::string_view text);

struct Query {
  std::string_view kind;  // A literal, such as "alert" or "panel".
  std::string name;
  std::string place;  // The file, with the line or the title of the dashboard.
  std::string text;
  bool may_be_promql = true;
  bool may_be_logql = true;
  bool needs_single_streams = false;  // The LogQL result depends on which lines share labels.
  bool has_outer_condition = false;   // An alert of Grafana has its conditions beside its queries.
  size_t first_of_alert = 0;          // The index of the first query of its Grafana alert.
};
inline constexpr std::string_view recording_rule = "recording rule";

// One selector in a query.
struct Use {
  // Returns why the query's result changes if the metric is added up over the label, or nothing.
  std::optional<std::string> objection(std::string_view label) const;
  // Returns why the query's result would change with prometheus.aggregate, whichever labels it
  // drops.
  std::optional<std::string> objection_to_totals() const;
  bool accepts_name(std::string_view name) const;

  size_t query = 0;
  size_t group = 0;        // Selectors whose results may be combined share this rising id.
  Matchers matchers = {};  // Omits matchers whose value depends on a variable.
  std::set<std::string, std::less<>> selecting = {};
  bool has_name = false;
  std::optional<Grouping> sum = {};  // Set if only a sum of the series matters.
  bool reads_values = true;  // If false, the query only uses a series' increase or presence.
  bool has_short_range = false;
  bool has_offset = false;  // The offset covers the lag of aggregated totals.
  // The query takes a rate up to now, which lagging totals make too low. Quantiles aren't affected.
  bool feels_lag = false;
  bool takes_rate = false;
  bool takes_irate = false;
  bool needs_true_rate = false;  // A low rate would be recorded, or fire or hide an alert.
  bool has_counter_name = false;
  bool has_gauge_name = false;
  bool reads_increase = false;  // The query takes an increase of floats, not native histograms.
};

// All of these functions charge the thread's evaluation budget.
struct Usage {
  // Takes a file in YAML or JSON. What it can't read in it is added to `unchecked`.
  Result<> add_file(std::string_view name, std::string_view text);
  Result<> add_query(Query query);
  // Takes the metrics whose senders have declared another type than their names suggest.
  void correct_types(MisleadingNames names);
  bool may_be_gauge(std::string_view metric) const;

  bool may_read(const Use& use, Signal signal) const;

  std::vector<Query> queries;
  std::vector<Use> uses;
  std::vector<std::string> unchecked;
  MisleadingNames misleading_names;
};

// Returns false once the thread's budget is spent. The work counts as time, not as steps, since
// it grows with what the program sends.
bool has_time_for(size_t steps);

}  // namespace alloy::cost

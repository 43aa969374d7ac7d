#include "services/pages/flow_counts.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

namespace alloy::pages {
namespace {

constexpr std::string_view by_rules = "relabelling";

std::string_view label(const MetricView& metric, std::string_view name) {
  for (const auto& labels : {metric.own, metric.constant})
    for (const MetricLabel& one : labels)
      if (one.first == name) return one.second;
  return {};
}

std::string_view reason_of(const MetricView& metric) {
  if (const auto reason = label(metric, "reason"); !reason.empty()) return reason;
  if (!metric.flow.reason.empty()) return metric.flow.reason;
  const auto type = label(metric, "error_type");
  return type.empty() ? "dropped" : type;
}

void add_flow(std::vector<Flow>& flows, Signal signal, Part part, std::string_view reason,
              double value) {
  const auto found = std::ranges::find_if(flows, [&](const Flow& flow) {
    return flow.signal == signal && flow.part == part && flow.reason == reason;
  });
  if (found != flows.end()) {
    found->total += value;
  } else {
    flows.push_back({signal, part, std::string(reason), value});
  }
}

}  // namespace

std::string_view name_of(Signal signal) {
  constexpr std::array<std::string_view, signals_count> names = {"metrics", "logs", "traces",
                                                                 "profiles"};
  return names[static_cast<size_t>(signal)];
}

std::vector<Flow>& FlowSink::flows_of(const MetricView& metric) {
  id_ = label(metric, "component_path");
  if (id_.starts_with('/')) id_.erase(0, 1);
  if (!id_.empty()) id_ += '/';
  id_ += label(metric, "component_id");
  const auto found = flows_.find(id_);
  return found != flows_.end() ? found->second : flows_[id_];
}

void FlowSink::add(const MetricView& metric) {
  using Meaning = FlowMeaning::Part;
  if (metric.flow.part == Meaning::none || !metric.suffix.empty()) return;
  const bool is_news = metric.flow.part == Meaning::inputs
                           ? metric.value == 0
                           : metric.value != 0 || zeros_ == Zeros::kept;
  if (!is_news) return;
  std::vector<Flow>& flows = flows_of(metric);
  const auto count = [&](Part part, double value, std::string_view reason = {}) {
    add_flow(flows, metric.flow.signal, part, reason, value);
  };
  switch (metric.flow.part) {
    case Meaning::none:
      return;
    case Meaning::inputs:
      return count(Part::no_input, 1);
    case Meaning::refused:
      return count(Part::refused, metric.value, reason_of(metric));
    case Meaning::in:
      return count(Part::in, metric.value);
    case Meaning::out:
      return count(Part::out, metric.value);
    case Meaning::waiting:
      return count(Part::waiting, metric.value);
    case Meaning::left_out:
      return count(Part::left_out, metric.value, reason_of(metric));
    case Meaning::lost: {
      const std::string_view reason = reason_of(metric);
      // The relabelling of an endpoint drops series on purpose.
      return count(reason == "dropped_series" ? Part::left_out : Part::lost, metric.value, reason);
    }
    case Meaning::examined:
      count(Part::in, metric.value);
      return count(Part::left_out, metric.value, by_rules);
    case Meaning::kept_and_out:
      count(Part::out, metric.value);
      [[fallthrough]];
    case Meaning::kept:
      return count(Part::left_out, -metric.value, by_rules);
  }
}

FlowsByComponent FlowSink::take() { return std::exchange(flows_, {}); }

}  // namespace alloy::pages

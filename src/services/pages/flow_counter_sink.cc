#include "services/pages/flow_counter_sink.h"

#include <optional>

namespace alloy::pages {
namespace {

std::optional<MetricView> family_of(Part part) {
  const auto counter = [](std::string_view name, std::string_view help) {
    return MetricView{.name = name, .help = help, .type = MetricType::counter};
  };
  switch (part) {
    case Part::in:
      return counter("alloy_data_in_total", "Items that a component has taken.");
    case Part::out:
      return counter("alloy_data_out_total", "Items that a component has passed on or sent.");
    case Part::lost:
      return counter("alloy_data_lost_total", "Items that were dropped although they were needed.");
    case Part::refused:
      return counter("alloy_data_refused_total", "Items or requests that senders have to repeat.");
    case Part::waiting:
      return MetricView{.name = "alloy_data_waiting", .help = "Items that wait in a queue."};
    case Part::left_out:  // Not exported: as a difference of counters, it can fall.
    case Part::no_input:
      break;
  }
  return std::nullopt;
}

}  // namespace

void FlowCounterSink::add(const MetricView& metric) {
  out_.add(metric);
  flows_.add(metric);
}

void FlowCounterSink::finish() {
  for (const auto& [id, flows] : flows_.take()) {
    const size_t slash = id.rfind('/');
    const MetricLabels component = {
        {"component_id", id.substr(slash + 1)},
        {"component_path", "/" + id.substr(0, slash == std::string::npos ? 0 : slash)}};
    for (const Flow& flow : flows) {
      auto metric = family_of(flow.part);
      // An alert only sees the first loss if the series was there before it.
      if (!metric || (flow.total == 0 && flow.part != Part::lost)) continue;
      MetricLabels own = {{"signal", std::string(name_of(flow.signal))}};
      if (!flow.reason.empty()) own.emplace(own.begin(), "reason", flow.reason);
      metric->constant = component;
      metric->own = own;
      metric->value = flow.total;
      out_.add(*metric);
    }
  }
}

}  // namespace alloy::pages

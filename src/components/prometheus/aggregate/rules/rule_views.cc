#include "components/prometheus/aggregate/rules/rule_views.h"

#include <algorithm>
#include <cmath>
#include <map>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"

namespace alloy::prometheus::aggregate {
namespace {

constexpr size_t metrics_shown_max = 50;
constexpr size_t results_shown_max = 20;

// The groups of one rule that have the same name.
struct ViewedMetric {
  MetricView view;
  // The groups to show, with live input counts.
  std::vector<std::pair<const Group*, uint32_t>> sent;

  void add(const Group& group, uint32_t inputs, int64_t now_ms) {
    if (view.results++ == 0 || group.is_doubtful()) describe_type(group);
    view.inputs += inputs;
    view.resets += group.resets;
    view.restarts += group.restarts;
    if (!group.is_here) ++view.results_elsewhere;
    if (!group.is_here || !group.progress.is_open) return;
    view.lag_seconds =
        std::max(view.lag_seconds, static_cast<double>(now_ms - group.progress.sent_ms) / 1000);
    if (sent.size() < results_shown_max) sent.emplace_back(&group, inputs);
  }

  void describe_type(const Group& group) {
    view.is_doubtful = group.is_doubtful();
    view.type_source = group.is_guessed() ? "name" : "sender";
    if (group.form != Group::Form::number) {
      view.type = group.is_total() ? "native histogram" : "gauge histogram";
      return;
    }
    view.type = group.is_total() ? "counter" : "gauge";
    if (group.rule->kind != Kind::unknown) view.type_source = "rule";
  }
};

// Writes a series as a query would select it.
std::string selector_of(const Series& series, const SeriesStore& store) {
  std::vector<std::string> labels;
  for (const Label& label : store.labels_of(series))
    if (label.name != metric_name_label)
      labels.push_back(fmt::format("{}={}", label.name, quote(label.value)));
  return fmt::format("{}{{{}}}", store.label(series, metric_name_label), fmt::join(labels, ", "));
}

RuleView view_rule(const Rule& rule, std::map<std::string_view, ViewedMetric> by_name,
                   const SeriesStore& store) {
  RuleView view;
  view.match = rule.match;
  if (rule.grouping.by) view.grouping = fmt::format("by ({})", fmt::join(*rule.grouping.by, ", "));
  if (rule.grouping.without)
    view.grouping = fmt::format("without ({})", fmt::join(*rule.grouping.without, ", "));
  view.metrics = by_name.size();
  std::multimap<std::pair<bool, uint64_t>, ViewedMetric*, std::greater<>> ranked;
  for (auto& [name, metric] : by_name) {
    metric.view.name = name;
    view.inputs += metric.view.inputs;
    view.results += metric.view.results;
    ranked.emplace(std::pair(metric.view.is_doubtful, metric.view.inputs), &metric);
  }
  for (const auto& [rank, metric] : ranked) {
    if (view.shown.size() == metrics_shown_max) break;
    auto& shown = view.shown.emplace_back(std::move(metric->view)).shown;
    for (const auto& [group, inputs] : metric->sent) {
      for (size_t i = 0; i < group->outputs.size() && shown.size() < results_shown_max; ++i) {
        if (std::isnan(group->last_values[i])) continue;
        shown.push_back({.series = selector_of(*group->outputs[i], store),
                         .value = fmt::format("{:.12g}", group->last_values[i]),
                         .inputs = inputs});
      }
    }
  }
  return view;
}

}  // namespace

std::vector<RuleView> view_rules(Table& table, const std::unordered_set<uint64_t>& matched,
                                 int64_t now_ms) {
  const std::span<const Group> groups = table.groups();
  std::vector<uint32_t> live(groups.size());
  for (const Input& input : table.inputs()) {
    if (!input.reading.has_ended && !table.is_idle(input, static_cast<uint32_t>(now_ms / 1000)))
      ++live[input.group];
  }
  std::unordered_map<uint64_t, std::map<std::string_view, ViewedMetric>> by_rule;
  for (size_t i = 1; i < groups.size(); ++i) {
    const Group& group = groups[i];
    if (!group.rule || (live[i] == 0 && !group.progress.is_open)) continue;
    by_rule[group.rule->key][table.store().label(*group.result, metric_name_label)].add(
        group, live[i], now_ms);
  }
  std::vector<RuleView> views;
  std::unordered_set<uint64_t> unseen = matched;
  for (const RulePointer& rule : table.rules().rules()) {
    views.push_back(view_rule(*rule, std::exchange(by_rule[rule->key], {}), table.store()));
    views.back().has_matched = unseen.erase(rule->key) > 0;
  }
  return views;
}

}  // namespace alloy::prometheus::aggregate

#include "services/pages/cost_api.h"

#include <algorithm>
#include <map>
#include <set>
#include <unordered_map>
#include <unordered_set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "services/pages/api_answers.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::pages {
namespace {

// Each is tried with every series.
constexpr size_t matchers_max = 100;

// The default interval of prometheus.aggregate.
constexpr double result_interval_seconds = 60;

// Selectors and `by` find the tenant under the name that it has as a label of log streams.
constexpr std::string_view tenant_pseudo_label = "__tenant_id__";

struct CostRow {
  std::string_view name;  // The text belongs to the measured series.
  int64_t series = 0;
  int64_t growth = 0;
  int64_t values = 0;
  double bytes = 0;

  void add(const SeriesCost& cost) {
    series += cost.is_active ? 1 : 0;
    growth += (cost.is_active ? 1 : 0) - (cost.was_active ? 1 : 0);
    bytes += static_cast<double>(cost.bytes_per_second);
  }
};

void write_cost_row(JsonWriter& json, const CostRow& row) {
  json.open('{').key("name").text(row.name).key("series").raw(std::to_string(row.series));
  json.key("growth").raw(std::to_string(row.growth)).key("values").raw(std::to_string(row.values));
  json.key("bytes").number(row.bytes).close('}');
}

Result<SeriesSelector> selector_in(std::string_view query) {
  const std::string text = query_parameter(query, "match").value_or("");
  if (text.empty()) return SeriesSelector();
  auto selector = SeriesSelector::parse(text);
  if (!selector) return fail("match: " + selector.error().message());
  if (selector->size() > matchers_max)
    return fail(fmt::format("match: a selector can have {} matchers at most", matchers_max));
  return selector;
}

void set_tenant(std::vector<Label>& labels, std::string_view tenant) {
  auto place = std::ranges::lower_bound(labels, tenant_pseudo_label, {}, &Label::name);
  if (place != labels.end() && place->name == tenant_pseudo_label) place = labels.erase(place);
  if (!tenant.empty()) labels.insert(place, {tenant_pseudo_label, tenant});
}

// Returns a row for each value of the label `by`, or for each name of a label if that is empty.
std::vector<CostRow> cost_rows(const Costs& costs, const SeriesStore& store,
                               const SeriesSelector& selector, std::string_view by,
                               CostRow& total) {
  std::unordered_map<LabelId, CostRow> pairs;
  std::map<std::string_view, CostRow> names;
  CostRow lacking;
  std::vector<Label> labels;
  for (const SeriesCost& cost : costs.series) {
    store.labels_of(*cost.series, labels);
    set_tenant(labels, cost.tenant);
    if (!selector.matches(labels)) continue;
    total.add(cost);
    if (by == tenant_pseudo_label) {
      names.try_emplace(cost.tenant, CostRow{.name = cost.tenant}).first->second.add(cost);
      continue;
    }
    for (const LabelId id : cost.series->labels())
      if (by.empty() || store.pool().name(id) == by) pairs[id].add(cost);
    if (!by.empty() && std::ranges::count(labels, by, &Label::name) == 0) lacking.add(cost);
  }
  std::vector<CostRow> rows;
  if (lacking.series > 0) rows.push_back(lacking);
  for (auto& [id, pair] : pairs) {
    const Label label = store.pool().label(id);
    if (!by.empty()) {
      rows.emplace_back(pair).name = label.value;
      continue;
    }
    CostRow& row = names[label.name];
    row = {.name = label.name,
           .series = row.series + pair.series,
           .growth = row.growth + pair.growth,
           .values = row.values + (pair.series > 0 ? 1 : 0),
           .bytes = row.bytes + pair.bytes};
  }
  for (const auto& [name, row] : names) rows.push_back(row);
  return rows;
}

Result<> sort_cost_rows(std::vector<CostRow>& rows, std::string_view order) {
  const auto sort_by = [&](auto member) {
    std::ranges::sort(rows, [member](const CostRow& a, const CostRow& b) {
      return a.*member != b.*member ? a.*member > b.*member : a.name < b.name;
    });
    return Result<>();
  };
  if (order == "series") return sort_by(&CostRow::series);
  if (order == "growth") return sort_by(&CostRow::growth);
  if (order == "values") return sort_by(&CostRow::values);
  if (order == "bytes") return sort_by(&CostRow::bytes);
  return fail("sort must be series, growth, values or bytes");
}

std::optional<std::vector<std::string>> names_in(std::string_view query, std::string_view name) {
  const auto text = query_parameter(query, name);
  if (!text) return std::nullopt;
  std::vector<std::string> names;
  for (const std::string_view one : split(*text, ','))
    if (!one.empty()) names.emplace_back(one);
  return names;
}

std::string rule_text(std::string_view match, const Grouping& grouping) {
  std::vector<std::string> names;
  for (const std::string& name : grouping.by ? *grouping.by : *grouping.without)
    names.push_back(quote(name));
  return fmt::format("rule {{\n\t{} = {}\n\t{} = [{}]\n}}\n", grouping.by ? "match" : "match  ",
                     quote(match), grouping.by ? "by   " : "without", fmt::join(names, ", "));
}

// Collects what the reader of an offered rule should check. The texts belong to the series.
class RuleNotes {
 public:
  void add(std::span<const Label> labels) {
    const std::string_view name = value_of(labels, metric_name_label);
    const bool is_no_amount = name == "up" || name.ends_with("_info") || name.ends_with("_ratio") ||
                              name.ends_with("_timestamp_seconds") ||
                              name.ends_with("_time_seconds");
    if (is_no_amount) {
      meaningless_.insert(name);
    } else if (!has_counter_name(labels) && value_of(labels, "__type__").empty()) {
      gauges_.insert(name);
    }
  }
  std::string comments() const {
    return comment("The sum of these is unlikely to mean anything", meaningless_) +
           comment("These are added as gauges, unless their sender or `type` says otherwise",
                   gauges_);
  }

 private:
  static std::string comment(std::string_view text, const std::set<std::string_view>& names) {
    constexpr size_t names_max = 5;
    if (names.empty()) return "";
    std::vector<std::string> shown;
    for (const std::string_view name : names)
      if (shown.size() < names_max) shown.push_back(quote(name));
    return fmt::format("// {}:\n// {}{}\n", text, fmt::join(shown, ", "),
                       names.size() > names_max ? " and more" : "");
  }

  std::set<std::string_view> meaningless_;
  std::set<std::string_view> gauges_;
};

}  // namespace

// Both routes share a handler and so take turns, since each request needs memory for all series.
void CostApi::add_routes(HttpRouter& router, const std::string& api,
                         const ClientEvaluations& evaluations) const {
  const net::Handler handler = evaluations.handler(
      {.limits = snippet_limits, .time_max = 30s},
      [self = *this](ClientEvaluations::Text text, EvaluationBudget&) {
        return text.path.ends_with("/try") ? self.try_rule(text.query) : self.list(text.query);
      });
  router.add(api + "cost", handler, {"GET", "HEAD"});
  router.add(api + "cost/try", handler, {"GET", "HEAD"});
}

net::ServerResponse CostApi::list(std::string_view query) const {
  const auto page = ListQuery::parse(query);
  if (!page) return error_answer(400, page.error().message());
  const auto selector = selector_in(query);
  if (!selector) return error_answer(400, selector.error().message());
  const std::string signal = query_parameter(query, "signal").value_or("metrics");
  if (signal != "metrics" && signal != "logs")
    return error_answer(400, "signal must be metrics or logs");

  const Costs costs =
      meter.look(signal == "logs" ? CostMeter::Signal::logs : CostMeter::Signal::metrics);
  CostRow total;
  auto rows = cost_rows(costs, store, *selector, query_parameter(query, "by").value_or(""), total);
  const auto sorted = sort_cost_rows(rows, query_parameter(query, "sort").value_or("series"));
  if (!sorted) return error_answer(400, sorted.error().message());

  const auto seconds = [](Duration time) { return std::chrono::duration<double>(time).count(); };
  JsonWriter json;
  json.open('{').key("counted_seconds").number(seconds(costs.counted_time));
  json.key("growth_seconds").number(seconds(costs.growth_time));
  write_cost_row(json.key("total"), total);
  write_list(
      json.key("list"), rows, *page, [](const CostRow& row) { return row.name; }, write_cost_row);
  return json_answer(json.close('}'));
}

net::ServerResponse CostApi::try_rule(std::string_view query) const {
  const std::string match = query_parameter(query, "match").value_or("");
  if (match.empty()) return error_answer(400, "match is missing");
  const auto selector = selector_in(query);
  if (!selector) return error_answer(400, selector.error().message());
  const Grouping grouping{.by = names_in(query, "by"), .without = names_in(query, "without")};
  if (const auto valid = grouping.validate(); !valid)
    return error_answer(400, valid.error().message());

  CostRow before;
  CostRow after;
  RuleNotes notes;
  std::unordered_set<uint64_t> results;
  std::vector<Label> labels;
  const Costs costs = meter.look(CostMeter::Signal::metrics);
  for (const SeriesCost& cost : costs.series) {
    store.labels_of(*cost.series, labels);
    if (!cost.is_active || !selector->matches(labels)) continue;
    before.add(cost);
    if (!selector->aggregates(labels)) {
      after.add(cost);
      continue;
    }
    notes.add(labels);
    std::erase_if(labels, [&](const Label& label) { return !grouping.keeps(label.name); });
    const uint64_t result = stable_hash(labels, std::hash<std::string_view>()(cost.tenant));
    if (!results.insert(result).second) continue;
    size_t bytes = sample_bytes(*cost.series, store.pool());
    for (const LabelId id : cost.series->labels())
      if (!grouping.keeps(store.pool().name(id))) bytes -= store.pool().encoded(id).size();
    ++after.series;
    after.bytes += static_cast<double>(bytes) / result_interval_seconds;
  }
  JsonWriter json;
  json.open('{');
  for (const auto& [name, row] : {std::pair{"before", before}, std::pair{"after", after}}) {
    json.key(name).open('{').key("series").raw(std::to_string(row.series));
    json.key("bytes").number(row.bytes).close('}');
  }
  return json_answer(
      json.key("text").text(notes.comments() + rule_text(match, grouping)).close('}'));
}

}  // namespace alloy::pages

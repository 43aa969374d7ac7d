// Series of custom metrics, by the labels of the lines.
#include "components/loki/process/stages/metrics_stage.h"

#include <algorithm>
#include <cmath>
#include <list>
#include <map>
#include <utility>

#include "base/formats/exposition_text.h"
#include "base/text.h"
#include "components/loki/process/own_page_room.h"

namespace alloy::loki::process {
namespace {

constexpr std::string_view prefix_default = "loki_process_custom_";
constexpr size_t unshared_bytes_max = 256 << 10;

int64_t seconds_of(Clock& clock) {
  return clock.wall().time_since_epoch() / std::chrono::seconds(1);
}

// Shows a name as the text format does, which escapes characters that it doesn't allow.
std::string shown_name(std::string_view name) {
  return exposition::escape_name(name, exposition::NameOf::metric);
}

// A name that a line has twice makes scrapers refuse the whole page. So a label that the page adds
// itself gets a prefix, as in Prometheus.
MetricLabels shown_labels(const LineLabels& labels, MetricType type,
                          std::span<const MetricLabel> added) {
  MetricLabels shown;
  shown.reserve(labels.get().size());
  for (const Label& label : labels.get()) {
    if (!is_label_name(label.name) || label.name.starts_with("__")) continue;
    std::string name = shown_name(label.name);
    bool is_taken = std::ranges::count(added, name, &MetricLabel::first) > 0 ||
                    (name == "le" && type == MetricType::histogram);
    for (; is_taken; is_taken = labels.find(name) != nullptr) name.insert(0, "exported_");
    shown.emplace_back(std::move(name), label.value);
  }
  // Escaping makes one name of `a.b` and `a_b`.
  std::ranges::sort(shown);
  shown.erase(std::ranges::unique(shown, {}, &MetricLabel::first).begin(), shown.end());
  return shown;
}

size_t text_bytes(std::span<const MetricLabel> labels) {
  size_t bytes = 0;
  for (const auto& [name, value] : labels) bytes += name.size() + value.size() + sizeof R"(="",)";
  return bytes;
}

// The entry in the table and the allocations take about as much as the series itself.
size_t kept_bytes(const CustomMetrics::Series& series) {
  return 2 * sizeof series + series.labels.capacity() * sizeof(MetricLabel) +
         text_bytes(series.labels) + series.counts.size() * sizeof(uint64_t);
}

// One sample line of a series on the metrics page.
struct ShownValue {
  std::string_view suffix;
  std::string_view bound;
  double value = 0;
};

// Lines whose labels differ only in what isn't shown, and stages that count under one name, make
// one series: their sum. A scraper would keep one of the values otherwise.
void add_values(const CustomMetrics::Metric& metric, const CustomMetrics::Series& series,
                std::vector<ShownValue>& sums) {
  const bool is_first = sums.empty();
  const auto add = [&](ShownValue next) {
    const auto is_same = [&](const ShownValue& sum) {
      return sum.suffix == next.suffix && sum.bound == next.bound;
    };
    const auto sum = is_first ? sums.end() : std::ranges::find_if(sums, is_same);
    if (sum == sums.end()) return sums.push_back(next);
    sum->value += next.value;
  };
  if (metric.type != MetricType::histogram) return add({"", "", series.value});
  double count = 0;
  for (size_t i = 0; i < series.counts.size(); ++i) {
    count += static_cast<double>(series.counts[i]);
    add({"_bucket", metric.bound_texts[i], count});
  }
  add({"_sum", "", series.value});
  add({"_count", "", count});
}

// Shows the metrics that have one name. The last one decides about the help and the type.
void show_family(std::span<const CustomMetrics::Metric* const> metrics,
                 std::span<const MetricLabel> constant, MetricSink& out) {
  std::vector<std::pair<const CustomMetrics::Series*, size_t>> all;
  for (size_t i = 0; i < metrics.size(); ++i)
    for (const auto& [hash, series] : metrics[i]->series) all.emplace_back(&series, i);
  std::ranges::sort(all, {},
                    [](const auto& each) { return std::tie(each.first->labels, each.second); });
  std::vector<ShownValue> sums;
  for (size_t i = 0; i < all.size(); ++i) {
    const auto [series, metric] = all[i];
    add_values(*metrics[metric], *series, sums);
    if (i + 1 < all.size() && all[i + 1].first->labels == series->labels) continue;
    for (const ShownValue& sum : sums) {
      out.add({.name = metrics.back()->name,
               .help = metrics.back()->help,
               .type = metrics.back()->type,
               .suffix = sum.suffix,
               .constant = constant,
               .own = series->labels,
               .bound = sum.bound,
               .value = sum.value});
    }
    sums.clear();
  }
}

}  // namespace

struct CustomMetrics::State {
  State(const Services& services, const std::string& global_id)
      : room(services.find<MemoryBudget>()),
        own_page(services.find<OwnPageRoom>()),
        added{{"component_id", global_id}, {"component_path", "/"}} {}

  // Returns null if the metrics page has no room for a new series.
  Series* find_or_add(Metric& metric, const LineLabels& labels, int64_t now) REQUIRES(mutex) {
    const uint64_t key = labels.hash();
    if (const auto found = metric.series.find(key); found != metric.series.end())
      return &found->second;
    Series series{.labels = shown_labels(labels, metric.type, added)};
    const bool is_histogram = metric.type == MetricType::histogram;
    series.counts.resize(is_histogram ? metric.bounds.size() + 1 : 0);
    const size_t lines = is_histogram ? series.counts.size() + 2 : 1;
    series.share = PageRoom::share_of(metric.name, series.labels, lines);
    // A scrape keeps the page's lines, and reserves as much memory again.
    const size_t line_bytes = metric.name.size() + text_bytes(series.labels) + text_bytes(added);
    series.own_page_bytes = kept_bytes(series) + 2 * lines * line_bytes;
    if (!take_room(series)) {
      if (now == swept_at) return nullptr;
      forget_idle(now);
      if (!take_room(series)) return nullptr;
    }
    return &metric.series.emplace(key, std::move(series)).first->second;
  }

  // A component with few series keeps working when another has used up the shared size limit.
  bool take_room(Series& series) REQUIRES(mutex) {
    if (!room.take(series.share)) return false;
    if (shown_bytes + series.share.bytes <= unshared_bytes_max) series.own_page_bytes = 0;
    if (own_page != nullptr && series.own_page_bytes > 0 &&
        !own_page->take(series.own_page_bytes)) {
      room.give_back(series.share);
      return false;
    }
    shown_bytes += series.share.bytes;
    return true;
  }

  void give_room_back(const Series& series) REQUIRES(mutex) {
    room.give_back(series.share);
    shown_bytes -= series.share.bytes;
    if (own_page != nullptr) own_page->give_back(series.own_page_bytes);
  }

  void forget_idle(int64_t now) REQUIRES(mutex) {
    swept_at = now;
    for (Metric& metric : metrics) {
      for (auto entry = metric.series.begin(); entry != metric.series.end();) {
        const bool is_idle = now - entry->second.changed_at >= metric.idle_seconds_max;
        if (is_idle) give_room_back(entry->second);
        entry = is_idle ? metric.series.erase(entry) : std::next(entry);
      }
    }
  }

  Mutex mutex;
  std::list<Metric> metrics GUARDED_BY(mutex);
  PageRoom room GUARDED_BY(mutex);
  OwnPageRoom* const own_page;  // Null if the OwnPageRoom service is missing.
  const MetricLabels added;  // The runtime adds labels of these names and this size to each line.
  size_t shown_bytes GUARDED_BY(mutex) = 0;
  int64_t swept_at GUARDED_BY(mutex) = 0;
  int64_t warned_at GUARDED_BY(mutex) = 0;
};

CustomMetrics::CustomMetrics(MetricRegistry& registry, Clock& clock, Logger logger,
                             const Services& services, const std::string& global_id)
    : registry_(registry),
      logger_(std::move(logger)),
      state_(std::make_shared<State>(services, global_id)) {
  registry.writer([state = state_, &clock, &registry](MetricSink& out) {
    const MutexLock lock(state->mutex);
    std::map<std::string_view, std::vector<const Metric*>> families;
    for (const Metric& metric : state->metrics)
      if (!metric.series.empty()) families[metric.name].push_back(&metric);
    for (const auto& [name, metrics] : families)
      show_family(metrics, registry.constant_labels(), out);
    state->forget_idle(seconds_of(clock));
  });
}

std::shared_ptr<CustomMetrics::Metric> CustomMetrics::add(Metric metric) {
  for (const double bound : metric.bounds) metric.bound_texts.push_back(format_double(bound));
  metric.bound_texts.emplace_back("+Inf");
  const MutexLock lock(state_->mutex);
  const auto place = state_->metrics.insert(state_->metrics.end(), std::move(metric));
  return {&*place, [state = state_, place](Metric*) {
            const MutexLock removing(state->mutex);
            for (const auto& [hash, series] : place->series) state->give_room_back(series);
            state->metrics.erase(place);
          }};
}

void CustomMetrics::change(Metric& metric, const LineLabels& labels, Change change, double value,
                           int64_t now_seconds) {
  MutexLock lock(state_->mutex);
  if (Series* series = state_->find_or_add(metric, labels, now_seconds)) {
    series->changed_at = now_seconds;
    series->value = change == Change::set ? value : series->value + value;
    if (change != Change::observe) return;
    // NaN belongs to the last bucket, which has no bound.
    const auto& bounds = metric.bounds;
    const auto bound = std::isnan(value) ? bounds.end() : std::ranges::lower_bound(bounds, value);
    ++series->counts[bound - bounds.begin()];
    return;
  }
  const bool is_news = std::exchange(state_->warned_at, now_seconds) / 60 != now_seconds / 60;
  lock.unlock();
  if (is_news) {
    logger_.warn("stage.metrics has no room for new series: there are too many, or labels are long",
                 {{"metric", metric.name}});
  }
  registry_
      .counter("alloy_loki_process_unrecorded_values_total",
               "Values that stage.metrics left out because it had no room for their series.",
               flow::lost(flow::metrics, "too_many_series"))
      .add();
}

namespace {

enum class Action : unsigned char { increase, decrease, count, add, subtract, set, observe };

struct MetricPlan {
  std::string name;
  std::shared_ptr<CustomMetrics::Metric> metric;
  NameId source;
  std::string wanted;  // The value to match; empty matches any value.
  Action action = Action::increase;
  bool matches_all = false;
  bool counts_bytes = false;
};

class MetricsStage final : public Stage {
 public:
  MetricsStage(std::vector<MetricPlan> plans, CustomMetrics& metrics)
      : Stage("metrics"), plans_(std::move(plans)), metrics_(metrics) {}

 private:
  void process(Line& line, Run& run) override {
    if (run.is_copy) return pass(line, run);
    unusable_.reset();
    for (const MetricPlan& plan : plans_) record(plan, line, run);
    if (unusable_) note_unmatched(line, unusable_->as_text(run.scratch));
    pass(line, run);
  }

  void record(const MetricPlan& plan, const Line& line, Run& run) {
    using enum CustomMetrics::Change;
    const auto change = [&](CustomMetrics::Change how, double number) {
      metrics_.change(*plan.metric, line.labels, how, number, run.wall_ns() / 1'000'000'000);
    };
    ExtractedValue value = line.extracted[plan.source];
    if (plan.matches_all) {
      value = plan.counts_bytes ? ExtractedValue::integer(static_cast<int64_t>(line.text.size()))
                                : ExtractedValue::null();
    } else if (value.is_absent()) {
      return;
    }
    if (value.is_text() || !plan.wanted.empty()) {
      const auto text = run.read(value);
      if (!plan.wanted.empty() && text != plan.wanted) return;
    }
    if (plan.action == Action::increase) return change(add, 1);
    if (plan.action == Action::decrease) return change(add, -1);
    const auto number = value.as_number();
    if (!number || (plan.action == Action::count && *number < 0)) unusable_ = value;
    if (!number) return;
    switch (plan.action) {
      case Action::count:
        if (*number >= 0) change(add, *number);
        return;
      case Action::add:
        return change(add, *number);
      case Action::subtract:
        return change(add, -*number);
      case Action::set:
        return change(set, *number);
      default:
        return change(observe, *number);
    }
  }

  const std::vector<MetricPlan> plans_;
  CustomMetrics& metrics_;
  std::optional<ExtractedValue> unusable_;  // A value of the line that no metric can use.
};

Action action_of(std::string_view action) {
  if (action == "dec") return Action::decrease;
  if (action == "add") return Action::add;
  if (action == "sub") return Action::subtract;
  if (action == "set") return Action::set;
  return Action::increase;
}

MetricPlan plan_of(const CommonMetricArguments& common, MetricType type,
                   std::vector<double> buckets, StageContext& context) {
  const std::string prefix = common.prefix.empty() ? std::string(prefix_default) : common.prefix;
  auto metric = context.custom_metrics.add(
      {.name = shown_name(prefix + common.name),
       .help = common.description,
       .type = type,
       .bounds = std::move(buckets),
       .idle_seconds_max = common.max_idle_duration / std::chrono::seconds(1)});
  return {.name = common.name,
          .metric = std::move(metric),
          .source = context.names.add(common.source),
          .wanted = common.value};
}

}  // namespace

Result<> CommonMetricArguments::check() {
  if (source.empty()) source = name;
  if (max_idle_duration >= std::chrono::seconds(1)) return {};
  return fail("max_idle_duration must be greater or equal than 1s");
}

Result<> CounterArguments::validate() {
  TRY(common.check());
  if (action != "inc" && action != "add") {
    return fail("the 'action' counter field must be either 'inc' or 'add'");
  }
  if (match_all && !common.value.empty()) {
    return fail("a 'counter' metric supports either 'match_all' or a 'value', but not both");
  }
  if (count_entry_bytes && (!match_all || action != "add")) {
    return fail(
        "the 'count_entry_bytes' counter field must be specified along with match_all set to true "
        "or action set to 'add'");
  }
  return {};
}

Result<> GaugeArguments::validate() {
  TRY(common.check());
  constexpr std::string_view actions[] = {"set", "inc", "dec", "add", "sub"};
  if (std::ranges::find(actions, action) != std::end(actions)) return {};
  return fail(
      "the 'action' gauge field must be one of the following values: [set, inc, dec, add, sub]");
}

Result<> HistogramArguments::validate() {
  TRY(common.check());
  return {};
}

Result<StagePointer> make_stage(const MetricsArguments& arguments, StageContext& context) {
  std::vector<MetricPlan> plans;
  // If several metrics have the same name, whatever their prefix, the last one is kept.
  const auto add = [&](MetricPlan plan) {
    std::erase_if(plans, [&](const MetricPlan& known) { return known.name == plan.name; });
    plans.push_back(std::move(plan));
  };
  for (const MetricArguments& metric : arguments.metrics) {
    if (metric.counter) {
      add(plan_of(metric.counter->common, MetricType::counter, {}, context));
      plans.back().action = metric.counter->action == "add" ? Action::count : Action::increase;
      plans.back().matches_all = metric.counter->match_all;
      plans.back().counts_bytes = metric.counter->count_entry_bytes;
    } else if (metric.gauge) {
      add(plan_of(metric.gauge->common, MetricType::gauge, {}, context));
      plans.back().action = action_of(metric.gauge->action);
    } else if (metric.histogram) {
      std::vector<double> buckets = metric.histogram->buckets;
      if (!buckets.empty() && std::isinf(buckets.back())) buckets.pop_back();
      for (size_t i = 1; i < buckets.size(); ++i) {
        if (buckets[i] <= buckets[i - 1]) {
          return fail("histogram buckets must be in increasing order");
        }
      }
      add(plan_of(metric.histogram->common, MetricType::histogram,
                  buckets.empty() ? default_buckets() : buckets, context));
      plans.back().action = Action::observe;
    }
  }
  return std::make_unique<MetricsStage>(std::move(plans), context.custom_metrics);
}

}  // namespace alloy::loki::process

#include "components/otelcol/receiver/vcenter/recorder.h"

#include <algorithm>

#include "base/contains.h"
#include "components/otelcol/shared/receiving/merged_numbers.h"

namespace alloy::otelcol::receiver_vcenter {

void Recorder::begin_resource() {
  resource_attributes_.clear();
  scope_ = nullptr;
  known_.clear();
  merged_.clear();
  is_admitted_ = true;
}

void Recorder::attribute(ResourceAttribute which, std::string_view value) {
  const ResourceSwitch& given = arguments_.resource_attributes.of(which);
  if (!given.enabled) return;
  if (!given.admits(value)) is_admitted_ = false;
  resource_attributes_.emplace_back(known_attributes[which.index].name,
                                    metrics_.scratch().keep(value));
}

void Recorder::add(Metric metric, const otlp::NumberValue& value, Attributes attributes,
                   uint64_t time) {
  const MetricSwitch& given = arguments_.metrics.of(metric);
  if (!given.enabled || !is_admitted_) return;
  const MetricInfo& info = known_metrics[metric.index];
  if (scope_ == nullptr) {
    auto& resource = metrics_.add_resource();
    for (const auto& [name, text] : resource_attributes_) {
      put(metrics_.scratch(), resource.resource.edit().attributes, name,
          otlp::AnyValue::text(text));
    }
    scope_ = &metrics_.add_scope(resource);
    scope_->scope.edit().name = "otelcol/vcenterreceiver";
  }
  auto known = std::ranges::find(known_, metric, &std::pair<Metric, otlp::Metric*>::first);
  if (known == known_.end()) {
    otlp::Metric& made = metrics_.add(*scope_);
    made.name = info.name;
    made.unit = info.unit;
    made.description = info.description;
    if (info.kind == Kind::sum) made.sum.edit().temporality = otlp::Temporality::cumulative;
    known = known_.insert(known_.end(), {metric, &made});
  }
  if (time == 0) time = now_;
  const auto is_kept = [&](std::string_view name) {
    return !given.attributes || contains(*given.attributes, name);
  };
  std::string key;
  for (const auto& [name, attribute] : attributes)
    if (given.attributes && is_kept(name)) otlp::encode_key_value({name, attribute}, key);
  Point single;
  Point& point = given.attributes ? merged_[{metric.index, time, std::move(key)}] : single;
  if (++point.count == 1) {
    otlp::Metric& into = *known->second;
    point.made = &metrics_.append(info.kind == Kind::sum ? into.sum.edit().points
                                                         : into.gauge.edit().points);
    point.made->time_unix_nano = time;
    for (const auto& [name, attribute] : attributes)
      if (is_kept(name)) put(metrics_.scratch(), point.made->attributes, name, attribute);
  }
  const MergeStrategy usual = info.kind == Kind::sum ? MergeStrategy::sum : MergeStrategy::avg;
  point.made->value =
      merge_number(given.aggregation_strategy.value_or(usual), value, point.count, point.total);
}

}  // namespace alloy::otelcol::receiver_vcenter

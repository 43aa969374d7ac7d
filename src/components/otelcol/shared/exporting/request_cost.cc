// Tells the page "Cost" which spans, points and log records a request has. It reads the bytes in
// place, since their sizes are what counts. The numbers of the fields are those of OTLP.
#include <forward_list>

#include "components/otelcol/shared/exporting/piecewise_sender.h"
#include "components/otelcol/shared/exporting/queue_record.h"
#include "components/otelcol/shared/exporting/request_transport.h"
#include "services/cost/tally.h"
#include "services/cost/tenant.h"
#include "signals/otlp/any_value.h"

namespace alloy::otelcol {
namespace {

using cost::bytes_at;

// Makes labels of attributes, and owns the texts that the request doesn't have in that form.
class AttributeLabels {
 public:
  explicit AttributeLabels(cost::Tally& tally) : level_(tally) {}

  void add(std::string_view prefix, std::string_view pair) {
    auto [name, value] = cost::label_in(pair);
    if (!prefix.empty()) name = texts_.emplace_front(prefix).append(name);
    Scratch scratch(256);
    const otlp::AnyValue any = otlp::decode_any_value(value, scratch);
    value = any.is(otlp::AnyKind::text) ? any.as_text() : texts_.emplace_front(any.to_text());
    level_.add({name, value});
  }

 private:
  std::forward_list<std::string> texts_;
  cost::Tally::Level level_;
};

void itemize_metric(const cost::Part& metric, cost::Tally& tally) {
  constexpr uint32_t name_field = 1;
  constexpr uint32_t points_field = 1;
  constexpr uint32_t time_field = 3;
  // Each type of metric has a field of its own, and so have the attributes of its points.
  constexpr std::pair<uint32_t, uint32_t> types[] = {{5, 7}, {7, 7}, {9, 9}, {10, 1}, {11, 7}};
  cost::Tally::Level level(tally);
  level.add({metric_name_label, bytes_at(metric.message, name_field)});
  for (const auto& [type_field, attributes_field] : types) {
    const cost::Part data{bytes_at(metric.message, type_field), metric.bytes};
    data.divide(points_field, [&](const cost::Part& point) {
      AttributeLabels labels(tally);
      for (ProtobufReader in(point.message); in.next();)
        if (in.field() == attributes_field) labels.add("", in.bytes());
      const uint64_t time_ms = cost::number_at(point.message, time_field) / 1'000'000;
      tally.count({.bytes = point.bytes, .time_ms = static_cast<int64_t>(time_ms)});
    });
  }
}

void count_attributes(std::string_view message, uint32_t field, std::string_view prefix,
                      cost::Tally& tally) {
  std::string key(prefix);
  for (ProtobufReader in(message); in.next();) {
    if (in.field() != field) continue;
    key.resize(prefix.size());
    tally.count_attribute(key.append(cost::label_in(in.bytes()).name), in.whole_field().size());
  }
}

void itemize_record(otlp::Signal signal, const cost::Part& record, cost::Tally& tally) {
  const bool is_span = signal == otlp::Signal::traces;
  constexpr uint32_t severity_field = 3;
  const uint32_t name_field = is_span ? 5 : 12;
  const uint32_t attributes_field = is_span ? 9 : 6;
  cost::Tally::Level level(tally);
  level.add({metric_name_label, bytes_at(record.message, name_field)});
  if (!is_span) level.add({cost::severity_label, bytes_at(record.message, severity_field)});
  tally.count({.bytes = record.bytes});
  count_attributes(record.message, attributes_field, "", tally);
  for (ProtobufReader in(record.message); is_span && in.next();) {
    if (in.field() == 11) count_attributes(in.bytes(), 3, cost::event_prefix, tally);
    if (in.field() == 13) count_attributes(in.bytes(), 4, cost::link_prefix, tally);
  }
}

// In resources and scopes alike, field 1 is the description and field 2 lists the members.
void itemize_resource(otlp::Signal signal, const cost::Part& resource, cost::Tally& tally) {
  const bool is_metrics = signal == otlp::Signal::metrics;
  const std::string_view attributes = bytes_at(resource.message, 1);
  AttributeLabels labels(tally);
  for (ProtobufReader in(attributes); in.next();)
    if (in.field() == 1 && (is_metrics || cost::label_in(in.bytes()).name == "service.name"))
      labels.add(cost::resource_prefix, in.bytes());
  if (!is_metrics) count_attributes(attributes, 1, cost::resource_prefix, tally);
  resource.divide(2, [&](const cost::Part& scope) {
    cost::Tally::Level level(tally);
    level.add({cost::scope_label, bytes_at(bytes_at(scope.message, 1), 1)});
    scope.divide(2, [&](const cost::Part& item) {
      is_metrics ? itemize_metric(item, tally) : itemize_record(signal, item, tally);
    });
  });
}

}  // namespace

void RequestTransport::itemize(const queue::Record& record, cost::Tally& tally) const {
  if (!options_.is_exporter) return;
  const QueueRecord content = decode_queue_record(record);
  // The record only has those headers of its sender that the exporter passes on.
  const auto client = otlp::decode_client(content.client);
  const auto* const passed_on = client ? client->find(cost::tenant_header) : nullptr;
  std::string_view tenant;
  const auto* own = dynamic_cast<const cost::ConfiguredTenant*>(options_.sender.get());
  if (const auto* piecewise = dynamic_cast<const PiecewiseSender*>(options_.sender.get()))
    own = dynamic_cast<const cost::ConfiguredTenant*>(&piecewise->writer());
  if (own != nullptr) tenant = own->tenant;
  if (passed_on != nullptr && !passed_on->empty()) tenant = passed_on->front();
  constexpr std::array signals = {cost::Signal::traces, cost::Signal::metrics, cost::Signal::logs};
  tally.begin(signals[static_cast<size_t>(options_.signal)], cost::otlp_family, tenant);
  cost::Part{content.encoded}.divide(
      1, [&](const cost::Part& resource) { itemize_resource(options_.signal, resource, tally); });
}

}  // namespace alloy::otelcol

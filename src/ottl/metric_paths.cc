// The paths of metrics.
#include "base/ascii.h"
#include "ottl/message_fields.h"

namespace alloy::ottl {
namespace {

using otlp::Lazy;
using otlp::Metric;
using otlp::MetricData;
using otlp::Temporality;

// Gauges and summaries have no temporality.
template <class Data>
constexpr bool has_temporality(const Metric& metric, const Data& data) {
  return static_cast<const void*>(&data) != &metric.gauge &&
         static_cast<const void*>(&data) != &metric.summary;
}

constexpr Field type_field = {
    .name = "type",
    .get =
        [](Context& c) {
          return Value::integer(static_cast<int64_t>(otlp::type_of(c.metric().read())));
        },
    // Setting the type does nothing, as in Grafana Alloy. convert_gauge_to_sum and the like change
    // it.
    .set = [](Context&, const Value&) -> Result<> { return {}; }};

constexpr Field temporality_field = {
    .name = "aggregation_temporality",
    .get =
        [](Context& c) {
          Value found;
          const Metric& metric = c.metric().read();
          otlp::visit_data(metric, [&](const auto& data) {
            if (!has_temporality(metric, data)) return;
            found = Value::integer(static_cast<int64_t>(data.read().temporality));
          });
          return found;
        },
    .set = [](Context& c, const Value& value) -> Result<> {
      TRY(const int64_t number, expect_integer(value));
      const Metric& metric = c.metric().read();
      otlp::visit_data(metric, [&](const auto& data) {
        if (has_temporality(metric, data)) {
          data.edit().temporality = static_cast<Temporality>(number);
        }
      });
      return {};
    }};

constexpr Field monotonic_field = {
    .name = "is_monotonic",
    .get =
        [](Context& c) {
          const auto& sum = c.metric().read().sum;
          return sum.exists() ? Value::boolean(sum.read().is_monotonic) : Value();
        },
    .set = [](Context& c, const Value& value) -> Result<> {
      TRY(const bool is_monotonic, expect_boolean(value));
      const auto& sum = c.metric().read().sum;
      if (sum.exists()) sum.edit().is_monotonic = is_monotonic;
      return {};
    }};

constexpr Field data_points_field = {
    .name = "data_points",
    .get =
        [](Context& c) {
          Value found;
          otlp::visit_data(c.metric().read(), [&](const auto& data) {
            found = Value::part(PartKind::data_points, &data, data.read().points.size());
          });
          return found;
        },
    // No statement can name the data points of another metric.
    .set = [](Context& c, const Value& value) -> Result<> {
      const void* own = nullptr;
      otlp::visit_data(c.metric().read(), [&](const auto& data) { own = &data; });
      if (own == nullptr || (value.is(ValueKind::part) && value.part_object() == own)) return {};
      return fail("data points can only be set to themselves");
    }};

// Returns the metadata of the client that sent the telemetry.
AnyValue texts_of(const std::vector<std::string>& texts, Scratch& scratch) {
  AnyValue list = AnyValue::array(scratch);
  for (const std::string& text : texts) {
    list.as_array().push_back(scratch, AnyValue::text(scratch.keep(std::string_view(text))));
  }
  return list;
}

Value client_metadata(Context& context) {
  AnyValue map = AnyValue::map(context.scratch);
  if (context.client != nullptr) {
    for (const auto& [name, values] : context.client->metadata) {
      map.as_map().set(context.scratch, context.scratch.keep(std::string_view(name)),
                       texts_of(values, context.scratch));
    }
  }
  return map;
}

Value client_metadata_of(Context& context, std::string_view name) {
  if (context.client == nullptr) return {};
  const auto* values = context.client->find(ascii::lower(name));
  return values ? Value(texts_of(*values, context.scratch)) : Value();
}

// Tells whether the client sent the telemetry over gRPC.
bool is_grpc(const Context& context) {
  const auto* type = context.client ? context.client->find("content-type") : nullptr;
  return type != nullptr && !type->empty() && type->front().starts_with("application/grpc");
}
Value grpc_metadata(Context& context) {
  return is_grpc(context) ? client_metadata(context) : Value(AnyValue::map(context.scratch));
}
Value grpc_metadata_of(Context& context, std::string_view name) {
  return is_grpc(context) ? client_metadata_of(context, name) : Value();
}

// The address without its port.
Value client_address(Context& context) {
  if (context.client == nullptr) return Value::text("");
  std::string_view address = context.client->peer_address;
  const size_t colon = address.rfind(':');
  const bool is_one_of_six = std::ranges::count(address, ':') > 1 && !address.starts_with('[');
  if (colon != std::string_view::npos && !is_one_of_six) address = address.substr(0, colon);
  if (address.starts_with('[') && address.ends_with(']')) {
    address = address.substr(1, address.size() - 2);
  }
  return Value::text(context.scratch.keep(address));
}

Value client_attributes(Context& context) {
  AnyValue map = AnyValue::map(context.scratch);
  if (context.client != nullptr) {
    for (const auto& [name, value] : context.client->authenticated) {
      map.as_map().set(context.scratch, context.scratch.keep(std::string_view(name)),
                       AnyValue::text(context.scratch.keep(std::string_view(value))));
    }
  }
  return map;
}

Value client_attribute_of(Context& context, std::string_view name) {
  if (context.client != nullptr) {
    for (const auto& [known, value] : context.client->authenticated) {
      if (known == name) return Value::text(context.scratch.keep(std::string_view(value)));
    }
  }
  return {};
}

}  // namespace

std::span<const Field> metric_fields() {
  static constexpr Field fields[] = {text_field<&Metric::name>("name"),
                                     text_field<&Metric::description>("description"),
                                     text_field<&Metric::unit>("unit"),
                                     type_field,
                                     temporality_field,
                                     monotonic_field,
                                     data_points_field,
                                     map_field<&Metric::metadata>("metadata"),
                                     cache_field};
  return fields;
}

std::span<const Field> collector_fields() {
  static constexpr Field fields[] = {
      {.name = "client.metadata", .get = client_metadata, .get_key = client_metadata_of},
      {.name = "client.addr", .get = client_address},
      {.name = "client.auth.attributes", .get = client_attributes, .get_key = client_attribute_of},
      {.name = "grpc.metadata", .get = grpc_metadata, .get_key = grpc_metadata_of}};
  return fields;
}

}  // namespace alloy::ottl

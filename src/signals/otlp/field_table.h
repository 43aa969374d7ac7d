// The messages of OTLP and their fields, for code that walks them without decoding them.
#pragma once

#include <array>
#include <cstdint>

#include "signals/otlp/batch.h"

namespace alloy::otlp::field_table {

enum Shape : uint8_t {
  unknown_field,  // Any content is allowed, since the sender may be newer than this program.
  varint,
  fixed64,
  fixed32,
  text,
  binary,
  packed_fixed64,
  packed_varint,
  any_value,  // From here on, all field types are messages.
  key_value,
  array_value,
  map_value,
  resource,
  scope,
  traces_data,
  resource_spans,
  scope_spans,
  span,
  span_event,
  span_link,
  status,
  logs_data,
  resource_logs,
  scope_logs,
  log_record,
  metrics_data,
  resource_metrics,
  scope_metrics,
  metric,
  numbers,
  histogram,
  exponential_histogram,
  summary,
  number_point,
  histogram_point,
  exponential_point,
  exponential_buckets,
  summary_point,
  quantile,
  exemplar,
  shape_count,
};

// The shape of each field of each message, by the numbers of opentelemetry-proto.
using Fields = std::array<Shape, 17>;
inline constexpr auto fields_of = [] {
  std::array<Fields, shape_count> all = {};
  all[any_value] = {unknown_field, text, varint, varint, fixed64, array_value, map_value, binary};
  all[key_value] = {unknown_field, text, any_value};
  all[array_value] = {unknown_field, any_value};
  all[map_value] = {unknown_field, key_value};
  all[resource] = {unknown_field, key_value, varint};
  all[scope] = {unknown_field, text, text, key_value, varint};
  all[traces_data] = {unknown_field, resource_spans};
  all[resource_spans] = {unknown_field, resource, scope_spans, text};
  all[scope_spans] = {unknown_field, scope, span, text};
  all[span] = {unknown_field, binary,    binary,  text,      binary, text,
               varint,        fixed64,   fixed64, key_value, varint, span_event,
               varint,        span_link, varint,  status,    fixed32};
  all[span_event] = {unknown_field, fixed64, text, key_value, varint};
  all[span_link] = {unknown_field, binary, binary, text, key_value, varint, fixed32};
  all[status] = {unknown_field, unknown_field, text, varint};
  all[logs_data] = {unknown_field, resource_logs};
  all[resource_logs] = {unknown_field, resource, scope_logs, text};
  all[scope_logs] = {unknown_field, scope, log_record, text};
  all[log_record] = {unknown_field, fixed64, varint, text,   unknown_field, any_value, key_value,
                     varint,        fixed32, binary, binary, fixed64,       text};
  all[metrics_data] = {unknown_field, resource_metrics};
  all[resource_metrics] = {unknown_field, resource, scope_metrics, text};
  all[scope_metrics] = {unknown_field, scope, metric, text};
  all[metric] = {unknown_field, text,    text,          text,      unknown_field,         numbers,
                 unknown_field, numbers, unknown_field, histogram, exponential_histogram, summary,
                 key_value};
  all[numbers] = {unknown_field, number_point, varint, varint};
  all[histogram] = {unknown_field, histogram_point, varint};
  all[exponential_histogram] = {unknown_field, exponential_point, varint};
  all[summary] = {unknown_field, summary_point};
  all[number_point] = {unknown_field, unknown_field, fixed64,   fixed64, fixed64,
                       exemplar,      fixed64,       key_value, varint};
  all[histogram_point] = {unknown_field, unknown_field,  fixed64,        fixed64,  fixed64,
                          fixed64,       packed_fixed64, packed_fixed64, exemplar, key_value,
                          varint,        fixed64,        fixed64};
  all[exponential_point] = {unknown_field,
                            key_value,
                            fixed64,
                            fixed64,
                            fixed64,
                            fixed64,
                            varint,
                            fixed64,
                            exponential_buckets,
                            exponential_buckets,
                            varint,
                            exemplar,
                            fixed64,
                            fixed64,
                            fixed64};
  all[exponential_buckets] = {unknown_field, varint, packed_varint};
  all[summary_point] = {unknown_field, unknown_field, fixed64,   fixed64, fixed64,
                        fixed64,       quantile,      key_value, varint};
  all[quantile] = {unknown_field, fixed64, fixed64};
  all[exemplar] = {unknown_field, unknown_field, fixed64, fixed64,
                   binary,        binary,        fixed64, key_value};
  return all;
}();

constexpr Shape shape_of(Signal signal) {
  return signal == Signal::traces ? traces_data : signal == Signal::logs ? logs_data : metrics_data;
}

constexpr bool is_item(Shape shape) {
  return shape == span || shape == log_record || shape == number_point ||
         shape == histogram_point || shape == exponential_point || shape == summary_point;
}

constexpr bool is_or_has_items(Shape shape) {
  return shape >= traces_data
             ? shape != status && shape != exemplar && shape != quantile &&
                   shape != exponential_buckets && shape != span_event && shape != span_link
             : is_item(shape);
}

constexpr Shape shape_of(Shape message, uint32_t field) {
  return field < fields_of[message].size() ? fields_of[message][field] : unknown_field;
}

}  // namespace alloy::otlp::field_table

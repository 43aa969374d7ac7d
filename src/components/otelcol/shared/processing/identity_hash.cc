#include "components/otelcol/shared/processing/identity_hash.h"

#include <algorithm>
#include <bit>
#include <initializer_list>
#include <vector>
#include <xxhash.h>

#include <fmt/format.h>

#include "signals/otlp/points.h"

namespace alloy::otelcol {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;
using otlp::Attributes;
using otlp::KeyValue;

void append_number(std::string& out, const auto& number) {
  static_assert(std::endian::native == std::endian::little);
  out.append(reinterpret_cast<const char*>(&number), sizeof number);
}

void append_pairs(std::string& out, const Attributes& attributes);

// Each value begins with a byte for its type. Lists and maps also end with a marker byte.
void append_value(std::string& out, const AnyValue& value) {
  switch (value.kind()) {
    case AnyKind::none:
      out += '\xf5';
      break;
    case AnyKind::text:
      out += '\xf7';
      out += value.as_text();
      break;
    case AnyKind::boolean:
      out += value.as_boolean() ? '\xf8' : '\xf9';
      break;
    case AnyKind::integer:
      out += '\xfa';
      append_number(out, value.as_integer());
      break;
    case AnyKind::real:
      out += '\xfb';
      append_number(out, value.as_real());
      break;
    case AnyKind::map:
      out += '\xfc';
      append_pairs(out, value.as_map());
      out += '\xfd';
      break;
    case AnyKind::array:
      out += '\xfe';
      for (const AnyValue& element : value.as_array()) append_value(out, element);
      out += '\xff';
      break;
    case AnyKind::bytes:
      out += '\xf6';
      out += value.as_bytes();
      break;
  }
}

void append_pairs(std::string& out, const Attributes& attributes) {
  std::vector<const KeyValue*> sorted;
  sorted.reserve(attributes.size());
  for (const KeyValue& pair : attributes) sorted.push_back(&pair);
  std::ranges::sort(sorted, {}, [](const KeyValue* pair) { return pair->key; });
  for (const KeyValue* pair : sorted) {
    out += '\xf4';
    out += pair->key;
    append_value(out, pair->value);
  }
}

// FNV-1a of 64 bits. `value` may be the hash of earlier texts.
uint64_t fnv_of(std::initializer_list<std::string_view> texts,
                uint64_t value = 0xcbf29ce484222325) {
  for (const std::string_view text : texts) {
    for (const char c : text) {
      value = (value ^ static_cast<unsigned char>(c)) * 0x100000001b3;
    }
  }
  return value;
}

// Encodes the metric's type, monotonicity and temporality as one byte each.
std::string kind_of(const otlp::Metric& metric) {
  const auto type = otlp::type_of(metric);
  bool is_monotonic =
      type == otlp::MetricType::histogram || type == otlp::MetricType::exponential_histogram;
  if (metric.sum.exists()) is_monotonic = metric.sum.read().is_monotonic;
  const otlp::Temporality temporality = otlp::temporality_of(metric);
  return {static_cast<char>(type), static_cast<char>(is_monotonic), static_cast<char>(temporality)};
}

}  // namespace

std::string hash_of(const Attributes& attributes) {
  if (attributes.empty()) return std::string(16, '\0');
  std::string text;
  append_pairs(text, attributes);
  std::string hash;
  append_number(hash, uint64_t{XXH64(text.data(), text.size(), 0)});
  text += '\xf3';
  append_number(hash, uint64_t{XXH64(text.data(), text.size(), 0)});
  return hash;
}

std::string resource_identity(const otlp::Resource& resource) {
  return fmt::format("resource/{:x}", fnv_of({hash_of(resource.attributes)}));
}

StreamIdentity::StreamIdentity(const otlp::Resource& resource)
    : hash_(fnv_of({hash_of(resource.attributes)})) {}

StreamIdentity StreamIdentity::in(const otlp::Scope& scope) const {
  return StreamIdentity(fnv_of({scope.name, scope.version, hash_of(scope.attributes)}, hash_));
}

StreamIdentity StreamIdentity::in(const otlp::Metric& metric) const {
  return StreamIdentity(fnv_of({metric.name, metric.unit, kind_of(metric)}, hash_));
}

std::string StreamIdentity::of_point(const Attributes& point) const {
  return fmt::format("stream/{:x}", fnv_of({hash_of(point)}, hash_));
}

}  // namespace alloy::otelcol

// The data that a statement works on: one item of telemetry with everything around it.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/clock.h"
#include "ottl/value.h"
#include "signals/otlp/batch.h"
#include "signals/otlp/messages.h"
#include "signals/otlp/points.h"

namespace alloy::ottl {

// The contexts of OTTL. Each can use the paths of those around it.
enum class Level : uint8_t {
  resource,
  scope,
  span,
  spanevent,
  metric,
  datapoint,
  exemplar,
  log,
};
inline constexpr int level_count = 8;

// Returns the name of a context, such as "resource" or "spanevent".
std::string_view name_of(Level level);
// Also accepts "instrumentation_scope". Returns nothing for unknown names.
std::optional<Level> level_named(std::string_view name);
// Tells whether the paths of `outer` can be used in `level`, including `level` itself.
bool is_within(Level level, Level outer);

// The schema_url of a message that holds resources or scopes.
class SchemaUrl {
 public:
  SchemaUrl() = default;
  template <class Items>
  explicit SchemaUrl(const otlp::Lazy<Items>& items)
      : items_(&items),
        text_([](const void* holder) -> std::string_view* {
          return &static_cast<const otlp::Lazy<Items>*>(holder)->edit().schema_url;
        }),
        read_([](const void* holder) {
          return static_cast<const otlp::Lazy<Items>*>(holder)->read().schema_url;
        }) {}

  std::string_view read() const { return items_ ? read_(items_) : std::string_view(); }
  void set(std::string_view url) const {
    if (items_) *text_(items_) = url;
  }

 private:
  const void* items_ = nullptr;
  std::string_view* (*text_)(const void*) = nullptr;
  std::string_view (*read_)(const void*) = nullptr;
};

class KeyIndex;

struct Context {
  Scratch& scratch;
  Clock& clock;
  const otlp::ClientContext* client = nullptr;

  // Each of these pointers is null if the context has no such message.
  const otlp::Lazy<otlp::Resource>* resource = nullptr;
  const otlp::Lazy<otlp::Scope>* scope = nullptr;
  const otlp::Lazy<otlp::Span>* span = nullptr;
  const otlp::Lazy<otlp::SpanEvent>* event = nullptr;
  int64_t event_index = 0;
  // The metric is held by index, because statements may append other metrics.
  const otlp::Lazy<otlp::ScopeItems<otlp::Metric>>* scope_metrics = nullptr;
  uint32_t metric_index = 0;
  otlp::AnyPoint point;
  const otlp::Lazy<otlp::Exemplar>* exemplar = nullptr;
  const otlp::Lazy<otlp::LogRecord>* log = nullptr;
  SchemaUrl resource_schema_url;
  SchemaUrl scope_schema_url;

  // OTTL's `cache`, in which statements store values for this item.
  Attributes cache;
  // The argument of a function that was passed by name to another function.
  Value argument;
  // Only set while a group of many statements runs.
  KeyIndex* keys = nullptr;
  uint64_t statements = 0;  // Counts executed statements, for WalkTime::check().

  const otlp::Lazy<otlp::Metric>& metric() const {
    return scope_metrics->read().items[metric_index];
  }
  void add_metric(const otlp::Lazy<otlp::Metric>& metric) const {
    scope_metrics->edit().items.push_back(scratch, metric);
  }
};

}  // namespace alloy::ottl

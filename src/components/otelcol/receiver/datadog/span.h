// Spans of Datadog's tracers, whatever their encoding, and what they mean in OpenTelemetry's terms.
#pragma once

#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "base/mutex.h"
#include "components/otelcol/shared/receiving/span_ids.h"
#include "components/otelcol/shared/telemetry_builder.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol::receiver_datadog {

struct Tag {
  std::string_view name;
  std::string_view value;
};

struct Measure {
  std::string_view name;
  double value = 0;
};

struct Link {
  TraceId trace;
  uint64_t span = 0;
  std::string_view state;
  uint32_t flags = 0;
  otlp::Attributes attributes;
};

struct Event {
  uint64_t time_ns = 0;
  std::string_view name;
  otlp::Attributes attributes;
};

struct DatadogSpan {
  std::string_view service;
  std::string_view name;
  std::string_view resource;
  std::string_view type;
  uint64_t trace = 0;  // The lower half of the trace id.
  uint64_t id = 0;
  uint64_t parent = 0;
  uint64_t start_ns = 0;
  uint64_t duration_ns = 0;
  int64_t error = 0;
  otlp::List<Tag> tags;
  otlp::List<Measure> measures;
  otlp::List<Link> links;
  otlp::List<Event> events;

  std::string_view tag(std::string_view tag_name) const {
    for (const Tag& each : tags)
      if (each.name == tag_name) return each.value;
    return {};
  }
};

// No real span is smaller in any encoding. A request of empty spans would expand a hundredfold.
inline constexpr uint64_t span_bytes_min = 16;

// Stands for the priority of a trace that has none.
inline constexpr int64_t priority_none = -128;

// Spans of one trace.
struct Chunk {
  std::optional<int64_t> priority;
  otlp::List<DatadogSpan> spans;
};

// The payload of one tracer.
struct TracerPayload {
  std::string_view container_id;
  std::string_view language;
  std::string_view language_version;
  std::string_view tracer_version;
  std::string_view environment;
  std::string_view host;
  std::string_view version;
  otlp::List<Tag> tags;
  otlp::List<Chunk> chunks;
};

// Remembers the upper halves of trace ids, since only a trace's first span carries it, and the
// others may come in other requests. The class is thread-safe.
class UpperHalves {
 public:
  explicit UpperHalves(size_t size_max) : size_max_(size_max) {}

  void remember(uint64_t lower, uint64_t upper);
  uint64_t find(uint64_t lower);

 private:
  using Entry = std::pair<uint64_t, uint64_t>;
  const size_t size_max_;
  Mutex mutex_;
  std::list<Entry> entries_ GUARDED_BY(mutex_);  // Most recently used entry first.
  std::unordered_map<uint64_t, std::list<Entry>::iterator> by_lower_ GUARDED_BY(mutex_);
};

class SpanWriter {
 public:
  explicit SpanWriter(UpperHalves& upper_halves, size_t request_bytes = 0)
      : upper_halves_(upper_halves), budget_(request_bytes) {}

  Scratch& scratch() { return builder_.scratch(); }
  // Headers of the request take precedence over its body. Empty ones are ignored.
  void add(const TracerPayload& payload, std::string_view header_version,
           std::string_view header_language);
  // Fails if a tracer's attributes, which each of its services repeats, exceed the budget.
  Result<otlp::Part> build() const {
    TRY(budget_.check());
    return builder_.build();
  }

 private:
  using Builder = TelemetryBuilder<otlp::Span>;
  using Scopes = std::map<std::string_view, Builder::ScopeItems*>;  // The key is the service.

  void add_chunk(const TracerPayload& payload, const Chunk& chunk,
                 const otlp::Attributes& attributes, Scopes& scopes);
  Builder::ScopeItems& scope_of(std::string_view service, const TracerPayload& payload,
                                const otlp::Attributes& attributes, Scopes& scopes);
  void write(const DatadogSpan& from, std::optional<double> priority, otlp::Span& span);
  void write_links(const DatadogSpan& from, otlp::Span& span);
  void write_events(const DatadogSpan& from, otlp::Span& span);
  void set(otlp::Attributes& attributes, std::string_view name, std::string_view value);

  UpperHalves& upper_halves_;
  Builder builder_;
  otlp::RequestBudget budget_;
};

// Parsers for the span formats, with their API versions. The results borrow the body's texts.
Result<TracerPayload> read_packed_traces(std::string_view body, Scratch& scratch);  // v0.3, v0.4
Result<TracerPayload> read_dictionary_traces(std::string_view body, Scratch& scratch);  // API v0.5
Result<TracerPayload> read_packed_payload(std::string_view body, Scratch& scratch);     // v0.7
Result<TracerPayload> read_json_traces(std::string_view body, Scratch& scratch);  // API v0.3, v0.4
Result<otlp::List<TracerPayload>> read_agent_payload(std::string_view body, Scratch& scratch);

}  // namespace alloy::otelcol::receiver_datadog

#include "components/otelcol/processor/tail_sampling/spans_by_trace.h"

#include <algorithm>
#include <span>

#include "signals/otlp/batch_cost.h"
#include "signals/otlp/byte_writer.h"
#include "signals/otlp/first_field.h"
#include "signals/otlp/request_budget.h"

namespace alloy::otelcol::tail_sampling {
namespace {

using Resource = otlp::Lazy<otlp::ResourceItems<otlp::Span>>;
using Scope = otlp::Lazy<otlp::ScopeItems<otlp::Span>>;

// A piece may be this much larger than the request.
constexpr size_t piece_growth_bytes = 4 << 20;
// Lists begin with room for so many traces.
constexpr size_t traces_usual = 8;

struct OutlinedSpan {
  TraceKey trace;
  Outline outline = {.span_count = 1, .start = 0, .has_root = true};
};

// Only these few fields of a span are looked at, the rest of it stays encoded.
OutlinedSpan outline_of(std::string_view span) {
  using otlp::SpanField;
  OutlinedSpan found;
  uint32_t code = 0;
  const char* const end = span.data() + span.size();
  for (const char* at = span.data(); at != end;) {
    const otlp::FoundField field = otlp::first_field(at, end);
    if (field.end == nullptr) break;
    at = field.end;
    if (field.number == SpanField::trace_id) {
      found.trace = TraceKey(field.bytes());
    } else if (field.number == SpanField::parent_id) {
      found.outline.has_root = field.bytes().find_first_not_of('\0') == std::string_view::npos;
    } else if (field.number == SpanField::start_time) {
      found.outline.start = field.fixed64();
    } else if (field.number == SpanField::end_time) {
      found.outline.end = field.fixed64();
    } else if (field.number == SpanField::status) {
      code = otlp::status_code_in(field.bytes(), code);
    }
  }
  found.outline.status_codes = Outline::bit_of_status(code);
  return found;
}

// Takes the spans from the front that have the same parent.
std::span<const PlacedSpan> take_with_same(auto PlacedSpan::* parent,
                                           std::span<const PlacedSpan>& spans) {
  const auto end = std::ranges::find_if(
      spans, [&](const PlacedSpan& each) { return each.*parent != spans.front().*parent; });
  const auto taken = spans.first(static_cast<size_t>(end - spans.begin()));
  spans = spans.subspan(taken.size());
  return taken;
}

// Calls `visit(bytes)` for each resource and scope that the traces of these spans get a copy of.
void for_each_copy(std::span<const PlacedSpan> spans, const auto& visit) {
  const PlacedSpan* last = nullptr;
  for (const PlacedSpan& span : spans) {
    const bool is_new_trace = last == nullptr || last->trace != span.trace;
    if (is_new_trace || last->resource != span.resource) {
      const auto& resource = span.resource->read();
      visit(resource.resource.encoded().size() + resource.schema_url.size());
    }
    if (is_new_trace || last->scope != span.scope) {
      const auto& scope = span.scope->read();
      visit(scope.scope.encoded().size() + scope.schema_url.size());
    }
    last = &span;
  }
}

void add_scope(std::span<const PlacedSpan> spans, otlp::ByteWriter& out) {
  const auto& scope = spans.front().scope->read();
  if (scope.scope.exists()) out.bytes_field(1, scope.scope.encoded());
  for (const PlacedSpan& span : spans) out.bytes_field(2, span.encoded);
  if (!scope.schema_url.empty()) out.bytes_field(3, scope.schema_url);
}

// The spans of a trace in the resources and scopes that they came in.
void append(std::span<const PlacedSpan> spans, std::string& encoded) {
  constexpr size_t head_bytes_usual = 4;  // The tag and the length of a field.
  size_t size = 0;
  for (const PlacedSpan& span : spans) size += head_bytes_usual + span.encoded.size();
  for_each_copy(spans, [&](size_t bytes) { size += 4 * head_bytes_usual + bytes; });
  encoded.reserve(size);
  otlp::ByteWriter out(encoded);
  while (!spans.empty()) {
    auto of_resource = take_with_same(&PlacedSpan::resource, spans);
    const auto& resource = of_resource.front().resource->read();
    out.message_field(1, size, [&] {
      if (resource.resource.exists()) out.bytes_field(1, resource.resource.encoded());
      while (!of_resource.empty()) {
        const auto of_scope = take_with_same(&PlacedSpan::scope, of_resource);
        out.message_field(2, size, [&] { add_scope(of_scope, out); });
      }
      if (!resource.schema_url.empty()) out.bytes_field(3, resource.schema_url);
    });
  }
}

}  // namespace

Result<> TraceSplitter::check() const {
  otlp::RequestBudget budget(batch_bytes_);
  for_each_copy(sorted_,
                [&](size_t bytes) { budget.add_repeated(bytes / otlp::copied_bytes_per_byte); });
  return budget.check();
}

TraceSplitter::TraceSplitter(const otlp::Batch& batch, Scratch& scratch)
    : batch_bytes_(batch.encoded.size()) {
  const otlp::Lazy<otlp::Telemetry<otlp::Span>> telemetry(batch.encoded, scratch);
  boost::unordered_flat_map<TraceKey, uint32_t, TraceKeyHash> indices;
  std::vector<PlacedSpan> spans;
  spans.reserve(batch.items);
  traces_.reserve(traces_usual);
  uint32_t trace = 0;
  for (const Resource& resource : telemetry.read().resources) {
    for (const Scope& scope : resource.read().scopes) {
      for (const auto& span : scope.read().items) {
        const OutlinedSpan outlined = outline_of(span.encoded());
        // The spans of a trace often come one after another.
        if (traces_.empty() || traces_[trace].first != outlined.trace) {
          const auto [found, is_new] =
              indices.try_emplace(outlined.trace, static_cast<uint32_t>(traces_.size()));
          if (is_new) traces_.emplace_back(outlined.trace, Outline());
          trace = found->second;
        }
        traces_[trace].second.add(outlined.outline);
        spans.push_back({trace, &resource, &scope, span.encoded()});
      }
    }
  }
  if (std::ranges::is_sorted(spans, {}, &PlacedSpan::trace)) {
    sorted_ = std::move(spans);
    return;
  }
  // Each trace gets a contiguous range with one slot per span.
  sorted_.resize(spans.size());
  std::vector<size_t> places;
  size_t place = 0;
  for (const auto& [key, outline] : traces_) {
    places.push_back(place);
    place += static_cast<size_t>(outline.span_count);
  }
  for (const PlacedSpan& span : spans) sorted_[places[span.trace]++] = span;
}

SpansByTrace TraceSplitter::next_piece() {
  SpansByTrace piece;
  piece.reserve(std::min(traces_usual, traces_.size() - next_trace_));
  size_t bytes = 0;
  while (next_trace_ < traces_.size() && bytes < batch_bytes_ + piece_growth_bytes) {
    const auto& [key, outline] = traces_[next_trace_++];
    Spans& spans = piece.emplace_back(key, Spans()).second;
    spans.outline = outline;
    const auto count = static_cast<size_t>(outline.span_count);
    append(std::span(sorted_).subspan(next_span_, count), spans.encoded);
    next_span_ += count;
    bytes += spans.encoded.size();
  }
  return piece;
}

}  // namespace alloy::otelcol::tail_sampling

#include "components/otelcol/exporter/datadog/trace_payloads.h"

#include <algorithm>
#include <optional>
#include <unordered_map>

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/protobuf.h"
#include "components/otelcol/exporter/datadog/span.h"
#include "components/otelcol/exporter/datadog/statistics.h"
#include "components/otelcol/exporter/datadog/tags.h"
#include "text/patterns/compile_pattern.h"

namespace alloy::otelcol::exporter_datadog {
namespace {

// Datadog takes 3.2 MB before compression. The rest is for what frames the spans.
constexpr size_t payload_bytes_max = 3'190'000;
constexpr size_t chunk_bytes_max = 3'000'000;

using Trace = std::vector<DatadogSpan>;

std::string attribute_of(const otlp::Attributes& resource,
                         std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names) {
    if (std::string text = attribute_text(resource, name); !text.empty()) return text;
  }
  return {};
}

ProtobufWriter tag_entry(std::string_view name, std::string_view value) {
  ProtobufWriter entry;
  entry.text(1, name);
  entry.text(2, value);
  return entry;
}

// Marks the spans that enter a service: those without a parent in the batch, or with a parent in
// another service.
void mark_entries(Trace& trace) {
  std::unordered_map<uint64_t, const DatadogSpan*> by_id;
  for (const DatadogSpan& span : trace) by_id[span.span_id] = &span;
  for (DatadogSpan& span : trace) {
    const auto parent = by_id.find(span.parent_id);
    span.is_top_level = parent == by_id.end() || parent->second->service != span.service;
  }
}

const DatadogSpan& root_of(const Trace& trace) {
  std::unordered_map<uint64_t, const DatadogSpan*> by_id;
  for (const DatadogSpan& span : trace) by_id[span.span_id] = &span;
  const auto root = std::ranges::find_if(
      trace, [&](const DatadogSpan& span) { return !by_id.contains(span.parent_id); });
  return root == trace.end() ? trace.back() : *root;
}

class TraceWriter {
 public:
  TraceWriter(const TraceArguments& arguments, const TraceContext& context, OutputBudget& budget)
      : arguments_(arguments),
        context_(context),
        budget_(budget),
        statistics_(arguments, context.host, context.program_version) {
    for (const std::string& expression : arguments.ignore_resources) {
      if (auto pattern = compile_pattern(expression)) ignored_.push_back(*std::move(pattern));
    }
  }

  void add(const otlp::ResourceItems<otlp::Span>& resource_spans);
  Payloads take();

 private:
  bool is_ignored(const Trace& trace) const {
    const std::string& resource = root_of(trace).resource;
    return std::ranges::any_of(
        ignored_, [&](const auto& expression) { return RE2::PartialMatch(resource, *expression); });
  }
  struct Chunk {
    std::string message;
    size_t spans = 0;
  };
  // Returns several chunks if a trace is too large for one request, and none if it is sampled out.
  static std::vector<Chunk> write_chunks(Trace& trace);

  const TraceArguments& arguments_;
  const TraceContext& context_;
  OutputBudget& budget_;
  std::vector<std::shared_ptr<const RE2>> ignored_;
  Scratch names_;
  Statistics statistics_;
  std::vector<Payload> payloads_;
};

std::vector<TraceWriter::Chunk> TraceWriter::write_chunks(Trace& trace) {
  std::optional<double> chosen;
  for (const DatadogSpan& span : trace) {
    const auto priority = span.metrics.find("_sampling_priority_v1");
    if (priority != span.metrics.end()) chosen = priority->second;
  }
  const int priority = static_cast<int>(chosen.value_or(1));
  const bool has_error = std::ranges::any_of(trace, &DatadogSpan::is_error);
  if (priority < 0 || (priority == 0 && !has_error)) return {};
  // Datadog's tag for who decided to keep the trace: the user (-4), or the OTLP sampler (-9).
  if (priority > 0) trace.front().meta["_dd.p.dm"] = chosen ? "-4" : "-9";
  ProtobufWriter frame;
  frame.number(1, static_cast<uint64_t>(priority));
  frame.message(4, tag_entry("_dd.otlp_sr", "1.00"));
  std::vector<Chunk> chunks;
  for (const DatadogSpan& span : trace) {
    const std::string message = span.message();
    if (chunks.empty() || chunks.back().message.size() + message.size() > chunk_bytes_max) {
      chunks.push_back({.message = frame.bytes()});
    }
    protobuf::append_bytes_field(chunks.back().message, 3, message);
    ++chunks.back().spans;
  }
  return chunks;
}

void TraceWriter::add(const otlp::ResourceItems<otlp::Span>& resource_spans) {
  names_.reset();
  const SpanResource shared(resource_spans.resource.read().attributes, names_);
  const otlp::Attributes& resource = shared.attributes;
  std::map<uint64_t, Trace> traces;
  for (const auto& scope_spans : resource_spans.scopes) {
    for (const auto& span : scope_spans.read().items) {
      DatadogSpan made =
          datadog_span(span.read(), shared, scope_spans.read().scope.read(), arguments_);
      if (!budget_.take(made.bytes())) return;
      traces[made.trace_id].push_back(std::move(made));
    }
  }
  const std::string host = host_of(resource);
  const Statistics::Sender sender{
      .host = host.empty() ? context_.host : host,
      .environment = normalized_tag(
          attribute_of(resource, {"deployment.environment.name", "deployment.environment"})),
      .version = attribute_of(resource, {"service.version"}),
      .container = attribute_of(resource, {"container.id", "k8s.pod.uid"})};
  ProtobufWriter frame;
  frame.text(1, sender.container);
  frame.text(2, attribute_text(resource, "telemetry.sdk.language"));
  frame.text(4, "otlp-" + attribute_text(resource, "telemetry.sdk.version"));
  std::string container_tags;
  for (const auto& [name, value] : container_tags_of(resource)) {
    container_tags += fmt::format("{}{}:{}", container_tags.empty() ? "" : ",", name, value);
  }
  if (!container_tags.empty()) {
    frame.message(7, tag_entry("_dd.tags.container", container_tags));
  }
  frame.text(8, sender.environment);
  frame.text(9, sender.host);
  frame.text(10, sender.version);

  ProtobufWriter tracer = frame;
  size_t items = 0;
  const auto close = [&] {
    if (items == 0) return;
    const std::string& bytes = tracer.bytes();
    if (payloads_.empty() || payloads_.back().body.size() + bytes.size() > payload_bytes_max) {
      payloads_.push_back({"/api/v0.2/traces", "application/x-protobuf", "", 0});
    }
    protobuf::append_bytes_field(payloads_.back().body, 5, bytes);
    payloads_.back().items += std::exchange(items, 0);
    tracer = frame;
  };
  for (auto& [id, trace] : traces) {
    if (!arguments_.compute_top_level_by_span_kind) mark_entries(trace);
    if (is_ignored(trace)) continue;
    for (const DatadogSpan& span : trace) statistics_.add(sender, span);
    for (const Chunk& chunk : write_chunks(trace)) {
      if (tracer.bytes().size() + chunk.message.size() > payload_bytes_max) close();
      tracer.text(6, chunk.message);
      items += chunk.spans;
    }
  }
  close();
}

Payloads TraceWriter::take() {
  Payloads made;
  for (Payload& payload : payloads_) {
    ProtobufWriter frame;
    frame.text(1, context_.host);
    frame.text(2, "none");
    frame.text(7, context_.program_version);
    payload.body += frame.bytes();
    protobuf::append_double_field(payload.body, 8, 10);  // The default value of agents.
    protobuf::append_double_field(payload.body, 9, 10);
    made.payloads.push_back(std::move(payload));
  }
  std::ranges::move(statistics_.take(), std::back_inserter(made.payloads));
  return made;
}

}  // namespace

Payloads trace_payloads(std::string_view encoded, const TraceArguments& arguments,
                        const TraceContext& context, OutputBudget& budget) {
  TraceWriter writer(arguments, context, budget);
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Span>> spans(encoded, scratch);
  for (const auto& resource : spans.read().resources) {
    writer.add(resource.read());
    if (budget.is_exceeded()) return {};
  }
  return writer.take();
}

}  // namespace alloy::otelcol::exporter_datadog

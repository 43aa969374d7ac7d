// otelcol.connector.spanlogs logs spans, root spans, processes and events as logfmt lines.

#include <fmt/format.h>

#include "base/current.h"
#include "base/formats/float_text.h"
#include "base/protobuf.h"
#include "components/otelcol/shared/batches/replaced_batch.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/offer.h"
#include "components/otelcol/shared/processing/processor.h"
#include "text/hex.h"
#include "text/logfmt.h"

namespace alloy::otelcol::spanlogs {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;
using otlp::Lazy;
using otlp::LogRecord;

struct KeyArguments {
  std::string logs_instance_tag = "traces";
  std::string service_key = "svc";
  std::string span_name_key = "span";
  std::string status_key = "status";
  std::string duration_key = "dur";
  std::string trace_id_key = "tid";

  static constexpr auto schema() {
    using T = KeyArguments;
    return fields(optional<&T::logs_instance_tag>("logs_instance_tag",
                                                  "Attribute that says what the line describes."),
                  optional<&T::service_key>("service_key", "Key for the service name."),
                  optional<&T::span_name_key>("span_name_key", "Key for the span name."),
                  optional<&T::status_key>("status_key", "Key for the status."),
                  optional<&T::duration_key>("duration_key", "Key for the duration."),
                  optional<&T::trace_id_key>("trace_id_key", "Key for the trace id."));
  }
  bool operator==(const KeyArguments&) const = default;
};

struct Arguments {
  bool spans = false;
  bool roots = false;
  bool processes = false;
  bool events = false;
  std::vector<std::string> span_attributes;
  std::vector<std::string> process_attributes;
  std::vector<std::string> event_attributes;
  KeyArguments overrides;
  std::vector<std::string> labels;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::spans>("spans", "Whether to write a line for each span."),
        optional<&T::roots>("roots", "Whether to write a line for each root span."),
        optional<&T::processes>("processes",
                                "Whether to write a line for each process in a trace."),
        optional<&T::events>("events", "Whether to write a line for each span event."),
        optional<&T::span_attributes>("span_attributes", "Span attributes to include."),
        optional<&T::process_attributes>("process_attributes", "Resource attributes to include."),
        optional<&T::event_attributes>("event_attributes", "Span event attributes to include."),
        block<&T::overrides>("overrides", "Keys for the values that are always included."),
        optional<&T::labels>("labels", "Keys of the line that also become attributes."),
        required_block<&T::output>("output", "Components that receive the log records."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics.").ours());
  }
};

// The keys and values of a line, in order. A later value replaces an earlier one with the same key.
class Line {
 public:
  explicit Line(Scratch& scratch) : scratch_(&scratch) {}
  Line copy() const {
    Line copied(*scratch_);
    for (const otlp::KeyValue& pair : pairs_) copied.pairs_.push_back(*scratch_, pair);
    return copied;
  }
  void add(std::string_view key, std::string_view value) {
    pairs_.set(*scratch_, key, AnyValue::text(scratch_->keep(value)));
  }
  void add(const std::vector<std::string>& keys, const otlp::Attributes& attributes) {
    for (const std::string& key : keys) {
      if (const AnyValue* value = attributes.find(key)) pairs_.set(*scratch_, key, *value);
    }
  }
  std::string text() const {
    std::string line;
    for (const otlp::KeyValue& pair : pairs_) {
      if (pair.value.is(AnyKind::none)) {
        append_logfmt_pair(pair.key, "", line);
        line += "null";
      } else {
        append_logfmt_pair(pair.key, text_of(pair.value), line);
      }
    }
    return line;
  }
  const AnyValue* find(std::string_view key) const { return pairs_.find(key); }

 private:
  static std::string text_of(const AnyValue& value) {
    if (value.is(AnyKind::bytes)) return std::string(value.as_text());
    if (value.is(AnyKind::real)) return format_float(value.as_real());
    const bool is_plain =
        value.is(AnyKind::text) || value.is(AnyKind::integer) || value.is(AnyKind::boolean);
    return is_plain ? value.to_text() : "unsupported value type";
  }

  Scratch* scratch_;
  otlp::Attributes pairs_;
};

class SpanLogs final : public Processor<Arguments> {
 public:
  using Processor::Processor;

  bool accepts(otlp::Signal signal) const override { return signal == otlp::Signal::traces; }
  Result<> configure(const Arguments& arguments) override {
    arguments_.set(std::make_shared<const Arguments>(arguments));
    return {};
  }

 private:
  // The lines of one batch, as log records of one scope.
  class Records {
   public:
    Records(const Arguments& arguments, otlp::RequestBudget& budget)
        : arguments_(arguments), budget_(budget) {}

    void add(std::string_view of, const Line& line) {
      if (budget_.is_exceeded()) return;
      scratch_.reset();
      const std::string text = line.text();
      const auto record = Lazy<LogRecord>::create(scratch_);
      record.edit().body = AnyValue::text(text);
      otlp::Attributes& attributes = record.edit().attributes;
      attributes.set(scratch_, arguments_.overrides.logs_instance_tag, AnyValue::text(of));
      for (const std::string& label : arguments_.labels) {
        if (const AnyValue* value = line.find(label)) attributes.set(scratch_, label, *value);
      }
      record_.clear();
      record.append_to(record_);
      if (!budget_.add_written(otlp::RequestBudget::part_bytes + record_.size())) return;
      if (scope_.size() > Offer::bytes_without_turn()) Offer::wait_for_turn();
      protobuf::append_bytes_field(scope_, 2, record_);
      ++size_;
    }
    size_t size() const { return size_; }
    // Wraps the encoded scope in a resource, and the resource in a request.
    std::string take_encoded() {
      for (const uint32_t field : {2U, 1U}) {
        std::string head;
        protobuf::append_tag(head, field, WireType::bytes);
        protobuf::append_varint(head, scope_.size());
        scope_.insert(0, head);
      }
      return std::move(scope_);
    }

   private:
    const Arguments& arguments_;
    otlp::RequestBudget& budget_;
    Scratch scratch_{size_t{4} << 10};
    std::string record_;
    std::string scope_;  // The encoded scope.
    size_t size_ = 0;
  };

  static void add_process(const Arguments& arguments, const ottl::Context& context, Line& line) {
    const otlp::Attributes& resource = context.resource->read().attributes;
    const AnyValue* service = resource.find("service.name");
    const bool is_named = service != nullptr && service->is(AnyKind::text);
    line.add(arguments.overrides.service_key, is_named ? service->as_text() : "");
    line.add(arguments.process_attributes, resource);
    line.add(arguments.overrides.trace_id_key, to_hex(context.span->read().trace_id));
  }

  static Line span_line(const Arguments& arguments, const ottl::Context& context,
                        Scratch& scratch) {
    const otlp::Span& span = context.span->read();
    constexpr std::string_view codes[] = {"Unset", "Ok", "Error"};
    Line line(scratch);
    line.add(arguments.overrides.span_name_key, span.name);
    line.add(arguments.overrides.duration_key,
             fmt::format("{}ns", static_cast<int64_t>(span.end_time_unix_nano -
                                                      span.start_time_unix_nano)));
    if (const uint32_t code = span.status.read().code; code > 0 && code < std::size(codes)) {
      line.add(arguments.overrides.status_key, codes[code]);
    }
    line.add(arguments.span_attributes, span.attributes);
    add_process(arguments, context, line);
    return line;
  }

  Result<> take(const otlp::Batch& batch) override {
    const std::shared_ptr<const Arguments> arguments = arguments_.get();
    EditedBatch edited(batch, options().clock);
    prefer_halves(edited.budget());
    Records records(*arguments, edited.budget());
    Scratch of_span;
    const void* last_scope = nullptr;
    std::string_view last_trace;
    TRY(edited.visit(ottl::Level::span, [&](ottl::Context& context) -> Result<ottl::Verdict> {
      const otlp::Span& span = context.span->read();
      of_span.reset();
      const bool is_new = last_scope != context.scope || last_trace != span.trace_id;
      last_scope = context.scope;
      last_trace = span.trace_id;
      if (arguments->processes && is_new) {
        Line line(of_span);
        add_process(*arguments, context, line);
        records.add("process", line);
      }
      const bool is_root = span.parent_span_id.find_first_not_of('\0') == std::string_view::npos;
      const Line line = span_line(*arguments, context, of_span);
      if (arguments->spans) records.add("span", line);
      if (arguments->roots && is_root) records.add("root", line);
      if (arguments->events) {
        for (const auto& event : span.events) {
          if (edited.budget().is_exceeded()) break;
          Line of_event = line.copy();
          of_event.add(arguments->event_attributes, event.read().attributes);
          records.add("event", of_event);
        }
      }
      return ottl::Verdict::keep;
    }));
    if (records.size() == 0) return {};
    const std::string encoded = records.take_encoded();
    otlp::Batch logs = batch;
    logs.signal = otlp::Signal::logs;
    logs.encoded = encoded;
    logs.items = records.size();
    return pass(logs);
  }

  Current<Arguments> arguments_;
};

}  // namespace
}  // namespace alloy::otelcol::spanlogs

namespace alloy {

extern constexpr ComponentType otelcol_connector_spanlogs = {
    .name = "otelcol.connector.spanlogs",
    .doc = "Writes log lines about spans.",
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::spanlogs::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::spanlogs::SpanLogs>>,
};

}  // namespace alloy

// Operators that write records out instead of passing them on.
#include <unistd.h>

#include <re2/re2.h>

#include "base/system/open_output.h"
#include "base/system/stream_output.h"
#include "base/time/time_text.h"
#include "components/otelcol/shared/operators/operator_failures.h"
#include "components/otelcol/shared/operators/operator_types.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "signals/otlp/any_value_json.h"
#include "text/template/text_template.h"
#include "text/template/value.h"

namespace alloy::otelcol::operators {
namespace {

// The JSON members have the same names and order as in the OpenTelemetry Collector.
std::string json_line_of(const Entry& entry) {
  std::string line;
  const auto add = [&](std::string_view name, const AnyValue& value) {
    line.append(line.empty() ? "{\"" : ",\"").append(name).append("\":");
    otlp::append_json(value, line);
  };
  const auto add_time = [&](std::string_view name, uint64_t unix_ns) {
    add(name, AnyValue::text(format_rfc3339(WallTime(Duration(static_cast<int64_t>(unix_ns))))));
  };
  Attributes attributes = entry.attributes;
  Attributes resource = entry.resource;
  const auto flags = static_cast<char>(entry.flags);
  add_time("observed_timestamp", entry.observed_ns);
  add_time("timestamp", entry.time_ns);
  add("body", entry.body);
  if (!attributes.empty()) add("attributes", AnyValue::of(attributes));
  if (!resource.empty()) add("resource", AnyValue::of(resource));
  if (!entry.severity_text.empty()) add("severity_text", AnyValue::text(entry.severity_text));
  if (!entry.span_id.empty()) add("span_id", AnyValue::bytes(entry.span_id));
  if (!entry.trace_id.empty()) add("trace_id", AnyValue::bytes(entry.trace_id));
  if (flags != 0) add("trace_flags", AnyValue::bytes({&flags, 1}));
  add("severity", AnyValue::integer(entry.severity));
  add("scope_name", AnyValue::text(entry.scope_name));
  return line + "}\n";
}

using TemplateValue = go_template::Value;

TemplateValue for_template(const AnyValue& value) {
  if (value.is(AnyKind::none)) return TemplateValue::nil();
  if (value.is(AnyKind::boolean)) return TemplateValue::boolean(value.as_boolean());
  if (value.is(AnyKind::integer)) return TemplateValue::integer(value.as_integer());
  if (value.is(AnyKind::real)) return TemplateValue::floating(value.as_real());
  if (value.is(AnyKind::array)) {
    go_template::List list;
    for (const AnyValue& each : value.as_array()) list.push_back(for_template(each));
    return TemplateValue::list(std::move(list));
  }
  if (!value.is(AnyKind::map)) return TemplateValue::text(value.to_text());
  go_template::Map map;
  for (const auto& [key, each] : value.as_map()) map.emplace(key, for_template(each));
  return TemplateValue::map(std::move(map));
}

TemplateValue for_template(Entry& entry) {
  const auto time = [](uint64_t unix_ns) {
    constexpr int64_t year_one = -62'135'596'800;  // Go's zero time, which means "unknown".
    constexpr uint64_t second = 1'000'000'000;
    return TemplateValue::time({unix_ns == 0 ? year_one : static_cast<int64_t>(unix_ns / second),
                                static_cast<int32_t>(unix_ns % second)});
  };
  return TemplateValue::map(
      {{"ObservedTimestamp", time(entry.observed_ns)},
       {"Timestamp", time(entry.time_ns)},
       {"Body", for_template(entry.body)},
       {"Attributes", for_template(AnyValue::of(entry.attributes))},
       {"Resource", for_template(AnyValue::of(entry.resource))},
       {"SeverityText", TemplateValue::text(std::string(entry.severity_text))},
       {"ScopeName", TemplateValue::text(std::string(entry.scope_name))}});
}

class OutputOperator : public Operator {
 public:
  void process(Entry& entry, Batch& batch) final {
    const Result<> written = write(entry);
    if (written) return;
    ++batch.dropped;
    if (around_.failures != nullptr)
      around_.failures->note(id(), written.error().message(), entry.body.to_text());
    around_.logger.error("Failed to process entry",
                         {{"operator_id", id()}, {"error", written.error()}});
  }
  std::vector<std::string> outputs() const final { return {}; }

 protected:
  OutputOperator(Settings& settings, std::string_view type, const OperatorContext& around)
      : Operator(settings, type), around_(around) {}

  virtual Result<> write(Entry& entry) = 0;
  const OperatorContext& around() const { return around_; }

 private:
  const OperatorContext around_;
};

class StandardOutput final : public OutputOperator {
 public:
  StandardOutput(Settings& settings, const OperatorContext& around)
      : OutputOperator(settings, "stdout", around) {}

 private:
  Result<> write(Entry& entry) override {
    TRY(const auto output, StreamOutput::open("stdout"));
    const std::string line = json_line_of(entry);
    // Values from config references are masked, as in the program's log, which may share stdout.
    return output->write(around().stored != nullptr ? around().stored->masked(line) : line);
  }
};

class FileOutput final : public OutputOperator {
 public:
  FileOutput(Settings& settings, const OperatorContext& around)
      : OutputOperator(settings, "file_output", around), path_(settings.text("path")) {
    if (path_.empty()) settings.refuse("path is missing");
    if (auto format = TextTemplate::parse(settings.text("format"))) {
      format_ = *std::move(format);
    } else {
      settings.refuse(format.error().message());
    }
    // Our template engine would print "<no value>" for these fields of the Collector's entries.
    static const RE2 missing(R"((?:^|[^\w)])\.(Severity|TraceID|SpanID|TraceFlags)\b)");
    if (std::string field; RE2::PartialMatch(format_.text(), missing, &field))
      settings.refuse("format can't use the field " + field);
  }
  ~FileOutput() override {
    if (descriptor_ >= 0) ::close(descriptor_);
  }

 private:
  Result<> write(Entry& entry) override {
    std::string text = format_.text().empty() ? json_line_of(entry) : "";
    if (text.empty()) TRY(format_.execute(for_template(entry), text));
    const MutexLock lock(mutex_);
    // The first record opens the file, because checks and plans create operators too.
    if (!output_) {
      descriptor_ = open_log_output(path_, 0600);
      if (descriptor_ < 0) return std::unexpected(Error::from_errno("open " + path_));
      output_.emplace(descriptor_);
    }
    return output_->write(text);
  }

  const std::string path_;
  TextTemplate format_;
  Mutex mutex_;
  int descriptor_ GUARDED_BY(mutex_) = -1;
  std::optional<StreamOutput> output_ GUARDED_BY(mutex_);
};

constexpr OperatorType types_of_outputs[] = {
    {"stdout", make_of_type<StandardOutput>},
    {"file_output", make_of_type<FileOutput>},
};

}  // namespace

std::span<const OperatorType> output_types() { return types_of_outputs; }

}  // namespace alloy::otelcol::operators

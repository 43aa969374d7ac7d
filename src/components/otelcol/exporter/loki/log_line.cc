#include "components/otelcol/exporter/loki/log_line.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/text.h"
#include "signals/otlp/any_value_json.h"
#include "text/hex.h"
#include "text/json/json_value.h"
#include "text/logfmt.h"
#include "wire/float_text.h"

namespace alloy::otelcol::exporter_loki {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;
using otlp::Attributes;
using otlp::KeyValue;

// Writes values as Go's encoding/json does: names are sorted, and < > & are escaped.
constexpr otlp::JsonSpelling line_spelling = {
    .append_text = [](std::string_view text, std::string& out) { append_json_text(text, out); }};

// Writes a JSON object, leaving out absent members.
class JsonLine {
 public:
  explicit JsonLine(std::string& out) : out_(out) { out_ += '{'; }
  void end() { out_ += '}'; }
  void name(std::string_view name) {
    if (out_.back() != '{') out_ += ',';
    out_ += fmt::format("\"{}\":", name);
  }
  void text(std::string_view member, std::string_view value) {
    if (value.empty()) return;
    name(member);
    append_json_text(value, out_);
  }
  void map(std::string_view member, const Attributes& value) {
    if (value.empty()) return;
    name(member);
    otlp::append_json_map(value, out_, line_spelling);
  }

 private:
  std::string& out_;
};

void append_json_line(const LineParts& parts, std::string& out) {
  const otlp::LogRecord& record = parts.record;
  JsonLine line(out);
  if (!record.body.is(AnyKind::none)) {
    line.name("body");
    otlp::append_json(record.body, out, line_spelling);
  }
  line.text("traceid", hex_text(record.trace_id));
  line.text("spanid", hex_text(record.span_id));
  line.text("severity", record.severity_text);
  if (record.flags != 0) {
    line.name("flags");
    out += std::to_string(record.flags);
  }
  line.map("attributes", parts.attributes);
  line.map("resources", parts.resource);
  if (!parts.scope.name.empty()) {
    line.name("instrumentation_scope");
    JsonLine scope(out);
    scope.text("name", parts.scope.name);
    scope.text("version", parts.scope.version);
    scope.map("attributes", parts.scope.attributes);
    scope.end();
  }
  line.end();
}

// Writes logfmt pairs. Nested values become one pair per leaf, with its path as the key.
class LogfmtLine {
 public:
  explicit LogfmtLine(OutputBudget& budget) : budget_(budget) {}

  bool is_whole() const { return is_whole_; }
  void add(std::string key, std::string value) {
    pairs_.push_back({std::move(key), std::move(value), LogfmtNull::quoted});
  }
  // Copies a pair from a body that is already logfmt. Such pairs are never replaced.
  void copy(std::string_view key, std::string_view value) {
    pairs_.push_back({std::string(key), std::string(value), LogfmtNull::plain});
  }
  void replace_or_add(std::string_view key, std::string value) {
    const auto known = std::ranges::find_if(pairs_, [key](const Pair& pair) {
      return pair.key == key && pair.null == LogfmtNull::quoted;
    });
    if (known == pairs_.end()) return add(std::string(key), std::move(value));
    known->value = std::move(value);
  }
  void value(const std::string& key, const AnyValue& value) {
    is_whole_ = is_whole_ && (key.size() <= usual_key_bytes_max || budget_.take(key.size()));
    if (!is_whole_) return;
    switch (value.kind()) {
      case AnyKind::none:
        return;
      case AnyKind::map:
        return map(key, value.as_map());
      case AnyKind::array: {
        int index = 0;
        for (const AnyValue& element : value.as_array()) {
          if (!is_whole_) return;
          this->value(fmt::format("{}_{}", key, index++), element);
        }
        return;
      }
      case AnyKind::bytes:
        return add(key, std::string(value.as_bytes()));
      case AnyKind::real:
        return add(key, wire::format_float(value.as_real()));
      default:
        return add(key, value.to_text());
    }
  }
  void map(const std::string& prefix, const Attributes& map) {
    for (const KeyValue& pair : map) {
      if (!is_whole_) return;
      value(prefix.empty() ? std::string(pair.key) : fmt::format("{}_{}", prefix, pair.key),
            pair.value);
    }
  }
  void append_to(std::string& out) const {
    for (const Pair& pair : pairs_) append_logfmt_pair(pair.key, pair.value, out, pair.null);
  }

 private:
  struct Pair {
    std::string key;
    std::string value;
    LogfmtNull null;
  };
  // Shorter keys aren't charged to the budget, so one bad record doesn't fail its whole batch.
  static constexpr size_t usual_key_bytes_max = 128;

  OutputBudget& budget_;
  std::vector<Pair> pairs_;
  bool is_whole_ = true;
};

// A text that is logfmt itself keeps its pairs.
void add_body(const AnyValue& body, LogfmtLine& line) {
  if (body.is(AnyKind::map)) return line.map("", body.as_map());
  if (body.is(AnyKind::array)) return line.value("body", body);
  if (!body.is(AnyKind::text)) return line.value("msg", body);
  Scratch scratch(1024);
  std::vector<LogfmtReader::Pair> pairs;
  LogfmtReader reader(body.as_text(), scratch);
  bool is_readable = true;
  for (LogfmtReader::Pair pair; reader.next(pair);) {
    pairs.push_back(pair);
    // A key of only DEL characters would be written as an empty key.
    is_readable &= pair.key.find_first_not_of('\x7f') != std::string_view::npos;
  }
  if (reader.failed() || !is_readable) return line.add("msg", std::string(body.as_text()));
  for (const auto& pair : pairs) line.copy(pair.key, pair.value);
}

bool append_logfmt_line(const LineParts& parts, std::string& out, OutputBudget& budget) {
  const otlp::LogRecord& record = parts.record;
  LogfmtLine line(budget);
  add_body(record.body, line);
  const auto add = [&line](std::string_view key, std::string value) {
    if (!value.empty()) line.replace_or_add(key, std::move(value));
  };
  add("traceID", hex_text(record.trace_id));
  add("spanID", hex_text(record.span_id));
  add("severity", std::string(record.severity_text));
  if (record.flags != 0) add("flags", std::to_string(record.flags));
  line.map("attribute", parts.attributes);
  line.map("resource", parts.resource);
  if (!parts.scope.name.empty()) {
    line.add("instrumentation_scope_name", std::string(parts.scope.name));
    if (!parts.scope.version.empty()) {
      line.add("instrumentation_scope_version", std::string(parts.scope.version));
    }
    line.map("instrumentation_scope_attribute", parts.scope.attributes);
  }
  if (line.is_whole()) line.append_to(out);
  return line.is_whole();
}

}  // namespace

std::string hex_text(std::string_view bytes) {
  return bytes.find_first_not_of('\0') == std::string_view::npos ? "" : to_hex(bytes);
}

bool append_line(const LineParts& parts, LineFormat format, std::string& out,
                 OutputBudget& budget) {
  if (format == LineFormat::logfmt) return append_logfmt_line(parts, out, budget);
  if (format == LineFormat::json) {
    append_json_line(parts, out);
  } else {
    parts.record.body.append_text(out);
  }
  return true;
}

}  // namespace alloy::otelcol::exporter_loki

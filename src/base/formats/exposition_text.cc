#include "base/formats/exposition_text.h"

#include <array>

#include "base/ascii.h"
#include "base/text.h"

namespace alloy::exposition {
namespace {

// Escapes line ends, backslashes and `quote`.
void append_escaped_text(std::string& out, std::string_view text, char quote) {
  if (!text.contains('\\') && !text.contains('\n') && !text.contains(quote)) {
    out += text;
    return;
  }
  for (const char c : text) {
    if (c == '\\' || c == '\n' || c == quote) out += '\\';
    out += c == '\n' ? 'n' : c;
  }
}

}  // namespace

std::string escape_name(std::string_view name, NameOf what) {
  std::string escaped;
  while (!name.empty()) {
    const char32_t point = next_code_point(name);
    const char c = point > 127 ? '_' : static_cast<char>(point);
    const bool is_allowed = ascii::is_letter(c) || (ascii::is_digit(c) && !escaped.empty()) ||
                            (c == ':' && what == NameOf::metric);
    escaped += is_allowed ? c : '_';
  }
  return escaped;
}

std::string written_name(std::string_view name, NameOf what, OddNames odd_names) {
  if (odd_names == OddNames::kept) return std::string(name);
  std::string escaped = escape_name(name, what);
  if (odd_names == OddNames::escaped || escaped == name) return escaped;
  return '"' + escaped_value(name) + '"';
}

std::string escaped_value(std::string_view text) {
  std::string out;
  append_escaped_text(out, text, '"');
  return out;
}

std::string_view type_name(MetricType type) {
  constexpr std::array names = {"counter", "gauge", "histogram", "summary"};
  return names.at(static_cast<size_t>(type));
}

void append_head(std::string& out, FamilyHead head, Dialect dialect, OddNames odd_names) {
  const bool is_open_metrics = dialect == Dialect::open_metrics;
  // In OpenMetrics, the samples of a counter must end in _total, and its family doesn't.
  if (is_open_metrics && head.type == "counter") {
    constexpr std::string_view total = "_total";
    if (head.name.ends_with(total) && head.name != total)
      head.name.remove_suffix(total.size());
    else
      head.type = {};
  }
  if (head.type.empty()) head.type = is_open_metrics ? "unknown" : "untyped";
  const std::string name = written_name(head.name, NameOf::metric, odd_names);
  if (head.help) {
    out.append("# HELP ").append(name).append(" ");
    append_escaped_text(out, *head.help, is_open_metrics ? '"' : '\\');
    out += '\n';
  }
  out.append("# TYPE ").append(name).append(" ").append(head.type).append("\n");
}

void append_label(std::string& out, std::string_view name, std::string_view value) {
  out += name;
  out += "=\"";
  append_escaped_text(out, value, '"');
  out += '"';
}

void add_label(std::string& labels, std::string_view name, std::string_view value) {
  if (!labels.empty()) labels += ',';
  append_label(labels, name, value);
}

void append_series(std::string& out, std::string_view name, std::string_view labels) {
  if (name.starts_with('"')) {
    out.append("{").append(name).append(labels.empty() ? "" : ",").append(labels).append("}");
    return;
  }
  out += name;
  if (!labels.empty()) out.append("{").append(labels).append("}");
}

}  // namespace alloy::exposition

#include "app/reference_mask.h"

#include <algorithm>
#include <array>
#include <optional>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/duration.h"
#include "base/formats/url_credentials.h"
#include "base/text.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "components/shared/shown_url.h"
#include "net/url.h"
#include "text/digest.h"
#include "text/go_strings.h"

namespace alloy::app {
namespace {

// All labels are masked but these, which only hold the program's own ids, numbers and words. If one
// equals a hidden value by chance, masking it would break queries and reveal the value.
constexpr std::string_view labels_of_program[] = {"code",
                                                  "component_id",
                                                  "component_path",
                                                  "controller_id",
                                                  "controller_path",
                                                  "data_type",
                                                  "decision",
                                                  "direction",
                                                  "error_type",
                                                  "health_type",
                                                  "http_request_method",
                                                  "http_response_status_code",
                                                  "le",
                                                  "method",
                                                  "node_id",
                                                  "otel_scope_name",
                                                  "otel_scope_version",
                                                  "otel_signal",
                                                  "outcome",
                                                  "partition",
                                                  "processor",
                                                  "quantile",
                                                  "reason",
                                                  "receiver",
                                                  "resolver",
                                                  "rpc_method",
                                                  "rpc_response_status_code",
                                                  "rpc_system_name",
                                                  "scraper",
                                                  "signal",
                                                  "state",
                                                  "status",
                                                  "status_code",
                                                  "transport",
                                                  "type"};
constexpr std::string_view labels_of_single_settings[] = {"host", "scrape_job", "server_address",
                                                          "tenant", "url_path"};

// One reference may stand for several label values, such as topics, so a digest keeps their series
// apart. A single setting gets no digest, which could help to guess a secret key in it.
std::string masked_label(const ReferenceMask& mask, const MetricLabel& label) {
  const auto& [name, value] = label;
  if (contains(labels_of_program, name)) return value;
  std::string shown = mask.apply_within(value);
  const bool is_backend = name == "endpoint" || name == "exporter";
  const bool is_single =
      contains(labels_of_single_settings, name) || value.contains("://") || value.contains('"');
  if (shown == value || (is_single && !is_backend)) return shown;
  return shown + "#" + sha256_hex(value).substr(0, 8);
}

std::string without_quotes(const std::string& quoted) {
  return quoted.substr(1, quoted.size() - 2);
}

std::string json_spelling(std::string_view text) {
  std::string quoted;
  append_json_string(quoted, text);
  return without_quotes(quoted);
}

// The API of Grafana Alloy escapes what means something to HTML.
std::string html_safe(std::string_view json) {
  std::string safe;
  for (const char c : json)
    safe += c == '<' || c == '>' || c == '&' ? fmt::format("\\u{:04x}", int{c}) : std::string(1, c);
  return safe;
}

// Many libraries write JSON in ASCII only.
std::string ascii_only(std::string_view json) {
  std::string out;
  while (!json.empty()) {
    const auto point = static_cast<uint32_t>(next_code_point(json));
    if (point < 0x80)
      out += static_cast<char>(point);
    else if (point < 0x10000)
      out += fmt::format("\\u{:04x}", point);
    else
      out += fmt::format("\\u{:04x}\\u{:04x}", 0xD7C0 + (point >> 10), 0xDC00 + (point & 0x3FF));
  }
  return out;
}

// A backend may repeat a header in its error, with the escapes of its own library for JSON.
void add_echoed_forms(const std::string& value, std::vector<std::string>& forms) {
  constexpr size_t header_bytes_max = 8 << 10;
  if (value.size() > header_bytes_max) return;
  const std::string json = json_spelling(value);
  for (const std::string& echo :
       {json, html_safe(json), ascii_only(json), replace_text(ascii_only(json), "/", "\\/", -1)})
    if (!contains(forms, echo)) forms.push_back(echo);
}

// In a URL, a character of the value may end the path or a parameter. The rest of the value is then
// escaped by other rules, or stays visible after a masked parameter.
void add_forms_within_url(const std::string& value, std::vector<std::string>& forms) {
  if (value.find_first_of("#?&'\"<> ") == std::string::npos) return;
  for (const std::string before : {"http://h/", "http://h/?k="}) {
    const std::string written = before + value;
    const auto url = net::parse_url(written);
    const std::string usual = url ? url->to_string() : written;
    for (const std::string& text : {written, usual, without_quotes(quote(usual))}) {
      for (const std::string& shown : {text, hide_url_secrets(text)}) {
        if (shown.starts_with(before) &&
            shown.size() >= before.size() + convert::otelcol::distinct_bytes_min)
          forms.push_back(shown.substr(before.size()));
      }
    }
  }
}

// Components put a value into a URL, or show a URL in parts or without its password.
std::vector<std::string> forms_of(const std::string& value) {
  std::vector<std::string> forms = {value, net::escape_query(value),
                                    net::escape_path_segment(value),
                                    net::Url{.path = value}.escaped_path()};
  // A value that is escaped for a path is shown without its escapes, or with the usual ones.
  if (const auto escaped = value.contains('%') ? net::parse_url("http://h/" + value) : fail("");
      escaped && escaped->path.size() > convert::otelcol::distinct_bytes_min)
    forms.insert(forms.end(), {escaped->path.substr(1),
                               net::Url{.path = escaped->path}.escaped_path().substr(1)});
  add_forms_within_url(value, forms);
  add_echoed_forms(value, forms);
  // A duration is shown in its normalised form, so that form is masked too.
  if (const auto duration = parse_duration(value);
      duration && !convert::otelcol::is_common_word(value))
    forms.push_back(format_duration(*duration));
  // The error for a bad pattern quotes the pattern from its unclosed bracket on.
  const size_t bracket = value.find('[', value.rfind(']') + 1);
  if (bracket != std::string::npos &&
      value.size() - bracket >= convert::otelcol::distinct_bytes_min)
    forms.push_back(value.substr(bracket));
  const auto url = value.contains("://") ? net::parse_url(value) : fail("");
  if (!url) return forms;
  forms.insert(forms.end(),
               {hide_url_credentials(value), hide_url_secrets(value), shown_url(value)});
  const std::string escaped_path = url->escaped_path();
  std::vector<std::string_view> parts = {url->path, escaped_path};
  if (const size_t query = value.find('?'); query != std::string::npos)
    std::ranges::copy(split(std::string_view(value).substr(query + 1), '&'),
                      std::back_inserter(parts));
  for (const std::string_view part : parts)
    if (part.size() >= convert::otelcol::distinct_bytes_min) forms.emplace_back(part);
  return forms;
}

// Returns an empty text for a common word.
std::string as_name_of_metric(std::string value) {
  if (convert::otelcol::is_common_word(value)) return {};
  std::ranges::replace_if(value, [](char c) { return !ascii::is_letter_or_digit(c); }, '_');
  return value;
}

// Returns the position of the quotation mark that ends the string at `begin`, or the text's size.
size_t end_of_string(std::string_view text, size_t begin) {
  size_t at = begin + 1;
  while (at < text.size() && text[at] != '"') at += text[at] == '\\' ? 2 : 1;
  return std::min(at, text.size());
}

bool is_part_of_token(char c) {
  return ascii::is_letter_or_digit(c) || std::string_view("_-+.").contains(c);
}

bool is_hidden_key(std::string_view key, const convert::otelcol::ReferenceIndex& references) {
  return !convert::otelcol::may_name_setting(key) && references.has(key);
}

// Appends text that is outside of string literals. A secret may consist of digits, so a setting's
// number is replaced by its quoted reference. Other numbers in JSON are the program's own.
void append_unquoted(std::string& out, std::string_view text,
                     const convert::otelcol::ReferenceIndex& references) {
  while (!text.empty()) {
    const auto begin = std::ranges::find_if(text, is_part_of_token);
    const std::string_view token(begin, std::find_if_not(begin, text.end(), is_part_of_token));
    out.append(text.begin(), begin);
    text = {token.end(), text.end()};
    const auto follows = [&](std::string_view before) { return out.ends_with(before); };
    const std::string_view number =
        token.substr(0, token.size() - (token.ends_with(".0") && !references.has(token) ? 2 : 0));
    const bool is_number = token.find_first_not_of("-+.e0123456789") == std::string_view::npos;
    const bool is_hidden =
        is_number
            ? std::ranges::any_of(std::array{"= ", "= [", ", ", "\t", R"("value":)"}, follows) &&
                  references.has(number) && !convert::otelcol::is_common_word(number)
            : is_hidden_key(token, references);
    out += is_hidden ? '"' + references.apply(number) + '"' : std::string(token);
  }
}

struct FieldOfLine {
  std::string_view key;
  size_t begin = 0;  // `begin` and `end` delimit the value, without its quotation marks.
  size_t end = 0;
};

// Parses the next field of a log line, after any end of the previous one, or returns nothing.
std::optional<FieldOfLine> next_field(std::string_view text, LogFormat format) {
  const bool is_json = format == LogFormat::json;
  const size_t key = text.find_first_not_of(is_json ? "\"{," : "\" ");
  const size_t key_end = text.find_first_of(is_json ? "\"" : "\"= \n", key);
  const std::string_view separator = is_json ? "\":" : "=";
  if (key_end == std::string_view::npos || !text.substr(key_end).starts_with(separator))
    return std::nullopt;
  const std::string_view name = text.substr(key, key_end - key);
  const size_t begin = key_end + separator.size();
  if (text.substr(begin).starts_with('"')) return {{name, begin + 1, end_of_string(text, begin)}};
  const size_t end = std::min(text.find_first_of(is_json ? ",}" : " \n", begin), text.size());
  // An unquoted JSON value isn't masked, since a number can't be replaced by text.
  return {{name, is_json ? end : begin, end}};
}

}  // namespace

void ReferenceMask::add(std::span<const convert::otelcol::Replacement> replacements) {
  const MutexLock lock(mutex_);
  for (const auto& each : replacements) {
    if (each.value.empty()) continue;
    // Both the language and JSON can read the escapes of JSON.
    const std::string reference = json_spelling(each.reference);
    // A namespace is only masked as the prefix of a metric name, since elsewhere the same word may
    // be an id.
    if (std::string word = as_name_of_metric(each.value); !word.empty())
      references_.add(R"(__name__=\")" + word + "_", R"(__name__=\")" + reference + "_");
    for (const std::string& form : forms_of(each.value)) {
      references_.add(form, each.reference);  // In labels, the value appears unescaped.
      const std::string quoted = without_quotes(quote(form));
      for (const std::string& spelling :
           {json_spelling(form), html_safe(json_spelling(form)), quoted, json_spelling(quoted),
            html_safe(json_spelling(quoted))})
        references_.add(spelling, reference);
    }
  }
}

std::string ReferenceMask::apply_within(std::string_view text) const {
  const MutexLock lock(mutex_);
  return references_.apply(text);
}

std::string ReferenceMask::apply_to_log(std::string_view line) const {
  const LogFormat format = line.starts_with('{') ? LogFormat::json : LogFormat::logfmt;
  const MutexLock lock(mutex_);
  std::string out;
  while (const auto field = next_field(line, format)) {
    const std::string_view value = line.substr(field->begin, field->end - field->begin);
    out += line.substr(0, field->begin);
    if (field->key == "ts")
      out += value;
    else
      out += field->key == "msg" ? references_.apply_to_sentence(value) : references_.apply(value);
    line.remove_prefix(field->end);
  }
  return out + references_.apply_to_sentence(line);
}

std::string ReferenceMask::apply(std::string_view text) const {
  const MutexLock lock(mutex_);
  std::string out;
  for (size_t begin = text.find('"'); begin != std::string_view::npos; begin = text.find('"')) {
    const size_t end = end_of_string(text, begin);
    append_unquoted(out, text.substr(0, begin + 1), references_);
    const std::string_view content = text.substr(begin + 1, end - begin - 1);
    const std::string_view closing = text.substr(end, 1);
    text.remove_prefix(end + closing.size());
    // JSON keys aren't masked, and neither are common words, except as the values of arguments.
    const bool is_own_member = out.ends_with(R"(":")") && !out.ends_with(R"("value":")");
    if (text.starts_with(':') && !is_hidden_key(content, references_))
      out += content;
    else
      out += is_own_member ? references_.apply(content) : references_.apply_to_setting(content);
    out += closing;
  }
  append_unquoted(out, text, references_);
  return out;
}

std::string masked(const ReferenceMask* mask, std::string text) {
  return mask == nullptr ? std::move(text) : mask->apply(text);
}

std::vector<syntax::SourcePointer> masked(const ReferenceMask* mask,
                                          std::vector<syntax::SourcePointer> sources) {
  if (mask == nullptr) return sources;
  for (auto& source : sources)
    source = syntax::make_source(source->name, mask->apply(source->text));
  return sources;
}

std::function<std::string(std::string)> masking(const ReferenceMask* mask) {
  if (mask == nullptr) return nullptr;
  return [mask](const std::string& text) { return mask->apply(text); };
}

std::function<std::string(std::string)> masking_lines(const ReferenceMask* mask) {
  if (mask == nullptr) return nullptr;
  return [mask](const std::string& line) {
    return line == outgoing::any_stored_destination ? "(hidden)" : mask->apply_within(line);
  };
}

std::function<std::string(std::string)> masking_log(const ReferenceMask* mask) {
  if (mask == nullptr) return nullptr;
  return [mask](const std::string& line) { return mask->apply_to_log(line); };
}

void MaskingSink::add(const MetricView& metric) {
  const auto with_references = [&](std::span<const MetricLabel> labels) {
    std::vector<MetricLabel> copy;
    copy.reserve(labels.size());
    for (const MetricLabel& label : labels)
      copy.emplace_back(label.first, masked_label(mask_, label));
    return copy;
  };
  const std::vector<MetricLabel> constant = with_references(metric.constant);
  const std::vector<MetricLabel> own = with_references(metric.own);
  MetricView shown = metric;
  shown.constant = constant;
  shown.own = own;
  out_.add(shown);
}

}  // namespace alloy::app

// Converters that read whole log lines of known formats.
#include <fmt/format.h>

#include "base/text.h"
#include "ottl/function.h"
#include "ottl/text/log_formats.h"
#include "signals/otlp/attributes_filler.h"
#include "text/go_strings.h"
#include "text/number_text.h"

namespace alloy::ottl {
namespace {

AnyValue map_of(const TextPairs& pairs, Context& context) {
  AnyValue map = AnyValue::map(context.scratch);
  otlp::AttributesFiller members(map.as_map(), context.scratch);
  for (const auto& [key, value] : pairs) {
    members.set(context.scratch.keep(std::string_view(key)), made_text(value, context).any());
  }
  return map;
}

Value event_map(const SecurityEvent& event, std::string_view attributes, Context& context) {
  const AnyValue map = map_of(event.header, context);
  map.as_map().set(context.scratch, attributes, map_of(event.attributes, context));
  return map;
}

Result<Value> read_cef(const Call& call, Context& context) {
  TRY(const std::string_view line, call.text(0, context));
  TRY(const SecurityEvent event, parse_cef(line));
  return event_map(event, "cef.extensions", context);
}

Result<Value> read_leef(const Call& call, Context& context) {
  TRY(const std::string_view line, call.text(0, context));
  TRY(const SecurityEvent event, parse_leef(line));
  return event_map(event, "leef.attributes", context);
}

Result<Value> read_clf(const Call& call, Context& context) {
  TRY(const std::string_view line, call.text(0, context));
  const bool is_combined = call.literal_text(1) == "combined";
  TRY(const AccessLine access,
      parse_access_line(line, is_combined ? AccessFormat::combined : AccessFormat::common));
  TextPairs texts = {{"clf.remote_host", access.host},
                     {"clf.rfc931", access.identity},
                     {"clf.auth_user", access.user},
                     {"clf.timestamp", access.timestamp},
                     {"clf.request", access.request}};
  if (const auto words = split_text(access.request, " ", 3); words.size() == 3) {
    texts.emplace_back("clf.method", words[0]);
    texts.emplace_back("clf.request_uri", words[1]);
    texts.emplace_back("clf.protocol", words[2]);
  }
  if (is_combined) {
    texts.emplace_back("clf.referer", access.referer);
    texts.emplace_back("clf.user_agent", access.user_agent);
  }
  const AnyValue map = map_of(texts, context);
  for (const auto& [key, number] :
       {std::pair("clf.status", &access.status), std::pair("clf.bytes", &access.bytes)}) {
    if (const auto value = parse_integer(*number)) {
      map.as_map().set(context.scratch, key, AnyValue::integer(*value));
    }
  }
  return Value(map);
}

Result<std::shared_ptr<const void>> check_clf(const Call& call) {
  const std::string_view format = call.literal_text(1, "clf");
  if (format == "clf" || format == "combined") return nullptr;
  return fail(fmt::format("invalid format {}: must be \"clf\" or \"combined\"", quote(format)));
}

Result<Value> read_elf(const Call& call, Context& context) {
  TRY(const std::string_view text, call.text(0, context));
  TRY(const ExtendedLog log, parse_extended_log(text));
  TextPairs directives;
  for (const auto& [name, value] : log.directives) directives.emplace_back("elf." + name, value);
  const AnyValue map = map_of(directives, context);
  const AnyValue fields = AnyValue::array(context.scratch);
  for (const std::string& field : log.fields) {
    fields.as_array().push_back(context.scratch, made_text(field, context).any());
  }
  const AnyValue entries = AnyValue::array(context.scratch);
  for (const TextPairs& entry : log.entries) {
    entries.as_array().push_back(context.scratch, map_of(entry, context));
  }
  map.as_map().set(context.scratch, "elf.fields", fields);
  map.as_map().set(context.scratch, "elf.entries", entries);
  return Value(map);
}

}  // namespace

std::span<const Function> log_format_functions() {
  static constexpr uint8_t of_logs = only(Level::log);
  static constexpr Function functions[] = {
      {"ParseCEF", "target:text", read_cef, nullptr, of_logs, Dialect::statements},
      {"ParseLEEF", "target:text", read_leef, nullptr, of_logs, Dialect::statements},
      {"ParseCLF", "target:text format?:\"text\"", read_clf, check_clf, of_logs,
       Dialect::statements},
      {"ParseELF", "target:text", read_elf, nullptr, of_logs, Dialect::statements}};
  return functions;
}

}  // namespace alloy::ottl

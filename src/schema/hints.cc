#include "schema/hints.h"

#include <fmt/ranges.h>

#include "base/formats/closest_name.h"
#include "base/text.h"
#include "schema/find_field.h"
#include "schema/member_access.h"
#include "schema/unsupported.h"

namespace alloy {
namespace {

// Returns what flows into a receiver of this type, or an empty text if it is no receiver.
std::string_view data_of(const MemberType& type) {
  if (type.name == "storage.Appendable") return "Prometheus metrics";
  if (type.name == "loki.LogsReceiver") return "Loki logs";
  if (type.name == "pyroscope.Appendable") return "profiles";
  if (type.name == "otelcol.Consumer") return "OpenTelemetry data";
  return "";
}

// Returns the component that converts between two kinds of receivers, or an empty text.
std::string_view bridge_between(std::string_view sent, std::string_view taken) {
  if (sent == "otelcol.Consumer" && taken == "storage.Appendable")
    return "otelcol.exporter.prometheus";
  if (sent == "otelcol.Consumer" && taken == "loki.LogsReceiver") return "otelcol.exporter.loki";
  if (taken != "otelcol.Consumer") return "";
  if (sent == "storage.Appendable") return "otelcol.receiver.prometheus";
  return sent == "loki.LogsReceiver" ? "otelcol.receiver.loki" : "";
}

}  // namespace

Notes hint_at_unknown_name(const Schema& schema, std::string_view name) {
  const std::vector<FieldAtPath> all = fields_at_any_depth(schema);
  const std::string ending = fmt::format(" > {}", name);
  std::vector<std::string_view> names;
  std::string_view block;
  for (const FieldAtPath& known : all) {
    const std::string_view path = known.path;
    if (!path.contains('>')) names.push_back(path);
    if (!path.ends_with(ending)) continue;
    const std::string_view outer = path.substr(0, path.size() - ending.size());
    if (block.empty() || std::ranges::count(outer, '>') < std::ranges::count(block, '>'))
      block = outer;
  }
  Notes notes;
  if (std::string similar = did_you_mean(name, names); !similar.empty())
    notes.push_back(std::move(similar));
  if (!block.empty()) notes.push_back(fmt::format("{} belongs in the block {}", name, block));
  return notes;
}

Notes hint_at_value(const MemberType& wanted, const Value& refused) {
  if (!refused.is_string()) return {};
  const MemberType& single = element_or_self(wanted);
  if (is_capsule_type(single)) return {"a reference to a component is written without quotes"};
  if (single.name != "list(target)" && single.name != "target") return {};
  return {fmt::format("a target is an object: write {{\"__address__\" = {}}}",
                      quote_abridged(refused.as_string()))};
}

Notes hint_at_export(const MemberType& wanted, const MemberType& given) {
  if (wanted.kind == MemberKind::list && wanted.element->name == given.name)
    return {"a list is needed: put the reference in [ ]"};
  if (data_of(wanted).empty() || data_of(given).empty()) return {};
  std::string note = fmt::format("that component takes {}, but this one sends {}", data_of(given),
                                 data_of(wanted));
  if (const std::string_view bridge = bridge_between(wanted.name, given.name); !bridge.empty())
    note += fmt::format("; put {} between them", bridge);
  return {note};
}

Notes hint_at_exports(const Schema* exports) {
  std::vector<std::string> names;
  if (exports != nullptr) {
    for (const FieldAtPath& known : fields_at_any_depth(*exports))
      if (!known.path.contains('>')) names.push_back("." + known.path);
  }
  if (names.empty()) return {"that component exports nothing"};
  return {fmt::format("end the reference with one of its exports: {}", fmt::join(names, ", "))};
}

}  // namespace alloy

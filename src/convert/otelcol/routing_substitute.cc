// Converts the Collector's `routing` connector, whose routes name pipelines, not components.
#include "base/text.h"
#include "convert/otelcol/substitutes.h"

namespace alloy::convert::otelcol {
namespace {

constexpr Outline routing_outlines[] = {
    {"", "routingconnector.Config", "table default_pipelines error_mode match_once"},
    {"table/*", "routingconnector.RoutingTableItem",
     "context statement condition pipelines action"},
};

// Returns the condition of "route() where CONDITION", or nothing for another statement.
std::optional<std::string_view> condition_of_statement(std::string_view statement) {
  constexpr std::string_view route = "route()";
  constexpr std::string_view where = "where";
  if (!statement.starts_with(route)) return std::nullopt;
  const std::string_view rest = trim(statement.substr(route.size()));
  if (rest.empty()) return "true";
  if (!rest.starts_with(where)) return std::nullopt;
  return trim(rest.substr(where.size()));
}

void copy_text(const YamlNode& from, std::string_view name, Draft& into) {
  const std::string_view text = from.text_of(name);
  if (!text.empty()) into.set(name, Value::string(std::string(text)));
}

}  // namespace

void build_routing_connector(const Substitution& s) {
  s.check(routing_outlines);
  Draft& arguments = s.component.arguments;
  copy_text(s.settings, "error_mode", arguments);
  for (const YamlNode& item : s.reader.items(s.settings.find("table"), "RoutingTableItem")) {
    Draft& route = arguments.add("route");
    // Older Collectors had this one switch for all routes.
    if (s.settings.says("match_once", false)) route.set("action", Value::string("copy"));
    for (const std::string_view name : {"context", "condition", "action"})
      copy_text(item, name, route);
    if (const YamlNode* statement = item.find("statement")) {
      const auto condition = condition_of_statement(trim(statement->text));
      if (condition && !route.has("condition")) {
        route.set("condition", Value::string(std::string(*condition)));
      } else {
        s.reader.mistake(statement->line,
                         s.what + ": a route has either a condition or `route() where CONDITION`");
      }
    }
    const auto pipelines = s.reader.items(item.find("pipelines"), "pipeline.ID");
    if (pipelines.empty()) s.reader.mistake(item.line, s.what + ": the route has no pipelines");
    s.connect(pipelines, route.block("output"));
  }
  s.connect(s.reader.items(s.settings.find("default_pipelines"), "pipeline.ID"),
            arguments.block("output"));
}

}  // namespace alloy::convert::otelcol

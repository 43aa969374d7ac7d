// Converts the Collector's connectors `routing` and `failover`, which name pipelines, not
// components.
#include <algorithm>

#include "base/text.h"
#include "convert/otelcol/substitutes.h"

namespace alloy::convert::otelcol {
namespace {

constexpr Outline routing_outlines[] = {
    {"", "routingconnector.Config", "table default_pipelines error_mode match_once"},
    {"table/*", "routingconnector.RoutingTableItem",
     "context statement condition pipelines action"},
};

constexpr Outline failover_outlines[] = {
    {"", "failoverconnector.Config", "priority_levels retry_interval condition sending_queue",
     "retry_gap max_retries"},
    {"condition", "failoverconnector.ConditionsConfig", "error"},
    {"condition/error", "failoverconnector.ErrorCondition", "contains"},
};

// Returns the length of the call with which a statement begins, or 0 if it doesn't end.
size_t length_of_call(std::string_view statement) {
  size_t depth = 0;
  bool is_in_text = false;
  for (size_t i = 0; i < statement.size(); ++i) {
    const char c = statement[i];
    if (is_in_text && c == '\\') ++i;
    if (c == '"') is_in_text = !is_in_text;
    if (is_in_text) continue;
    if (c == '(') ++depth;
    if (c == ')' && depth > 0 && --depth == 0) return i + 1;
  }
  return 0;
}

// Splits "CALL where CONDITION", and returns false if the statement has another form.
bool convert_route_statement(std::string_view statement, Draft& route) {
  constexpr std::string_view where = "where";
  const std::string_view call = statement.substr(0, length_of_call(statement));
  const std::string_view rest = trim(statement.substr(call.size()));
  if (call.empty() || !(rest.empty() || rest.starts_with(where))) return false;
  const std::string_view condition = rest.empty() ? "true" : trim(rest.substr(where.size()));
  route.set("condition", Value::string(std::string(condition)));
  if (trim(call, "() ") != "route") route.set("statement", Value::string(std::string(call)));
  return true;
}

bool reads_grpc_metadata(const YamlNode& route) {
  constexpr std::string_view path = "otelcol.grpc.metadata";
  return route.text_of("context") == "request" || route.text_of("condition").contains(path) ||
         route.text_of("statement").contains(path);
}

void copy_text(const Substitution& s, const YamlNode& from, std::string_view name, Draft& into) {
  if (!from.text_of(name).empty()) into.set(name, Value::string(s.use(from, name).text));
}

}  // namespace

void build_routing_connector(const Substitution& s) {
  s.check(routing_outlines);
  Draft& arguments = s.component.arguments;
  copy_text(s, s.settings, "error_mode", arguments);
  for (const YamlNode& item : s.reader.items(s.settings.find("table"), "RoutingTableItem")) {
    Draft& route = arguments.add("route");
    // Older Collectors had this one switch for all routes.
    if (s.use(s.settings, "match_once").boolean() == false)
      route.set("action", Value::string("copy"));
    for (const std::string_view name : {"context", "condition", "action"})
      copy_text(s, item, name, route);
    if (const YamlNode& statement = s.use(item, "statement");
        !statement.is_null() &&
        (route.has("condition") || !convert_route_statement(trim(statement.text), route))) {
      s.reader.mistake(statement.line,
                       s.what + ": a route has either a condition or `CALL where CONDITION`");
    }
    const auto pipelines = s.reader.items(item.find("pipelines"), "pipeline.ID");
    if (pipelines.empty()) s.reader.mistake(item.line, s.what + ": the route has no pipelines");
    s.connect(pipelines, route.block("output"));
  }
  s.connect(s.reader.items(s.settings.find("default_pipelines"), "pipeline.ID"),
            arguments.block("output"));
}

void show_grpc_metadata_to_routes(const YamlNode& root, Settings receiver) {
  const YamlNode* connectors = root.find("connectors");
  const auto needs_metadata = [](const YamlMember& connector) {
    const YamlNode* table = connector.value.find("table");
    return table != nullptr && std::ranges::any_of(table->items, reads_grpc_metadata);
  };
  if (connectors == nullptr || std::ranges::none_of(connectors->members, needs_metadata)) return;
  receiver.if_given("protocols", [](Settings protocols) {
    protocols.if_given("grpc", [](Settings grpc) { grpc.set_default("include_metadata", "true"); });
  });
}

void build_failover_connector(const Substitution& s) {
  s.check(failover_outlines);
  YamlNode plain = s.settings;
  Settings settings(plain);
  for (const std::string_view name : {"priority_levels", "retry_gap", "max_retries"})
    settings.remove(name);
  for (const std::string_view name : {"condition", "error"}) settings.lift(name);
  settings.rename("contains", "error_contains");
  s.read(plain);
  const auto levels = s.reader.items(s.settings.find("priority_levels"), "[]pipeline.ID");
  if (levels.empty()) s.reader.mistake(s.settings.line, s.what + ": there are no priority_levels");
  for (const YamlNode& level : levels) {
    if (level.items.empty())
      s.reader.mistake(level.line, s.what + ": each priority level is a list of pipelines");
    s.connect(level.items, s.component.arguments.add("priority_level").block("output"));
  }
}

}  // namespace alloy::convert::otelcol

// Converts `server` of Grafana Agent: its logging, and the certificate of its HTTP server.
#include <array>

#include <fmt/format.h>

#include "convert/agent/context.h"
#include "schema/find_field.h"

namespace alloy::convert::agent {
namespace {

const Schema& tls_schema(const Context& context) {
  const Schema* http = find_arguments(context.catalogue, "http");
  ASSERT(http != nullptr);
  return *schema_inside(*find_field(*http, nullptr, "tls").field);
}

}  // namespace

void convert_server(const Context& context) {
  const YamlNode& server = context.part(context.root, "server");
  Component logging{"logging", {}};
  for (const auto& [source, ours] : std::array<std::pair<std::string_view, std::string_view>, 2>{
           {{"log_level", "level"}, {"log_format", "format"}}}) {
    if (const std::string_view given = server.text_of(source); !given.empty())
      logging.arguments.set(ours, Value::string(given));
  }
  const bool is_usual =
      (!logging.arguments.has("level") || server.text_of("log_level") == "info") &&
      (!logging.arguments.has("format") || server.text_of("log_format") == "logfmt");
  if (!is_usual) context.components.push_back(std::move(logging));

  const YamlNode& tls = context.part(server, "http_tls_config");
  Component http{"http", {}};
  Draft& block = http.arguments.block("tls");
  for (const YamlMember& member : tls.members) {
    if (member.key == "prefer_server_cipher_suites") {
      context.diagnostics.add_unsupported("prefer_server_cipher_suites server config", member.line);
    } else if (member.value.is_map() || !find_field(tls_schema(context), nullptr, member.key)) {
      context.diagnostics.add_ignored("server.http_tls_config." + member.key, member.line);
    } else if (member.value.is_list()) {
      std::vector<Value> values;
      for (const YamlNode& item : member.value.items) values.push_back(Value::string(item.text));
      block.set(member.key, Value::array(std::move(values)));
    } else if (member.value.text == lost_guard) {
      block.set(member.key, Expression{std::string(empty_variable)});
    } else if (!member.value.text.empty()) {
      block.set(member.key, Value::string(member.value.text));
    }
  }
  if (!block.entries().empty()) context.components.push_back(std::move(http));
  if (!context.part(server, "grpc_tls_config").members.empty())
    context.diagnostics.add_unsupported("grpc_tls_config server config", server.line);
}

}  // namespace alloy::convert::agent

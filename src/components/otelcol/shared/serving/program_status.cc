#include "components/otelcol/shared/serving/program_status.h"

#include "services/http/component_http.h"
#include "text/json/json_parser.h"

namespace alloy::otelcol {
namespace {

net::ServerRequest request_for(const std::string& path) { return {.target = path, .path = path}; }

std::string text_below(const JsonValue* object, std::string_view name) {
  const JsonValue* member = object == nullptr ? nullptr : object->find(name);
  return member != nullptr && member->is_text() ? std::string(member->as_text()) : std::string();
}

std::vector<ProgramStatus::Part> read_components(std::string_view json) {
  Scratch scratch;
  const auto list = parse_json(json, scratch);
  if (!list || !list->is_array()) return {};
  std::vector<ProgramStatus::Part> parts;
  for (const JsonValue& component : list->as_array()) {
    const JsonValue* health = component.find("health");
    parts.push_back({.id = text_below(&component, "localID"),
                     .health = text_below(health, "state"),
                     .message = text_below(health, "message")});
  }
  return parts;
}

}  // namespace

Task<ProgramStatus> ask_program_status(const Services* services) {
  auto* const http = services->find<ComponentHttp>();
  if (http == nullptr) co_return ProgramStatus();
  const net::ServerResponse ready = co_await http->call(request_for("/-/ready"));
  const net::ServerResponse list = co_await http->call(request_for("/api/v0/web/components"));
  co_return ProgramStatus{.is_ready = ready.status == 200,
                          .components = read_components(list.body)};
}

}  // namespace alloy::otelcol

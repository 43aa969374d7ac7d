#include "services/http/web_api.h"

#include <fmt/format.h>

#include "base/text.h"
#include "services/http/component_json.h"
#include "services/http/served_page.h"
#include "services/pages/client_evaluations.h"

namespace alloy {
namespace {

using net::ServerRequest;
using net::ServerResponse;

// The JSON has the content type that Go would guess for it, as in Grafana Alloy.
ServerResponse json_response(std::string body) {
  ServerResponse response = plain_text(200, std::move(body));
  response.compress = true;
  return response;
}

ServerResponse list(const ComponentDirectory* directory, std::string_view module_id) {
  if (directory == nullptr) {
    if (module_id.empty()) return json_response("[]");
    return net::text_response(500, "module not found");
  }
  const auto components = directory->list_components(module_id);
  if (!components) return net::text_response(500, components.error().message());
  std::string body;
  append_components_json(body, *components);
  return json_response(std::move(body));
}

ServerResponse detail(const ComponentDirectory* directory, std::string_view global_id,
                      MemoryBudget* memory) {
  if (directory == nullptr) return page_not_found();
  auto component = directory->find_component(global_id);
  if (!component) return page_not_found();
  const auto json = std::make_shared<LazyJson>(component_json(*std::move(component)));
  const auto page = std::make_shared<PageMemory>(memory);
  if (!page->take(json->written_bytes())) return page->refusal();
  return answer_in_pieces(
      "text/plain; charset=utf-8", [json, page] { return json->take_piece(); }, page->bytes());
}

using Directory = std::function<const ComponentDirectory*()>;

// Error responses get the Vary header for caches too.
ServerResponse with_vary(ServerResponse response) {
  response.headers.set("Vary", "Accept-Encoding");
  return response;
}

// The endpoints about one controller's components, at `base` + "components" and so on.
// Ids of components in no module may come without `prefix`.
void add_controller_routes(HttpRouter& router, const pages::ClientEvaluations& clients,
                           const std::string& base, Directory directory, MemoryBudget* memory,
                           const std::string& prefix = "") {
  const auto page = [&](std::function<ServerResponse(const std::string& path)> answer) {
    return clients.page(
        [answer = std::move(answer)](const ServerRequest& request, const StopToken&) {
          return with_vary(answer(request.path));
        });
  };
  router.add(base + "components", page([=](const std::string&) { return list(directory(), ""); }));
  const std::string one = base + "components/";
  const auto show_one = [=](const std::string& path) {
    std::string id = path.substr(one.size());
    if (id.find('/') == std::string::npos) id.insert(0, prefix);
    return detail(directory(), id, memory);
  };
  router.add_prefix(one, page(show_one));
  const std::string modules = base + "modules/";
  const auto show_module = [=](const std::string& path) {
    constexpr std::string_view end = "/components";
    std::string_view id = std::string_view(path).substr(modules.size());
    if (!id.ends_with(end)) return page_not_found();
    id.remove_suffix(end.size());
    return id.empty() ? page_not_found() : list(directory(), id);
  };
  router.add_prefix(modules, page(show_module));
}

}  // namespace

std::string peers_json(const std::vector<Peer>& peers) {
  std::string out = "[";
  for (const Peer& peer : peers) {
    if (out.size() > 1) out += ',';
    out += "{\"name\":";
    append_json_string(out, peer.name);
    out += ",\"addr\":";
    append_json_string(out, peer.address);
    out += fmt::format(",\"isSelf\":{},\"state\":", peer.is_self);
    append_json_string(out, peer.state);
    out += '}';
  }
  return out + "]";
}

std::string components_json(const ComponentDirectory* directory) {
  if (directory == nullptr) return "[]";
  const auto components = directory->list_components("");
  if (!components) return "[]";
  std::string out;
  append_components_json(out, *components);
  return out;
}

void WebApi::add_routes(HttpRouter& router, const std::string& base,
                        const pages::ClientEvaluations& clients) const {
  const std::string api = base + "/api/v0/web/";
  add_controller_routes(router, clients, api, components, memory);
  add_controller_routes(router, clients, api + "remotecfg/", remote_components, memory,
                        "remotecfg/");
  router.add(api + "peers", [peers = peers](ServerRequest) {
    return ready(with_vary(json_response(peers_json(peers()))));
  });
}

}  // namespace alloy

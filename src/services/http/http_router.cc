#include "services/http/http_router.h"

#include <algorithm>

#include "base/memory/memory_ceiling.h"
#include "base/memory/memory_limit.h"
#include "base/text.h"
#include "net/url.h"
#include "text/go_strings.h"

namespace alloy {
namespace {

net::ServerResponse redirect_to(std::string path, std::string_view query) {
  if (!query.empty()) path += "?" + std::string(query);
  net::ServerResponse response{.status = 301};
  response.headers.set("Location", std::move(path));
  return response;
}

// Handlers often build their whole answer at once, and may copy all data that the program holds.
Task<net::ServerResponse> begin_answer(const net::Handler& handler, net::ServerRequest request) {
  constexpr uint64_t handler_bytes_base = uint64_t{1} << 30;
  auto answer = under_ceiling(handler_bytes_base + resident_bytes(),
                              [&] { return handler(std::move(request)); });
  return answer ? *std::move(answer) : ready(net::text_response(500, answer.error().message()));
}

}  // namespace

bool HttpRouter::Route::matches(std::string_view wanted) const {
  return is_prefix ? wanted.starts_with(path) : wanted == path;
}

bool HttpRouter::Route::allows(std::string_view method) const {
  return methods.empty() || std::ranges::find(methods, method) != methods.end();
}

void HttpRouter::add(std::string path, net::Handler handler, std::vector<std::string> methods) {
  routes_.push_back({std::move(path), false, std::move(methods), std::move(handler), links_});
}

void HttpRouter::add_prefix(std::string prefix, net::Handler handler) {
  routes_.push_back({std::move(prefix), true, {}, std::move(handler), links_});
}

Task<net::ServerResponse> HttpRouter::handle(net::ServerRequest request) const {
  if (auto clean = clean_path(request.path); clean != request.path)
    return ready(redirect_to(std::move(clean), request.query));
  for (const Route& route : routes_) {
    if (!route.matches(request.path)) continue;
    if (route.allows(request.method)) return begin_answer(route.handler, std::move(request));
    if (wrong_method_ == WrongMethod::refused) return ready({.status = 405});
  }
  return ready(page_not_found());
}

const HttpRouter::Route* HttpRouter::find(const net::ServerRequest& request) const {
  for (const Route& route : routes_)
    if (route.matches(request.path) && route.allows(request.method)) return &route;
  return nullptr;
}

std::string_view HttpRouter::route_of(const net::ServerRequest& request) const {
  const Route* route = find(request);
  return route != nullptr ? std::string_view(route->path) : "/";
}

std::vector<std::string_view> HttpRouter::paths() const {
  std::vector<std::string_view> all;
  for (const Route& route : routes_) all.push_back(route.path);
  return all;
}

Links HttpRouter::links_to(const net::ServerRequest& request) const {
  const Route* route = find(request);
  return route != nullptr ? route->links : Links::refused;
}

std::string clean_path(std::string_view path) {
  std::string clean = shortest_path("/" + std::string(path));
  if (clean != "/" && path.ends_with('/')) clean += '/';
  return clean;
}

net::ServerResponse page_not_found() { return net::text_response(404, "404 page not found"); }

Task<net::ServerResponse> ready(net::ServerResponse response) { co_return response; }

net::ServerResponse plain_text(int status, std::string text) {
  return {.status = status,
          .headers = {{"Content-Type", "text/plain; charset=utf-8"}},
          .body = std::move(text)};
}

std::optional<std::string> query_parameter(std::string_view query, std::string_view name) {
  for (auto& [key, value] : net::parse_query(query))
    if (key == name) return std::move(value);
  return std::nullopt;
}

}  // namespace alloy

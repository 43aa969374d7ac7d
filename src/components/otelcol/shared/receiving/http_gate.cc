#include "components/otelcol/shared/receiving/http_gate.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"
#include "components/shared/incoming/admitted_http.h"
#include "net/http/body_codec.h"

namespace alloy::otelcol {
namespace {

constexpr size_t body_default_max = 20 << 20;

// Tells whether a text matches a pattern with at most one "*", as in Grafana Alloy's CORS library.
bool fits(std::string_view pattern, std::string_view text) {
  const size_t star = pattern.find('*');
  if (star == std::string_view::npos) return pattern == text;
  const std::string_view before = pattern.substr(0, star);
  const std::string_view after = pattern.substr(star + 1);
  return text.size() >= before.size() + after.size() && text.starts_with(before) &&
         text.ends_with(after);
}

}  // namespace

std::shared_ptr<const otlp::ClientContext> make_context(const net::Headers& headers,
                                                        std::string peer_address,
                                                        AuthHandler::Attributes authenticated,
                                                        bool include_metadata) {
  auto context = std::make_shared<otlp::ClientContext>();
  context->peer_address = std::move(peer_address);
  context->authenticated = std::move(authenticated);
  if (!include_metadata) return context;
  for (const net::Header& header : headers) {
    const std::string name = ascii::lower(header.name);
    const auto known =
        std::ranges::find(context->metadata, name, [](const auto& entry) { return entry.first; });
    if (known != context->metadata.end()) {
      known->second.push_back(header.value);
    } else {
      context->metadata.emplace_back(name, std::vector{header.value});
    }
  }
  return context;
}

std::optional<Result<AuthHandler::Attributes>> authenticate_quickly(const ServerAuth& auth,
                                                                    const net::Headers& headers) {
  if (!auth) return AuthHandler::Attributes();
  if (!*auth) return fail("authentication is not available");
  if ((*auth)->is_slow_to_authenticate(headers)) return std::nullopt;
  return (*auth)->authenticate(headers);
}

std::string media_type(const net::Headers& headers) {
  const std::string_view type = headers.get("Content-Type");
  return ascii::lower(trim(type.substr(0, type.find(';'))));
}

bool HttpGate::is_allowed_origin(std::string_view origin) const {
  if (!arguments_.cors || origin.empty()) return false;
  const std::string lowered = ascii::lower(origin);
  return std::ranges::any_of(arguments_.cors->allowed_origins, [&](const std::string& pattern) {
    return fits(ascii::lower(pattern), lowered);
  });
}

std::optional<net::ServerResponse> HttpGate::preflight(const net::ServerRequest& request) const {
  if (!arguments_.cors || arguments_.cors->allowed_origins.empty() || request.method != "OPTIONS" ||
      !request.headers.contains("Access-Control-Request-Method")) {
    return std::nullopt;
  }
  net::ServerResponse response{.status = 204};
  response.headers.add("Vary",
                       "Origin, Access-Control-Request-Method, Access-Control-Request-Headers");
  const std::string_view origin = request.headers.get("Origin");
  const std::string_view method = request.headers.get("Access-Control-Request-Method");
  const std::string wanted = ascii::lower(request.headers.get("Access-Control-Request-Headers"));
  // Accept and the like are always allowed; Grafana Alloy adds those that OTLP needs.
  std::vector<std::string> allowed = {"accept", "content-type", "x-requested-with", "origin"};
  for (const std::string& name : arguments_.cors->allowed_headers)
    allowed.push_back(ascii::lower(name));
  const bool takes_any = std::ranges::find(allowed, "*") != allowed.end();
  const bool are_allowed = std::ranges::all_of(split(wanted, ','), [&](std::string_view name) {
    name = trim(name);
    return name.empty() || takes_any || std::ranges::find(allowed, name) != allowed.end();
  });
  const bool is_method_allowed = method == "GET" || method == "POST" || method == "HEAD";
  if (!is_allowed_origin(origin) || !are_allowed || !is_method_allowed) return response;
  response.headers.add("Access-Control-Allow-Origin", std::string(origin));
  response.headers.add("Access-Control-Allow-Methods", std::string(method));
  if (!wanted.empty()) response.headers.add("Access-Control-Allow-Headers", wanted);
  response.headers.add("Access-Control-Allow-Credentials", "true");
  if (arguments_.cors->max_age > 0) {
    response.headers.add("Access-Control-Max-Age", std::to_string(arguments_.cors->max_age));
  }
  return response;
}

void HttpGate::open_to_origin(const net::Headers& request, net::Headers& response) const {
  if (!arguments_.cors || arguments_.cors->allowed_origins.empty()) return;
  response.add("Vary", "Origin");
  const std::string_view origin = request.get("Origin");
  if (!is_allowed_origin(origin)) return;
  response.add("Access-Control-Allow-Origin", std::string(origin));
  response.add("Access-Control-Allow-Credentials", "true");
  std::string exposed;
  for (const std::string& name : arguments_.cors->exposed_headers) {
    exposed += (exposed.empty() ? "" : ", ") + name;
  }
  if (!exposed.empty()) response.add("Access-Control-Expose-Headers", exposed);
}

Task<std::expected<Admitted, net::ServerResponse>> HttpGate::admit(
    const net::ServerRequest& request, Form form) const {
  auto known = authenticate_quickly(arguments_.auth, request.headers);
  if (!known) known = co_await (*arguments_.auth)->authenticate_slowly(request.headers);
  if (!*known) {
    const int status = known->error().kind() == ErrorKind::full ? 503 : 401;
    co_return std::unexpected(net::text_response(status, net::status_text(status)));
  }
  const std::string encoding = ascii::lower(request.headers.get("Content-Encoding"));
  const auto& accepted = arguments_.compression_algorithms;
  // The encoding "snappy" accepts framed data anyway, so it also allows "x-snappy-framed".
  const bool is_accepted = contains(accepted, encoding) ||
                           (encoding == "x-snappy-framed" && contains(accepted, "snappy"));
  // Uncompressed bodies are always accepted, since no sender would expect a refusal.
  if (!encoding.empty() && encoding != "identity" &&
      (!is_accepted || !net::is_body_encoding(encoding))) {
    co_return std::unexpected(
        net::text_response(400, fmt::format("unsupported Content-Encoding: {}", encoding)));
  }
  const size_t size_max = arguments_.max_request_body_size.bytes > 0
                              ? static_cast<size_t>(arguments_.max_request_body_size.bytes)
                              : body_default_max;
  auto body = co_await request.body->read_all(size_max);
  if (body && !encoding.empty() && encoding != "identity")
    body = incoming::unpack(request, encoding, *body, size_max);
  if (body && form == Form::text_or_protobuf) {
    auto reserved = incoming::reserve_for_values(request, *body);
    if (reserved) reserved = incoming::reserve_for_messages(request, *body);
    if (!reserved) body = std::unexpected(std::move(reserved).error());
  }
  if (!body) {
    const int status = incoming::is_told_to_retry(request)      ? 503
                       : body.error().kind() == ErrorKind::full ? 413
                                                                : 400;
    co_return std::unexpected(net::text_response(status, body.error().message()));
  }
  co_return Admitted{.body = *std::move(body),
                     .client = make_context(request.headers, request.remote_address,
                                            **std::move(known), arguments_.include_metadata)};
}

}  // namespace alloy::otelcol

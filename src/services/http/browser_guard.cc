#include "services/http/browser_guard.h"

#include <arpa/inet.h>

#include "net/url.h"

namespace alloy {
namespace {

using net::equals_ignoring_case;
using net::ServerRequest;

// The name in "name:port" and "[::1]:port".
std::string host_name(std::string_view address) {
  const auto url = net::parse_url(std::string("http://").append(address));
  return url ? url->host_name() : std::string(address);
}

bool is_number(const std::string& host) {
  unsigned char bytes[sizeof(in6_addr)];
  return inet_pton(AF_INET, host.c_str(), bytes) == 1 ||
         inet_pton(AF_INET6, host.c_str(), bytes) == 1;
}

bool is_name_of_loopback(std::string_view host) {
  constexpr std::string_view name = "localhost";
  if (host.size() < name.size()) return false;
  const std::string_view before = host.substr(0, host.size() - name.size());
  return equals_ignoring_case(host.substr(before.size()), name) &&
         (before.empty() || before.ends_with('.'));
}

// Fetch Metadata (W3C): what the browser itself says about a request. No page can change it.
bool is_foreign(const ServerRequest& request, Links links) {
  const std::string_view site = request.headers.get("Sec-Fetch-Site");
  if (!site.empty()) {
    if (site == "same-origin" || site == "none") return false;
    const bool is_link = request.method == "GET" &&
                         request.headers.get("Sec-Fetch-Mode") == "navigate" &&
                         request.headers.get("Sec-Fetch-Dest") == "document";
    return !is_link || links == Links::refused;
  }
  const std::string_view origin = request.headers.get("Origin");
  if (origin.empty()) return false;
  const std::string_view host = origin.substr(std::min(origin.size(), origin.find("://") + 3));
  // A proxy may have put its own name for us into Host.
  return !equals_ignoring_case(host, request.host) &&
         !equals_ignoring_case(host, request.headers.get("X-Forwarded-Host"));
}

bool is_browser(const net::Headers& headers) {
  return headers.contains("Accept-Language") || headers.contains("Origin") ||
         headers.contains("Sec-Fetch-Site");
}

}  // namespace

bool is_loopback_address(std::string_view listen_address) {
  const std::string host = host_name(listen_address);
  return is_name_of_loopback(host) || (host.starts_with("127.") && is_number(host)) ||
         host == "::1";
}

Result<> check_browser(const ServerRequest& request, Reach reach, Links links) {
  if (!is_browser(request.headers)) return {};
  if (is_foreign(request, links)) return fail("this request comes from a page of another site");
  // Other sites could use a name of their own that leads to this address. IP addresses can't be
  // misused in this way.
  const std::string host = host_name(request.host);
  if (reach == Reach::network || is_name_of_loopback(host) || is_number(host)) return {};
  return fail(
      "this server is for this machine alone, and browsers must call it localhost; a proxy in "
      "front of it has to say so in Host, or the http block has to ask for a password");
}

}  // namespace alloy

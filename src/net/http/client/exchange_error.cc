#include "net/http/client/exchange_error.h"

#include <curl/curl.h>
#include <fmt/format.h>

#include "base/text.h"
#include "net/http/client/proxy.h"
#include "net/socket/dns.h"
#include "net/socket/system_error.h"
#include "net/tls/openssl_values.h"
#include "net/tls/tls_client_context.h"

namespace alloy::net {
namespace {

std::string verify_text(const Exchange& exchange) {
  if (exchange.proxy && exchange.proxy->scheme == "https" && exchange.handshakes == 1)
    return "proxyconnect tcp: " + verdict_text(exchange.verify_result, exchange.proxy->host_name());
  return verdict_text(exchange.verify_result, exchange.tls->name_for(exchange.host));
}

std::string connect_text(const Exchange& exchange) {
  if (exchange.socket_error != 0) {
    return fmt::format("dial tcp {}: socket: {}", exchange.peer_address,
                       errno_text(exchange.socket_error));
  }
  const int code = exchange.os_error;
  if (code == 0) return fmt::format("dial tcp {}: {}", exchange.peer_address, exchange.detail);
  return fmt::format("dial tcp {}: connect: {}", exchange.peer_address, errno_text(code));
}

std::string broken_text(const Exchange& exchange, std::string_view operation) {
  // With TLS 1.3 a client learns only afterwards that its certificate was refused.
  if (exchange.detail.contains(" alert ")) return tls_error_text(exchange.detail);
  if (exchange.os_error == 0) return "EOF";
  return fmt::format("{} tcp {}->{}: {}: {}", operation, exchange.local_address,
                     exchange.peer_address, operation, errno_text(exchange.os_error));
}

std::string text(const Exchange& exchange, const Url& url) {
  if (const int status = static_cast<int>(exchange.proxy_status); status >= 300)
    return fmt::format("the proxy answered CONNECT with {} {}", status, status_text(status));
  switch (exchange.curl_code) {
    case CURLE_COULDNT_RESOLVE_HOST:
      if (exchange.detail.contains("thread")) return "dial tcp: " + exchange.detail;
      return fmt::format("dial tcp: lookup {} on {}: no such host", url.host_name(), name_server());
    case CURLE_COULDNT_RESOLVE_PROXY:
      return fmt::format("proxyconnect tcp: dial tcp: lookup {} on {}: no such host",
                         exchange.proxy ? exchange.proxy->host_name() : "the proxy", name_server());
    case CURLE_COULDNT_CONNECT:
      return (exchange.proxy ? "proxyconnect tcp: " : "") + connect_text(exchange);
    case CURLE_OPERATION_TIMEDOUT:
      if (exchange.timed_out) return "context deadline exceeded";
      return fmt::format("dial tcp {}: i/o timeout", exchange.peer_address);
    case CURLE_OUT_OF_MEMORY:  // libcurl also reports this for overlong header lines.
      return "a header of the answer is longer than 100 KiB, or memory is short";
    case CURLE_GOT_NOTHING:
      return "EOF";
    case CURLE_PARTIAL_FILE:
    case CURLE_HTTP2_STREAM:
      return "unexpected EOF";
    case CURLE_RECV_ERROR:
      if (exchange.detail.contains("chunked-encoding")) return "invalid byte in chunk length";
      return broken_text(exchange, "read");
    case CURLE_SEND_ERROR:
      return broken_text(exchange, "write");
    case CURLE_UNSUPPORTED_PROTOCOL:
    case CURLE_WEIRD_SERVER_REPLY:
      if (exchange.detail.contains("\"https\"")) return "tls: libcurl isn't built with OpenSSL";
      if (exchange.detail.contains("HTTP/0.9") || exchange.detail.contains("Invalid")) {
        return "net/http: HTTP/1.x transport connection broken: malformed HTTP response";
      }
      // The URL's scheme was checked before, so this code means that the response isn't HTTP.
      if (exchange.curl_code == CURLE_UNSUPPORTED_PROTOCOL) {
        return "net/http: HTTP/1.x transport connection broken: malformed HTTP response";
      }
      if (exchange.detail.contains("without colon")) {
        return "net/http: HTTP/1.x transport connection broken: malformed MIME header: missing "
               "colon";
      }
      break;
    case CURLE_URL_MALFORMAT:  // The check of the URL has not caught this.
      return fmt::format("dial tcp: address {}: invalid port", port_or_default(url));
    case CURLE_PEER_FAILED_VERIFICATION:
      return verify_text(exchange);
    case CURLE_SSL_CONNECT_ERROR:
      return tls_error_text(exchange.detail);
    default:
      break;
  }
  return exchange.detail.empty() ? fmt::format("libcurl error {}", exchange.curl_code)
                                 : exchange.detail;
}

}  // namespace

Error exchange_error(const Exchange& exchange, const Url& url) {
  if (exchange.stopped) return Error("context canceled", ErrorKind::stopped);
  const bool is_timeout = exchange.curl_code == CURLE_OPERATION_TIMEDOUT;
  return Error(text(exchange, url), is_timeout ? ErrorKind::timeout : ErrorKind::failed);
}

}  // namespace alloy::net

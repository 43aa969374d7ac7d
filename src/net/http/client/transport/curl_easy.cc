#include "net/http/client/transport/curl_easy.h"

#include <cstring>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <curl/curl.h>
#include <fmt/format.h>

#include "base/memory/memory_share.h"
#include "net/address.h"
#include "net/http/client/exchange_trace.h"
#include "net/http/client/transport/curl_library.h"
#include "net/socket/listen.h"
#include "net/tls/tls_client_context.h"

namespace alloy::net {
namespace {

struct Functions {
  decltype(&curl_easy_reset) reset = curl_symbol("curl_easy_reset");
  decltype(&curl_easy_setopt) setopt = curl_symbol("curl_easy_setopt");
  decltype(&curl_easy_getinfo) getinfo = curl_symbol("curl_easy_getinfo");
  decltype(&curl_slist_append) slist_append = curl_symbol("curl_slist_append");
  decltype(&curl_slist_free_all) slist_free_all = curl_symbol("curl_slist_free_all");
};

const Functions& curl() {
  static const Functions bound;
  return bound;
}

std::string address_text(const curl_sockaddr& address) {
  boost::asio::ip::tcp::endpoint endpoint;
  if (address.family != AF_INET && address.family != AF_INET6) return "";
  std::memcpy(endpoint.data(), &address.addr,
              std::min<size_t>(address.addrlen, endpoint.capacity()));
  return endpoint_text(endpoint.address(), endpoint.port());
}

size_t on_header(char* data, size_t size, size_t count, void* user) {
  std::string_view line(data, size * count);
  while (line.ends_with('\n') || line.ends_with('\r')) line.remove_suffix(1);
  return static_cast<Receiver*>(user)->receive_head_line(line) ? size * count : 0;
}

size_t on_body(char* data, size_t size, size_t count, void* user) {
  const std::string_view piece(data, size * count);
  auto& receiver = *static_cast<Receiver*>(user);
  if (receiver.is_held()) return CURL_WRITEFUNC_PAUSE;
  return receiver.receive_body(piece) ? piece.size() : CURL_WRITEFUNC_ERROR;
}

// Called when a connection is ready for the request: the one moment when libcurl lets us look at
// its TLS, whatever comes after.
int on_connected(void* user, char*, char*, int, int) {
  auto& trace = *static_cast<ExchangeTrace*>(user);
  curl_tlssessioninfo* session = nullptr;
  curl().getinfo(trace.easy, CURLINFO_TLS_SSL_PTR, &session);
  if (session != nullptr && session->backend == CURLSSLBACKEND_OPENSSL && session->internals) {
    trace.tls = read_tls_state(session->internals, trace.is_verified);
    trace.certificate = read_peer_certificate(session->internals);
  }
  return CURL_PREREQFUNC_OK;
}

// Opens a socket, and remembers the first address tried for error messages.
curl_socket_t on_open_socket(void* user, curlsocktype, curl_sockaddr* address) {
  auto& exchange = *static_cast<Exchange*>(user);
  if (exchange.peer_address.empty()) exchange.peer_address = address_text(*address);
  int opened = socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
  if (opened >= 0 && exchange.on_socket) opened = exchange.on_socket(opened);
  exchange.socket_error = opened < 0 ? errno : 0;
  if (opened >= 0) keep_alive(opened);
  return opened;
}

void append(void*& list, const std::string& line) {
  list = curl().slist_append(static_cast<curl_slist*>(list), line.c_str());
}

void append_headers(void*& list, const Headers& headers) {
  for (const Header& header : headers) {
    // A field without a value is spelled with ";": with ":" libcurl would leave it out.
    append(list, header.value.empty() ? header.name + ";"
                                      : fmt::format("{}: {}", header.name, header.value));
  }
}

template <class T>
void set(void* easy, CURLoption option, T value) {
  curl().setopt(easy, option, value);
}

// Called with OpenSSL's settings for each connection, before its handshake. The first one of a
// request is the proxy's, if that has TLS.
CURLcode on_tls_context(CURL*, void* context, void* user) {
  auto& exchange = *static_cast<Exchange*>(user);
  const bool is_proxy =
      ++exchange.handshakes == 1 && exchange.proxy && exchange.proxy->scheme == "https";
  const auto configured = exchange.tls->configure_foreign(
      context, is_proxy ? exchange.proxy->host_name() : exchange.tls->name_for(exchange.host));
  return configured ? CURLE_OK : CURLE_SSL_CERTPROBLEM;
}

// Our context does all the checking. A libcurl with another library than OpenSSL can't use it, and
// must not connect without the settings.
void set_tls(void* easy, Exchange& exchange) {
  if (!exchange.tls) return;
  if (curl().setopt(easy, CURLOPT_SSL_CTX_FUNCTION, &on_tls_context) != CURLE_OK) {
    set(easy, CURLOPT_PROTOCOLS_STR, "http");
    return;
  }
  set(easy, CURLOPT_SSL_CTX_DATA, &exchange);
  for (const CURLoption check : {CURLOPT_SSL_VERIFYPEER, CURLOPT_SSL_VERIFYHOST,
                                 CURLOPT_PROXY_SSL_VERIFYPEER, CURLOPT_PROXY_SSL_VERIFYHOST})
    set(easy, check, 0L);
  for (const CURLoption place :
       {CURLOPT_CAINFO, CURLOPT_CAPATH, CURLOPT_PROXY_CAINFO, CURLOPT_PROXY_CAPATH})
    set<const char*>(easy, place, nullptr);
}

// libcurl copies a body piece by piece, and waits for the socket before each. For long ones, larger
// pieces save most of that, and still fit into the processor's cache.
constexpr size_t long_body_min = 1 << 20;
constexpr long long_body_piece = 256L << 10;

void set_method_and_body(void* easy, const Exchange& exchange) {
  if (exchange.body.size() >= long_body_min) set(easy, CURLOPT_UPLOAD_BUFFERSIZE, long_body_piece);
  if (exchange.method == "HEAD") {
    set(easy, CURLOPT_NOBODY, 1L);
  } else if (exchange.has_body()) {
    set(easy, CURLOPT_POST, 1L);
    set(easy, CURLOPT_POSTFIELDS, exchange.body.empty() ? "" : exchange.body.data());
    set(easy, CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(exchange.body.size()));
    if (exchange.method != "POST") set(easy, CURLOPT_CUSTOMREQUEST, exchange.method.c_str());
  } else if (exchange.method != "GET") {
    set(easy, CURLOPT_CUSTOMREQUEST, exchange.method.c_str());
  }
}

void set_headers(void* easy, const Exchange& exchange, CurlLists& lists) {
  append_headers(lists.headers, exchange.headers);
  // libcurl would add these headers by itself.
  for (const char* name : {"Accept", "Content-Type"}) {
    if (!exchange.headers.contains(name)) append(lists.headers, std::string(name) + ":");
  }
  append(lists.headers, "Expect:");
  set(easy, CURLOPT_HTTPHEADER, static_cast<curl_slist*>(lists.headers));
}

void set_route(void* easy, const Exchange& exchange, CurlLists& lists) {
  // An empty proxy, unlike an unset one, keeps libcurl from reading the environment.
  set(easy, CURLOPT_PROXY, exchange.proxy ? exchange.proxy->to_string().c_str() : "");
  set(easy, CURLOPT_NOPROXY, "");
  if (!exchange.connect_headers.empty()) {
    append_headers(lists.connect_headers, exchange.connect_headers);
    set(easy, CURLOPT_PROXYHEADER, static_cast<curl_slist*>(lists.connect_headers));
    set(easy, CURLOPT_HEADEROPT, static_cast<long>(CURLHEADER_SEPARATE));
  }
  if (!exchange.address.empty()) {
    const std::string& address = exchange.address;
    append(lists.connect_to, address.contains(':') ? "::[" + address + "]:" : "::" + address + ":");
    set(easy, CURLOPT_CONNECT_TO, static_cast<curl_slist*>(lists.connect_to));
  }
}

void set_trace(void* easy, Exchange& exchange) {
  if (exchange.trace == nullptr) return;
  *exchange.trace = {.easy = easy, .is_verified = exchange.tls && exchange.tls->verifies()};
  set(easy, CURLOPT_FRESH_CONNECT, 1L);
  set(easy, CURLOPT_FORBID_REUSE, 1L);
  set(easy, CURLOPT_PREREQFUNCTION, &on_connected);
  set(easy, CURLOPT_PREREQDATA, exchange.trace);
}

void read_trace(void* easy, ExchangeTrace& trace) {
  const auto time = [easy](CURLINFO info) {
    curl_off_t microseconds = 0;
    curl().getinfo(easy, info, &microseconds);
    return Duration(std::chrono::microseconds(microseconds));
  };
  trace.easy = nullptr;
  trace.name_resolved = time(CURLINFO_NAMELOOKUP_TIME_T);
  trace.connected = time(CURLINFO_CONNECT_TIME_T);
  trace.tls_done = time(CURLINFO_APPCONNECT_TIME_T);
  trace.sending = time(CURLINFO_PRETRANSFER_TIME_T);
  trace.answered = time(CURLINFO_STARTTRANSFER_TIME_T);
  trace.ended = time(CURLINFO_TOTAL_TIME_T);
  long version = 0;
  curl().getinfo(easy, CURLINFO_HTTP_VERSION, &version);
  trace.http_version = version == CURL_HTTP_VERSION_1_0   ? 10
                       : version == CURL_HTTP_VERSION_1_1 ? 11
                       : version == CURL_HTTP_VERSION_2   ? 20
                                                          : 0;
}

long milliseconds_up(Duration duration) {
  return static_cast<long>(std::chrono::ceil<std::chrono::milliseconds>(duration).count());
}

// "127.0.0.1:80" of one end of the connection; empty when there was none.
std::string endpoint(void* easy, CURLINFO ip_info, CURLINFO port_info) {
  char* ip = nullptr;
  long port = 0;
  curl().getinfo(easy, ip_info, &ip);
  curl().getinfo(easy, port_info, &port);
  if (!ip || !*ip) return "";
  return join_host_port(ip, static_cast<uint16_t>(port));
}

// libcurl keeps a second buffer of this size for a paused answer.
long buffer_bytes_for(const Throttle* throttle) {
  if (throttle == nullptr) return 128 << 10;
  constexpr uint64_t held_max = 16 << 10;
  if (!throttle->is_one_of_hundreds()) return held_max;
  return std::max(static_cast<long>(bytes_of_share({.parts = 16384, .bytes_max = held_max})),
                  4L << 10);
}

}  // namespace

CurlLists::~CurlLists() {
  for (void* list : {headers, connect_headers, connect_to}) {
    if (list) curl().slist_free_all(static_cast<curl_slist*>(list));
  }
}

void prepare_easy(void* easy, Exchange& exchange, CurlLists& lists, char* error_buffer) {
  curl().reset(easy);
  set(easy, CURLOPT_URL, exchange.url.c_str());
  if (!exchange.unix_socket.empty())
    set(easy, CURLOPT_UNIX_SOCKET_PATH, exchange.unix_socket.c_str());
  set(easy, CURLOPT_PROTOCOLS_STR, "http,https");
  set(easy, CURLOPT_PATH_AS_IS, 1L);
  set(easy, CURLOPT_NOSIGNAL, 1L);
  set(easy, CURLOPT_NOPROGRESS, 1L);
  // Without this option, giving up on a slow name lookup would wait for the lookup's thread.
  set(easy, CURLOPT_QUICK_EXIT, 1L);
  set(easy, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
  set(easy, CURLOPT_MAXAGE_CONN, (milliseconds_up(exchange.idle_timeout) + 999) / 1000);
  set(easy, CURLOPT_BUFFERSIZE, buffer_bytes_for(exchange.throttle.get()));
  set(easy, CURLOPT_ERRORBUFFER, error_buffer);
  set<long>(easy, CURLOPT_HTTP_VERSION,
            exchange.allows_http2 ? CURL_HTTP_VERSION_2TLS : CURL_HTTP_VERSION_1_1);
  // A caller that wants the peer's address needs the current one, so connections aren't reused.
  if (exchange.wants_peer_address) set(easy, CURLOPT_FORBID_REUSE, 1L);
  set(easy, CURLOPT_CONNECTTIMEOUT_MS, 30'000L);
  if (exchange.timeout > Duration::zero()) {
    set(easy, CURLOPT_TIMEOUT_MS, milliseconds_up(exchange.timeout));
  }
  set(easy, CURLOPT_HEADERFUNCTION, &on_header);
  set(easy, CURLOPT_HEADERDATA, exchange.receiver);
  set(easy, CURLOPT_WRITEFUNCTION, &on_body);
  set(easy, CURLOPT_WRITEDATA, exchange.receiver);
  set(easy, CURLOPT_OPENSOCKETFUNCTION, &on_open_socket);
  set(easy, CURLOPT_OPENSOCKETDATA, &exchange);
  set_tls(easy, exchange);
  set_method_and_body(easy, exchange);
  set_headers(easy, exchange, lists);
  set_route(easy, exchange, lists);
  set_trace(easy, exchange);
}

void read_outcome(void* easy, int code, const char* error_buffer, Exchange& exchange) {
  exchange.curl_code = code;
  if (exchange.trace != nullptr) read_trace(easy, *exchange.trace);
  if (code == CURLE_OK) {
    if (exchange.wants_peer_address)
      exchange.peer_address = endpoint(easy, CURLINFO_PRIMARY_IP, CURLINFO_PRIMARY_PORT);
    return;
  }
  exchange.detail = error_buffer;
  long os_error = 0;
  curl().getinfo(easy, CURLINFO_OS_ERRNO, &os_error);
  exchange.os_error = static_cast<int>(os_error);
  curl().getinfo(easy, CURLINFO_SSL_VERIFYRESULT, &exchange.verify_result);
  if (exchange.proxy && exchange.proxy->scheme == "https" && exchange.handshakes == 1)
    curl().getinfo(easy, CURLINFO_PROXY_SSL_VERIFYRESULT, &exchange.verify_result);
  curl().getinfo(easy, CURLINFO_HTTP_CONNECTCODE, &exchange.proxy_status);
  exchange.local_address = endpoint(easy, CURLINFO_LOCAL_IP, CURLINFO_LOCAL_PORT);
  if (exchange.peer_address.empty()) {  // The connection was reused.
    exchange.peer_address = endpoint(easy, CURLINFO_PRIMARY_IP, CURLINFO_PRIMARY_PORT);
  }
  double elapsed = 0;
  curl().getinfo(easy, CURLINFO_TOTAL_TIME, &elapsed);
  exchange.timed_out = code == CURLE_OPERATION_TIMEDOUT && exchange.timeout > Duration::zero() &&
                       std::chrono::duration<double>(elapsed) >= exchange.timeout - Duration(5ms);
}

}  // namespace alloy::net

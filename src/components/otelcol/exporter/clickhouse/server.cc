#include "components/otelcol/exporter/clickhouse/server.h"

#include <array>

#include <fmt/format.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/text.h"
#include "components/otelcol/shared/exporting/http_poster.h"
#include "net/socket/dial.h"
#include "net/url.h"
#include "text/base64.h"
#include "text/number_text.h"

namespace alloy::otelcol::exporter_clickhouse {
namespace {

constexpr std::string_view driver_parameters[] = {
    "block_buffer_size", "client_info_product",      "compress",       "compress_level",
    "conn_max_lifetime", "connection_open_strategy", "debug",          "dial_timeout",
    "max_idle_conns",    "max_compression_buffer",   "max_open_conns", "read_timeout"};

Result<> apply_parameter(const std::string& name, const std::string& value, Address& address) {
  const bool is_on = value.empty() || value == "1" || ascii::lower(value) == "true";
  if (name == "secure") {
    if (is_on && !address.tls) address.tls.emplace();
  } else if (name == "skip_verify") {
    if (is_on && address.tls) address.tls->insecure_skip_verify = true;
  } else if (name == "username") {
    address.login.user = value;
  } else if (name == "password") {
    address.login.password = value;
  } else if (name == "database") {
    address.database = value;
  } else if (contains(driver_parameters, name)) {
    address.ignored.push_back(name);
  } else if (!name.empty() && std::ranges::all_of(name, [](char c) {
               return c == '_' || ascii::is_letter_or_digit(c);
             })) {
    address.settings[name] = value;
  } else {
    return fail("a parameter of the connection has a name that no setting has", ErrorKind::invalid);
  }
  return {};
}

class HttpServer final : public Server {
 public:
  HttpServer(std::unique_ptr<HttpPoster> poster, std::string url)
      : poster_(std::move(poster)), url_(std::move(url)) {}

  Task<std::optional<StatementFailure>> run(std::string_view statement, StopToken stop) override {
    const auto response = co_await poster_->send(
        {.url = url_, .body = statement, .content_type = "text/plain"}, std::move(stop));
    if (!response) co_return StatementFailure{.message = response.error().message()};
    // An insert has no result, so a response with a body comes from something other than
    // ClickHouse.
    const bool is_strange = statement.starts_with("INSERT") && !trim(response->body).empty();
    if (response->is_success() && !is_strange) co_return std::nullopt;
    const auto code = parse_integer(response->headers.get("X-ClickHouse-Exception-Code"));
    co_return StatementFailure{static_cast<int32_t>(code.value_or(0)),
                               fmt::format("the server answered {}: {}", response->status_line,
                                           abridged(trim(response->body))),
                               response->status == 413};
  }

 private:
  const std::unique_ptr<HttpPoster> poster_;
  const std::string url_;
};

// Each statement has a connection of its own, which costs little beside an insert.
class TcpServer final : public Server {
 public:
  TcpServer(net::DialOptions place, Login login, Duration timeout, AnyExecutor blocking)
      : place_(std::move(place)),
        login_(std::move(login)),
        timeout_(timeout),
        blocking_(std::move(blocking)) {}

  Task<std::optional<StatementFailure>> run(std::string_view statement, StopToken stop) override {
    auto last = co_await converse(statement, std::move(stop));
    if (!last) co_return StatementFailure{.message = last.error().message()};
    if (last->kind == ServerPacket::Kind::end_of_stream) co_return std::nullopt;
    co_return StatementFailure{last->code, fmt::format("code {}: {}", last->code, last->message)};
  }

 private:
  // Sends a statement and returns the server's final packet: end of stream, or an exception.
  Task<Result<ServerPacket>> converse(std::string_view statement, StopToken stop) {
    constexpr size_t packet_bytes_max = 1 << 20;
    const SteadyTime deadline =
        timeout_ > 0s ? real_clock().steady() + timeout_ : SteadyTime::max();
    CO_TRY(const auto connection, co_await net::dial(place_, blocking_, deadline, std::move(stop)));
    const std::string hello = hello_packet(login_);
    CO_TRY(co_await connection->write(hello));
    std::string received;
    std::array<char, 4096> buffer = {};
    for (bool has_asked = false; received.size() < packet_bytes_max;) {
      CO_TRY(auto packet, read_server_packet(received));
      if (!packet) {
        CO_TRY(const size_t size, co_await connection->read(buffer.data(), buffer.size()));
        if (size == 0) co_return fail("the server has closed the connection");
        received.append(buffer.data(), size);
        continue;
      }
      received.erase(0, packet->bytes);
      if (packet->kind == ServerPacket::Kind::exception) co_return *std::move(packet);
      if (has_asked && packet->kind == ServerPacket::Kind::end_of_stream) co_return *packet;
      if (has_asked == (packet->kind == ServerPacket::Kind::hello)) break;
      if (std::exchange(has_asked, true)) continue;
      const std::string query = query_packets(statement);
      CO_TRY(co_await connection->write(query));
    }
    co_return fail("the server doesn't speak ClickHouse's protocol over TCP");
  }

  const net::DialOptions place_;
  const Login login_;
  const Duration timeout_;
  const AnyExecutor blocking_;
};

}  // namespace

Result<Address> address_of(const Arguments& arguments) {
  constexpr std::string_view schemes[] = {"http", "https", "tcp", "clickhouse"};
  const auto url = net::parse_url(arguments.endpoint);
  if (!url || !contains(schemes, url->scheme) || url->host.empty() || url->host.contains(',')) {
    return fail(
        "endpoint must be a URL with one host and the scheme http, https, tcp or clickhouse",
        ErrorKind::invalid);
  }
  Address address{.is_http = url->scheme.starts_with("http"), .host = url->host};
  if (arguments.tls && arguments.tls->uses_tls() && url->scheme != "http")
    address.tls = arguments.tls;
  if (url->scheme == "https" && !address.tls) address.tls.emplace();
  if (url->has_user) address.login = {url->user, url->password.value_or("")};
  address.database = trim(url->path, "/");
  address.settings = {{"async_insert", arguments.async_insert ? "1" : "0"},
                      {"wait_for_async_insert", "1"},
                      {"date_time_input_format", "best_effort"},
                      // The tables of earlier releases of the Collector have fewer columns.
                      {"input_format_skip_unknown_fields", "1"}};
  // The map is sorted, so "secure" is applied before "skip_verify".
  std::map<std::string, std::string> parameters = arguments.connection_params;
  for (auto& parameter : net::parse_query(url->query)) parameters.insert(std::move(parameter));
  for (const auto& [name, value] : parameters) TRY(apply_parameter(name, value, address));
  if (!arguments.username.empty()) address.login.user = arguments.username;
  if (!arguments.password.empty()) address.login.password = arguments.password.value;
  if (address.database.empty() || arguments.database != "default")
    address.database = arguments.database.empty() ? "default" : arguments.database;
  if (!address.is_http && arguments.create_schema && !arguments.cluster_name.empty())
    return fail("creating tables on a cluster needs an endpoint for HTTP", ErrorKind::invalid);
  return address;
}

Result<std::unique_ptr<Server>> Server::create(const Address& address, const Arguments& arguments,
                                               const Options& component) {
  if (!address.is_http) {
    net::DialOptions place{.address = address.host,
                           .port_usual = static_cast<uint16_t>(address.tls ? 9440 : 9000)};
    if (address.tls) {
      TRY(place.tls, address.tls->options());
    }
    return std::make_unique<TcpServer>(std::move(place), address.login, arguments.timeout,
                                       component.executor.blocking());
  }
  // Without wait_end_of_query, the status would be sent before a long statement fails.
  HttpClientArguments client{.endpoint = fmt::format("{}://{}/?wait_end_of_query=1",
                                                     address.tls ? "https" : "http", address.host),
                             .tls = address.tls,
                             .timeout = arguments.timeout};
  if (arguments.compress == "none" || arguments.compress == "zstd")
    client.compression.text = arguments.compress;
  client.headers["Authorization"] =
      "Basic " +
      encode_base64(address.login.user + ":" + address.login.password, Base64Alphabet::standard);
  TRY(auto poster, HttpPoster::create(client, component));
  return std::make_unique<HttpServer>(std::move(poster), client.endpoint);
}

}  // namespace alloy::otelcol::exporter_clickhouse

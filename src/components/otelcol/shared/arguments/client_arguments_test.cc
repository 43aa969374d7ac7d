#include "components/otelcol/shared/arguments/client_arguments.h"

#include <doctest/doctest.h>

namespace alloy::otelcol {

TEST_CASE("headers of gRPC clients may be written with capitals") {
  const Identity identity{.uid = "1", .version = "v1", .user_agent = "Alloy"};
  GrpcClientSettings settings;
  settings.headers = {{"X-Scope-OrgID", "Tenant"}};
  const auto options = settings.options("localhost:4317", identity);
  REQUIRE(options);
  CHECK(options->metadata.begin()->name == "x-scope-orgid");
  CHECK(options->metadata.begin()->value == "Tenant");
}

TEST_CASE("a gRPC client goes without TLS only if it is insecure and its endpoint isn't https") {
  const auto uses_tls = [](std::string_view endpoint, std::optional<TlsClientArguments> tls) {
    return GrpcClientSettings{.tls = std::move(tls)}.options(endpoint, {}).value().tls.has_value();
  };
  const TlsClientArguments insecure{.insecure = true};
  CHECK(uses_tls("tempo:4317", std::nullopt));
  CHECK(uses_tls("http://tempo:4317", std::nullopt));
  CHECK(uses_tls("https://tempo:4317", insecure));
  CHECK_FALSE(uses_tls("tempo:4317", insecure));
  CHECK_FALSE(uses_tls("http://tempo:4317", insecure));
}

TEST_CASE("an HTTP client gets the times for its pings and idle connections") {
  HttpClientArguments arguments;
  CHECK(arguments.options({})->keep_alive.ping_after == 30s);
  arguments.http2_read_idle_timeout = 7s;
  arguments.http2_ping_timeout = 2s;
  arguments.idle_conn_timeout = 9s;
  const net::KeepAliveOptions times = arguments.options({})->keep_alive;
  CHECK(times.ping_after == 7s);
  CHECK(times.ping_timeout == 2s);
  CHECK(times.idle_timeout == 9s);
}

}  // namespace alloy::otelcol

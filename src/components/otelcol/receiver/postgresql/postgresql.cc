// otelcol.receiver.postgresql reports the statistics of a PostgreSQL server and its databases.
#include <fmt/format.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "components/otelcol/receiver/postgresql/catalog.h"
#include "components/otelcol/receiver/postgresql/statistics.h"
#include "components/otelcol/shared/arguments/tls_arguments.h"
#include "components/otelcol/shared/arguments/transport.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/postgres/connection.h"
#include "net/address.h"

namespace alloy::otelcol::receiver_postgresql {
namespace {

struct Arguments {
  std::string endpoint = "localhost:5432";
  SocketTransport transport = SocketTransport::tcp;
  std::string username;
  Secret password;
  std::vector<std::string> databases;
  std::vector<std::string> exclude_databases;
  std::optional<TlsClientArguments> tls;
  std::map<std::string, MetricSwitch> events;
  ScrapeSchedule timing = {.interval = 10s};
  Switches switches;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::endpoint>("endpoint", "Address of the server as host:port."),
        optional<&T::transport>("transport", "`tcp`, or `unix` if the host is a socket's folder."),
        required<&T::username>("username", "User name."),
        required<&T::password>("password", "Password."),
        optional<&T::databases>("databases", "Databases to report; by default, all."),
        optional<&T::exclude_databases>("exclude_databases", "Databases to leave out."),
        block<&T::tls>("tls", "TLS settings. Without them, TLS accepts any certificate."),
        optional<&T::events>("events", "The Collector's logs about queries. None can be enabled."),
        inlined<&T::timing>(), inlined<&T::switches>(),
        required_block<&T::output>("output", "Components that receive the metrics."));
  }
  Result<> validate() const;
  bool operator==(const Arguments&) const = default;

  ScrapeSchedule schedule() const { return timing; }
};

// The client library only takes files, and verifies the name that it connects to.
Result<> check_tls(const TlsClientArguments& tls) {
  const TlsSettings files = {.ca_file = tls.settings.ca_file,
                             .cert_file = tls.settings.cert_file,
                             .key_file = tls.settings.key_file};
  if (tls.settings == files && tls.server_name.empty()) return {};
  return fail("tls can only have insecure, insecure_skip_verify, ca_file, cert_file and key_file",
              ErrorKind::invalid);
}

Result<> Arguments::validate() const {
  const net::HostPortText address = net::split_at_port(endpoint);
  if (address.host.empty() || address.port.empty() || endpoint.contains("://"))
    return fail("endpoint must have the form host:port", ErrorKind::invalid);
  if (username.empty()) return fail("username must not be empty", ErrorKind::invalid);
  for (const auto& [name, given] : events) {
    if (!given.enabled) continue;
    return fail(fmt::format("the event {} is not supported: this receiver has no logs of query "
                            "samples and top queries; database_observability.postgres has them",
                            name),
                ErrorKind::invalid);
  }
  if (tls) TRY(check_tls(*tls));
  TRY(timing.validate());
  return switches.check(catalog);
}

Result<postgres::DataSource> data_source_of(const Arguments& arguments) {
  std::string text;
  const auto set = [&text](std::string_view keyword, std::string_view value) {
    if (value.empty()) return;
    text += fmt::format(" {}='", keyword);
    for (const char c : value)
      text += c == '\'' || c == '\\' ? std::string{'\\', c} : std::string{c};
    text += '\'';
  };
  const net::HostPortText address = net::split_at_port(arguments.endpoint);
  const bool lacks_slash =
      arguments.transport == SocketTransport::unix_socket && !address.host.starts_with('/');
  set("host", (lacks_slash ? "/" : "") + std::string(address.host));
  set("port", address.port);
  set("user", arguments.username);
  set("password", arguments.password.value);
  set("dbname", "postgres");
  const auto tls = arguments.tls.value_or(TlsClientArguments{.insecure_skip_verify = true});
  set("sslmode", !tls.uses_tls()            ? "disable"
                 : tls.insecure_skip_verify ? "require"
                                            : "verify-full");
  set("sslrootcert", tls.settings.ca_file);
  set("sslcert", tls.settings.cert_file);
  set("sslkey", tls.settings.key_file);
  return postgres::DataSource::parse(text);
}

// "localhost" would be the same on all machines, so it is replaced with the machine's name.
std::string instance_of(const std::string& endpoint) {
  const net::HostPortText address = net::split_at_port(endpoint);
  const std::string host(address.host);
  const bool is_local = ascii::lower(host) == "localhost" || net::is_loopback_ip(host);
  return fmt::format("{}:{}", is_local ? host_name() : host, address.port);
}

class PostgresScraper {
 public:
  using Arguments = receiver_postgresql::Arguments;
  static constexpr std::string_view type = "postgresql";

  PostgresScraper(const Options& options, Arguments arguments)
      : options_(options),
        arguments_(std::move(arguments)),
        identity_(identity_of(options)),
        start_(options.clock.wall()) {}

  Task<Scraped> scrape(StopToken stop) {
    const sql::Limits limits = {real_clock().steady() + arguments_.timing.collection_timeout(),
                                stop};
    const WallTime now = options_.clock.wall();
    auto scraped = co_await run_on_own_thread([&] { return measure(limits, now); });
    co_return scraped ? *std::move(scraped) : Scraped::of(std::unexpected(scraped.error()));
  }

 private:
  // Makes sure that the kept connection works, and returns the databases to report.
  Result<std::vector<std::string>> reach(const postgres::DataSource& source,
                                         const sql::Limits& limits) {
    Result<std::vector<std::string>> names = fail("not connected");
    if (connection_ != nullptr) {
      connection_->set_limits(limits);
      names = list_databases(*connection_);
    }
    if (!names) {
      connection_.reset();
      TRY(connection_, postgres::connect(source, limits));
      TRY(names, list_databases(*connection_));
    }
    if (!arguments_.databases.empty()) names = arguments_.databases;
    std::erase_if(*names, [this](const std::string& name) {
      return contains(arguments_.exclude_databases, name);
    });
    return names;
  }

  Result<Scraped> measure(const sql::Limits& limits, WallTime now) {
    TRY(const postgres::DataSource source, data_source_of(arguments_));
    TRY(const std::vector<std::string> databases, reach(source, limits));
    SwitchedMetricsBuilder builder(catalog, arguments_.switches, {identity_.version, start_, now});
    Scraped scraped;
    const Report report = {instance_of(arguments_.endpoint), builder, scraped};
    report_server(*connection_, databases, report);
    for (const std::string& name : databases) {
      if (name == source.get("dbname")) {
        report_database(*connection_, name, report);
        continue;
      }
      // These connections aren't kept, since each would keep its database from being dropped.
      const auto other = postgres::connect(source.with_database(name), limits);
      if (other) {
        report_database(**other, name, report);
      } else {
        scraped.note("database " + name, std::unexpected(other.error()));
      }
    }
    scraped.metrics = builder.build();
    return scraped;
  }

  const Options& options_;
  const Arguments arguments_;
  const Identity identity_;
  const WallTime start_;
  std::unique_ptr<sql::Connection> connection_;  // Connected to the database "postgres".
};

}  // namespace
}  // namespace alloy::otelcol::receiver_postgresql

namespace alloy {

extern constexpr ComponentType otelcol_receiver_postgresql = {
    .name = "otelcol.receiver.postgresql",
    .doc = "Reports the statistics of a PostgreSQL server, its databases, tables and indexes.",
    .stability = Stability::experimental,
    .is_ours = true,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_postgresql::Arguments>,
    .create = create<otelcol::ScrapingReceiver<otelcol::receiver_postgresql::PostgresScraper>>,
};

}  // namespace alloy

// prometheus.exporter.snowflake exposes what a Snowflake account says of its use.
#include "base/executor.h"
#include "base/file.h"
#include "components/prometheus/exporter/snowflake/queries.h"
#include "components/prometheus/exporter/snowflake/session.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/side_by_side.h"

namespace alloy::prometheus::exporter_snowflake {
namespace {

constexpr size_t queries_at_once_max = 10;

struct Arguments {
  std::string account_name;
  std::string username;
  Secret password;
  std::string private_key_path;
  Secret private_key_password;
  std::string role = "ACCOUNTADMIN";
  std::string warehouse;
  bool exclude_deleted_tables = false;
  bool enable_tracing = false;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::account_name>("account_name", "Name of the account, as in its address."),
        required<&T::username>("username", "Name of the user."),
        optional<&T::password>("password", "Password of the user."),
        optional<&T::private_key_path>("private_key_path",
                                       "Path of a private key, to use instead of the password."),
        optional<&T::private_key_password>("private_key_password", "Password of the key."),
        optional<&T::role>("role", "Role to use."),
        required<&T::warehouse>("warehouse", "Warehouse that runs the queries."),
        optional<&T::exclude_deleted_tables>("exclude_deleted_tables",
                                             "Whether to exclude deleted tables."),
        optional<&T::enable_tracing>("enable_tracing", "Whether Snowflake's driver logs its calls.")
            .ignored("No driver of Snowflake is used."));
  }
  Result<> check() const {
    if (account_name.empty()) return fail("account_name must be specified");
    if (username.empty()) return fail("username must be specified");
    if (password.empty() && private_key_path.empty())
      return fail("password or private_key must be specified");
    if (!password.empty() && !private_key_path.empty())
      return fail("only one of password and private_key_path can be used");
    if (role.empty()) return fail("role must be specified");
    if (warehouse.empty()) return fail("warehouse must be specified");
    return {};
  }
};

class Snowflake final : public MetricsSource {
 public:
  Snowflake(Arguments arguments, std::shared_ptr<net::HttpClient> client, const Options& options)
      : arguments_(std::move(arguments)),
        client_(std::move(client)),
        blocking_(options.executor.blocking()),
        problems_(options.logger) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  Task<Result<std::shared_ptr<Session>>> open(Scrape scrape);

  const Arguments arguments_;
  const std::shared_ptr<net::HttpClient> client_;
  const AnyExecutor blocking_;
  Problems problems_;
};

Task<Result<std::shared_ptr<Session>>> Snowflake::open(Scrape scrape) {
  Login login{.address = address_of(arguments_.account_name),
              .account = arguments_.account_name,
              .user = arguments_.username,
              .password = arguments_.password.value,
              .key_password = arguments_.private_key_password.value,
              .role = arguments_.role,
              .warehouse = arguments_.warehouse};
  if (!arguments_.private_key_path.empty()) {
    CO_TRY(login.private_key, co_await run_blocking(blocking_, [this] {
             return read_file(arguments_.private_key_path);
           }));
  }
  co_return co_await Session::open(std::move(login), client_, scrape.deadline, scrape.stop);
}

Task<Result<>> Snowflake::collect(Scrape scrape, Metrics* out) {
  const auto session = co_await open(scrape);
  problems_.note("the account", session ? Result<>() : std::unexpected(session.error()));
  bool is_up = session.has_value();
  if (session) {
    const auto tables = table_queries(!arguments_.exclude_deleted_tables);
    std::vector<sql::Query> asked(queries().begin(), queries().end());
    asked.insert(asked.end(), tables.begin(), tables.end());
    co_await run_side_by_side(asked.size(), queries_at_once_max, [&](size_t i) -> Task<> {
      const auto rows =
          co_await (*session)->query(std::string(asked[i].query), scrape.deadline, scrape.stop);
      problems_.note(asked[i].collector, rows ? Result<>() : std::unexpected(rows.error()));
      if (rows) sql::add_rows(*rows, asked[i], {}, *out);
      is_up &= rows.has_value();
    });
    co_await (*session)->close();
  }
  out->gauge("snowflake_up", "Whether everything could be asked.", {}, is_up ? 1 : 0);
  co_return Result<>();
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  TRY(arguments.check());
  TRY(std::shared_ptr<net::HttpClient> client,
      net::HttpClient::create(options.executor.any(), {.proxy = {.from_environment = true}}));
  const std::string instance = arguments.account_name;
  return Exporter{
      .instance = instance,
      .source = std::make_shared<Snowflake>(std::move(arguments), std::move(client), options),
      .program = "snowflake"};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_snowflake

namespace alloy {

extern constexpr ComponentType prometheus_exporter_snowflake =
    exporter_type<prometheus::exporter_snowflake::Arguments, prometheus::exporter_snowflake::make,
                  &prometheus::exporter_snowflake::Arguments::check>(
        "prometheus.exporter.snowflake", "Exports the usage of a Snowflake account.");

}  // namespace alloy

#include "components/shared/mysql/source.h"

#include <cstdlib>

#include <fmt/format.h>

#include "base/executor.h"
#include "components/shared/mysql/collectors.h"
#include "components/shared/mysql/connection.h"

namespace alloy::mysql {
namespace {

constexpr const char* environment_name = "MYSQLD_EXPORTER_DATA_SOURCE_NAME";

double seconds_since(SteadyTime start) {
  return std::chrono::duration<double>(real_clock().steady() - start).count();
}

// Adds the settings of the session for a scrape.
DataSource with_settings(DataSource source, const ExporterArguments& arguments) {
  if (arguments.enable_lock_wait_timeout)
    source.variables.emplace("lock_wait_timeout", std::to_string(arguments.lock_wait_timeout));
  if (arguments.log_slow_filter)
    source.variables.emplace("log_slow_filter", "'tmp_table_on_disk,filesort_on_disk'");
  return source;
}

}  // namespace

Result<std::shared_ptr<Source>> Source::create(ExporterArguments arguments, const Logger& logger) {
  std::string name = arguments.data_source_name.value;
  if (name.empty()) {
    const char* known = std::getenv(environment_name);
    if (known == nullptr || *known == '\0')
      return fail(
          fmt::format("cannot create mysqld_exporter; neither "
                      "mysqld_exporter.data_source_name or ${} is set",
                      environment_name));
    name = known;
  }
  TRY(DataSource data_source, DataSource::parse(name));
  std::vector<std::string> unknown;
  auto collectors = choose_collectors(arguments, unknown);
  for (const std::string& collector : unknown)
    logger.warn("unknown collector, ignoring it", {{"name", collector}});
  data_source = with_settings(std::move(data_source), arguments);
  return std::shared_ptr<Source>(
      new Source(std::move(arguments), std::move(data_source), std::move(collectors), logger));
}

Source::Source(ExporterArguments arguments, DataSource data_source,
               std::vector<std::string_view> collectors, Logger logger)
    : arguments_(std::move(arguments)),
      data_source_(std::move(data_source)),
      collectors_(std::move(collectors)),
      problems_(std::move(logger)) {}

Task<Result<>> Source::collect(Scrape scrape, Metrics* out) {
  const sql::Limits limits{.deadline = scrape.deadline, .stop = scrape.stop};
  co_return co_await run_on_own_thread([this, &limits, out] {
    read(limits, *out);
    return Result<>();
  });
}

void Source::read(const sql::Limits& limits, Metrics& out) {
  const SteadyTime start = real_clock().steady();
  const auto connection = connect(data_source_, limits);
  problems_.note("the connection",
                 connection ? Result<>() : Result<>(std::unexpected(connection.error())));
  out.gauge("mysql_up", "Whether the MySQL server is up.", {}, connection ? 1 : 0);
  if (!connection) return;
  constexpr std::string_view duration_name = "mysql_exporter_collector_duration_seconds";
  constexpr std::string_view duration_help = "Collector time duration.";
  out.gauge(duration_name, duration_help, {{"collector", "connection"}}, seconds_since(start));
  for (const std::string_view collector : collectors_) {
    const SteadyTime asked = real_clock().steady();
    const std::string label = fmt::format("collect.{}", collector);
    const auto done = mysql::collect(collector, **connection, arguments_, out);
    problems_.note(collector, done);
    out.gauge(duration_name, duration_help, {{"collector", label}}, seconds_since(asked));
    out.gauge("mysql_exporter_collector_success", "mysqld_exporter: Whether a collector succeeded.",
              {{"collector", label}}, done ? 1 : 0);
  }
}

}  // namespace alloy::mysql

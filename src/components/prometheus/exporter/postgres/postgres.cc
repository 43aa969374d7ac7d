// prometheus.exporter.postgres exposes what PostgreSQL servers say of themselves.
#include "components/shared/exporter/client_library.h"
#include "components/shared/postgres/connection.h"
#include "components/shared/postgres/source.h"

namespace alloy::prometheus::exporter_postgres {
namespace {

using Arguments = postgres::ExporterArguments;

Result<Exporter> make(Arguments arguments, const Options& options) {
  report_client_library(postgres::check_library(), options);
  TRY(auto source, postgres::Source::create(std::move(arguments), options.logger));
  const auto& servers = source->data_sources();
  return Exporter{
      .instance = servers.size() == 1 ? servers.front().instance() : options.global_id(),
      .source = std::move(source),
      .program = "postgres_exporter"};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_postgres

namespace alloy {

extern constexpr ComponentType prometheus_exporter_postgres =
    exporter_type<prometheus::exporter_postgres::Arguments, prometheus::exporter_postgres::make>(
        "prometheus.exporter.postgres", "Exports the statistics of PostgreSQL servers.");

}  // namespace alloy

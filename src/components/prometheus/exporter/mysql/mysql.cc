// prometheus.exporter.mysql exposes what a MySQL or MariaDB server says of itself.
#include "components/shared/exporter/client_library.h"
#include "components/shared/mysql/connection.h"
#include "components/shared/mysql/source.h"

namespace alloy::prometheus::exporter_mysql {
namespace {

using Arguments = mysql::ExporterArguments;

Result<Exporter> make(Arguments arguments, const Options& options) {
  report_client_library(mysql::check_library(), options);
  TRY(auto source, mysql::Source::create(std::move(arguments), options.logger));
  const std::string instance = source->data_source().instance();
  return Exporter{.instance = instance, .source = std::move(source), .program = "mysqld_exporter"};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_mysql

namespace alloy {

extern constexpr ComponentType prometheus_exporter_mysql =
    exporter_type<prometheus::exporter_mysql::Arguments, prometheus::exporter_mysql::make>(
        "prometheus.exporter.mysql", "Exports the statistics of a MySQL or MariaDB server.");

}  // namespace alloy

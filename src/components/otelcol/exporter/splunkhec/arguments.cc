#include "components/otelcol/exporter/splunkhec/arguments.h"

#include <fmt/format.h>

namespace alloy::otelcol::exporter_splunkhec {

Result<> SplunkArguments::validate() const {
  constexpr uint64_t content_length_limit = 838'860'800;  // This is Splunk's own limit.
  if (token.value.empty()) return fail("missing splunk token", ErrorKind::invalid);
  if (!log_data_enabled && !profiling_data_enabled) {
    return fail("at least one of log_data_enabled or profiling_data_enabled must be enabled",
                ErrorKind::invalid);
  }
  for (const auto& [name, length] :
       {std::pair{"max_content_length_logs", max_content_length_logs},
        std::pair{"max_content_length_metrics", max_content_length_metrics},
        std::pair{"max_content_length_traces", max_content_length_traces}}) {
    if (length <= content_length_limit) continue;
    return fail(fmt::format("{} must be less than {}", name, content_length_limit),
                ErrorKind::invalid);
  }
  return {};
}

}  // namespace alloy::otelcol::exporter_splunkhec

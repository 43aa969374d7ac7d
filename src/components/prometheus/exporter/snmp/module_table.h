// Reads the table of a built-in module. modules/README.md describes the format.
#pragma once

#include "components/prometheus/exporter/snmp/modules.h"

namespace alloy::prometheus::exporter_snmp {

// Parses the table of an SNMP module. Errors name the line.
Result<Module> read_module_table(std::string_view text);

}  // namespace alloy::prometheus::exporter_snmp

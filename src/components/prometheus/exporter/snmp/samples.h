// Turns what a device answered into metrics, as a module describes them.
#pragma once

#include "components/prometheus/exporter/snmp/device.h"
#include "components/shared/exporter/metrics.h"

namespace alloy::prometheus::exporter_snmp {

// Converts the SNMP values to metrics, and omits those that can't be parsed.
void add_samples(const Module& module, const Values& values, Metrics& out);

}  // namespace alloy::prometheus::exporter_snmp

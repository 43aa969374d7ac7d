// Gets from a device what a module asks for.
#pragma once

#include <map>

#include "components/prometheus/exporter/snmp/modules.h"
#include "components/prometheus/exporter/snmp/protocol/snmp_client.h"

namespace alloy::prometheus::exporter_snmp {

using Values = std::map<ObjectId, net::SnmpVariable>;

// Everything at the module's objects. The client is the module's alone.
Task<Result<Values>> read_device(net::SnmpClient* client, std::shared_ptr<const Module> module,
                                 int version, WalkSettings settings);

}  // namespace alloy::prometheus::exporter_snmp

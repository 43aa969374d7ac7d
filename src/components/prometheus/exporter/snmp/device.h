// Gets from a device what a module asks for.
#pragma once

#include <map>

#include "components/prometheus/exporter/snmp/modules.h"
#include "components/prometheus/exporter/snmp/protocol/snmp_client.h"

namespace alloy::prometheus::exporter_snmp {

using Values = std::map<ObjectId, net::SnmpVariable>;

// Reads the values of all the module's objects. No other module may use the client meanwhile.
Task<Result<Values>> read_device(net::SnmpClient* client, std::shared_ptr<const Module> module,
                                 int version, WalkSettings settings);

}  // namespace alloy::prometheus::exporter_snmp

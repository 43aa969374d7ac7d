// The fields of a record's line: those of the item, and those of the page that sent it.
#pragma once

#include "wire/faro_fields.h"

namespace alloy::otelcol::receiver_faro {

wire::FaroFields describe_item(const wire::FaroLog& log);
wire::FaroFields describe_item(const wire::FaroException& exception);
wire::FaroFields describe_item(const wire::FaroMeasurement& measurement);
wire::FaroFields describe_item(const wire::FaroEvent& event);
wire::FaroFields describe_page(const wire::FaroMeta& meta);

// Returns the same hash for exceptions that differ only in addresses, ids, places and times.
uint64_t group_of(const wire::FaroException& exception);

}  // namespace alloy::otelcol::receiver_faro

// The values of a device as the texts of labels.
#pragma once

#include <span>

#include "components/prometheus/exporter/snmp/modules.h"
#include "components/prometheus/exporter/snmp/protocol/snmp_message.h"

namespace alloy::prometheus::exporter_snmp {

// Returns the type of an address or port from the number that gives its kind, such as 1 for IPv4.
// Returns nothing if the kind is unknown.
std::optional<ValueType> find_type(ValueType type, int64_t kind);

std::string text_of(const net::SnmpVariable& variable, ValueType type, const EnumValues& values);

// Removes one part of a table index from the front of `numbers`, and returns it as text. Missing
// numbers count as zeros.
std::string take_index(std::span<const uint32_t>& numbers, const Index& index);

// Converts the eight or eleven bytes of a DateAndTime (RFC 2579) to Unix seconds.
std::optional<double> read_date(std::string_view bytes);
// The first half of an NTP timestamp has the seconds since 1900.
std::optional<double> read_ntp_time(std::string_view bytes);
// Parses a date in any other format; `pattern` is a format for strptime().
std::optional<double> read_patterned_date(const std::string& text, const std::string& pattern);

}  // namespace alloy::prometheus::exporter_snmp

// The names that RFC 1035 and its followers give to types, classes and answers of the DNS.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace alloy::prometheus::exporter_blackbox {

std::optional<uint16_t> dns_type_number(std::string_view name);
std::optional<uint16_t> dns_class_number(std::string_view name);
std::optional<int> dns_answer_number(std::string_view name);  // Returns 3 for "NXDOMAIN".

// Types and classes without a name become "TYPE65280" or "CLASS7" (RFC 3597).
std::string dns_type_name(uint16_t type);
std::string dns_class_name(uint16_t number);
std::string dns_answer_name(int code);

}  // namespace alloy::prometheus::exporter_blackbox

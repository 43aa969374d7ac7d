// In a log with several tenants, each record starts with the length and name of its tenant.
#pragma once

#include <span>
#include <string>
#include <string_view>

namespace alloy::outgoing {

struct Envelope {
  std::string_view tenant;
  std::string_view request;
};

// Splits a payload into tenant and request. Both are empty if the payload is too short.
Envelope open_envelope(std::string_view payload);
// Returns the size of the header before a tenant's requests.
size_t envelope_size(std::string_view tenant);
// Writes the header with the tenant's name, and returns its size.
size_t write_envelope(std::string_view tenant, std::span<char> out);

}  // namespace alloy::outgoing

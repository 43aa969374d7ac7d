// What a sender has yet to send, and how far it may go, for each tenant. See BacklogOrder.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace alloy::outgoing {

struct Backlog {
  int64_t oldest_ms = 0;    // When the oldest request was appended to its log.
  uint64_t deliveries = 0;  // Changes with each request that the endpoint accepts.

  bool operator==(const Backlog&) const = default;
};
// The key is the tenant. Records that haven't been read have none, and may belong to any tenant.
using Backlogs = std::map<std::optional<std::string>, Backlog>;

// These functions convert backlogs to and from the text that the nodes exchange.
std::string write_backlogs(const Backlogs& backlogs, size_t bytes_max);
Backlogs read_backlogs(std::string_view text);

// Holds the earliest of the times that were given for each tenant.
class TenantTimes {
 public:
  // A time without a tenant applies to all tenants.
  void lower(const std::optional<std::string>& tenant, int64_t time_ms);
  // The following functions return INT64_MAX if no time applies.
  int64_t of(const std::string& tenant) const;
  int64_t earliest() const { return earliest_ms_; }

  bool operator==(const TenantTimes&) const = default;

 private:
  std::map<std::string, int64_t> of_tenant_ms_;
  int64_t of_all_ms_ = INT64_MAX;
  int64_t earliest_ms_ = INT64_MAX;
};

}  // namespace alloy::outgoing

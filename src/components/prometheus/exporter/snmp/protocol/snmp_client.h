// Asks an SNMP agent over UDP, in all three versions of the protocol.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "components/prometheus/exporter/snmp/protocol/snmp_security.h"
#include "net/socket/udp_client.h"

namespace alloy::net {

struct SnmpOptions {
  std::string address;  // The agent's "host:port".
  int version = 2;      // The SNMP version: 1, 2 or 3.
  std::string community;
  std::shared_ptr<const SnmpUser> user;  // Only for version 3.
  std::string context;
  int retries = 3;
  Duration timeout = 5s;  // The timeout per attempt.
  SteadyTime deadline;
  StopToken stop;
};

class SnmpClient {
 public:
  static Task<Result<std::unique_ptr<SnmpClient>>> connect(SnmpOptions options,
                                                           AnyExecutor blocking);

  // Sends a query, again if need be, and waits for its answer.
  Task<Result<SnmpPdu>> ask(SnmpPdu query);

  struct Counts {
    uint64_t packets = 0;  // Packets sent, including retries.
    uint64_t retries = 0;
    std::vector<double> seconds;  // The duration of each response.
  };
  const Counts& counts() const { return counts_; }

 private:
  explicit SnmpClient(SnmpOptions options) : options_(std::move(options)) {}
  Result<std::string> write(const SnmpPdu& pdu);
  Result<SnmpPdu> read(std::string_view message);
  // Sends the query, and repeats it until a matching response arrives.
  Task<Result<SnmpPdu>> exchange(SnmpPdu query, bool is_discovery);
  Task<Result<SnmpPdu>> wait(int32_t id);

  const SnmpOptions options_;
  std::unique_ptr<UdpClient> socket_;
  std::optional<SnmpSecurity> security_;
  int32_t last_id_ = 0;
  Counts counts_;
};

}  // namespace alloy::net

#include "components/prometheus/exporter/snmp/protocol/snmp_client.h"

#include <algorithm>
#include <random>

#include <fmt/format.h>

namespace alloy::net {
namespace {

constexpr uint16_t port_usual = 161;
constexpr int32_t not_in_time_window = 2;  // The second-to-last number of the report's OID.

// 1.3.6.1.6.3.15.1.1.N.0 says why the agent refuses (RFC 3414, section 5).
int32_t reason_of(const SnmpPdu& report) {
  if (report.variables.empty() || report.variables[0].id.size() < 2) return 0;
  return static_cast<int32_t>(report.variables[0].id[report.variables[0].id.size() - 2]);
}

std::string_view reason_text(int32_t reason) {
  constexpr std::string_view reasons[] = {"",
                                          "unsupported security level",
                                          "not in time window",
                                          "unknown user name",
                                          "unknown engine id",
                                          "wrong digest",
                                          "decryption error"};
  return reason > 0 && reason <= 6 ? reasons[reason] : "the agent refuses the question";
}

}  // namespace

Task<Result<std::unique_ptr<SnmpClient>>> SnmpClient::connect(SnmpOptions options,
                                                              AnyExecutor blocking) {
  std::unique_ptr<SnmpClient> client(new SnmpClient(std::move(options)));
  const SnmpOptions& given = client->options_;
  CO_TRY(client->socket_,
         co_await UdpClient::connect(given.address, port_usual, std::move(blocking)));
  client->last_id_ = static_cast<int32_t>(std::random_device()() & 0x3fffffff);
  if (given.version == 3) {
    client->security_.emplace(given.user, given.context);
    CO_TRY(co_await client->exchange({}, true));
    if (!client->security_->knows_engine()) co_return fail("the agent doesn't say who it is");
  }
  co_return client;
}

Result<std::string> SnmpClient::write(const SnmpPdu& pdu) {
  if (security_) return security_->write(pdu);
  return write_snmp_message(options_.version == 1 ? 0 : 1, options_.community, pdu);
}

Result<SnmpPdu> SnmpClient::read(std::string_view message) {
  return security_ ? security_->read(message) : read_snmp_message(message);
}

Task<Result<SnmpPdu>> SnmpClient::wait(int32_t id) {
  const SteadyTime deadline = std::min(options_.deadline, real_clock().steady() + options_.timeout);
  while (true) {
    CO_TRY(const std::string message, co_await socket_->receive(deadline, options_.stop));
    auto pdu = read(message);
    if (!pdu) co_return std::unexpected(std::move(pdu).error());
    // Late answers to earlier requests are skipped. A report may lack the request's id.
    if (pdu->request_id == id || pdu->type == SnmpPdu::Type::report) co_return pdu;
  }
}

Task<Result<SnmpPdu>> SnmpClient::exchange(SnmpPdu query, bool is_discovery) {
  Result<SnmpPdu> answer = fail("no answer");
  for (int turn = 0; turn <= options_.retries; ++turn) {
    query.request_id = ++last_id_;
    Result<std::string> message =
        is_discovery ? security_->write_discovery(query.request_id) : write(query);
    if (!message) co_return std::unexpected(message.error());
    const SteadyTime start = real_clock().steady();
    ++counts_.packets;
    if (turn > 0) ++counts_.retries;
    if (auto sent = socket_->send(*message); !sent)
      co_return std::unexpected(std::move(sent).error());
    answer = co_await wait(query.request_id);
    if (answer) {
      counts_.seconds.push_back(
          std::chrono::duration<double>(real_clock().steady() - start).count());
      co_return answer;
    }
    if (answer.error().kind() != ErrorKind::timeout || real_clock().steady() >= options_.deadline)
      break;
  }
  if (answer.error().kind() == ErrorKind::timeout)
    co_return fail(fmt::format("request timeout (after {} retries)", counts_.retries),
                   ErrorKind::timeout);
  co_return answer;
}

Task<Result<SnmpPdu>> SnmpClient::ask(SnmpPdu query) {
  for (int turn = 0;; ++turn) {
    CO_TRY(SnmpPdu answer, co_await exchange(query, false));
    if (answer.type != SnmpPdu::Type::report) co_return answer;
    // A "not in time window" report has the agent's time, so the request is retried once with that.
    const int32_t reason = reason_of(answer);
    if (reason != not_in_time_window || turn > 0)
      co_return fail(std::string(reason_text(reason)), ErrorKind::invalid);
  }
}

}  // namespace alloy::net

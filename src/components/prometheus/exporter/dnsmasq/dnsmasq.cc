// prometheus.exporter.dnsmasq exposes dnsmasq's counters and its DHCP leases.
#include <array>
#include <bitset>

#include "base/executor.h"
#include "base/file.h"
#include "base/text.h"
#include "components/prometheus/exporter/dnsmasq/counters.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/scrape_thread.h"
#include "net/socket/udp_client.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_dnsmasq {
namespace {

constexpr Duration answer_timeout = 2s;

struct Arguments {
  std::string address = "localhost:53";
  std::string leases_file = "/var/lib/misc/dnsmasq.leases";
  bool expose_leases = false;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(optional<&T::address>("address", "Address of dnsmasq's DNS server."),
                  optional<&T::leases_file>("leases_file", "Path of dnsmasq's file with leases."),
                  optional<&T::expose_leases>(
                      "expose_leases", "Whether to export each lease as a separate metric."));
  }
};

struct Counter {
  std::string_view name;
  std::string_view help;
};

constexpr std::array<Counter, 6> counters = {
    {{"cachesize", "configured size of the DNS cache"},
     {"insertions", "DNS cache insertions"},
     {"evictions",
      "DNS cache exictions: numbers of entries which replaced an unexpired cache entry"},
     {"misses", "DNS cache misses: queries which had to be forwarded"},
     {"hits", "DNS queries answered locally (cache hits)"},
     {"auth", "DNS queries for authoritative zones"}}};

// There is one DNS query per counter, and one for the upstream servers.
constexpr size_t questions = counters.size() + 1;
// Limits the messages read, which may include late answers to earlier scrapes.
constexpr size_t messages_max = 10 * questions;

class Dnsmasq final : public MetricsSource {
 public:
  Dnsmasq(Arguments arguments, const Options& options)
      : arguments_(std::move(arguments)),
        blocking_(options.executor.blocking()),
        problems_(options.logger) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  // The answers in the order of the queries. Without any answer, all of them fail.
  using Answers = std::array<Result<std::vector<std::string>>, questions>;
  Task<Result<Answers>> ask(Scrape scrape);
  Task<Result<>> read_counters(Scrape scrape, Metrics* out);

  const Arguments arguments_;
  const AnyExecutor blocking_;
  Problems problems_;
  std::atomic<uint16_t> last_id_ = 0;
};

// Sends all DNS queries at once, so that the answers take a single wait.
Task<Result<Dnsmasq::Answers>> Dnsmasq::ask(Scrape scrape) {
  CO_TRY(const auto client, co_await net::UdpClient::connect(arguments_.address, 53, blocking_));
  const auto first_id = static_cast<uint16_t>(last_id_.fetch_add(questions) + 1);
  for (size_t i = 0; i < questions; ++i) {
    const std::string_view name = i < counters.size() ? counters[i].name : "servers";
    const auto id = static_cast<uint16_t>(first_id + i);
    CO_TRY(const std::string query, write_query(std::string(name) + ".bind", id));
    CO_TRY(client->send(query));
  }
  const SteadyTime deadline = std::min(scrape.deadline, real_clock().steady() + answer_timeout);
  Answers answers;
  answers.fill(fail("no answer"));
  std::bitset<questions> answered;
  for (size_t i = 0; i < messages_max && !answered.all(); ++i) {
    const auto message = co_await client->receive(deadline, scrape.stop);
    if (!message) {
      for (size_t number = 0; number < questions; ++number)
        if (!answered[number]) answers[number] = std::unexpected(message.error());
      break;
    }
    const uint16_t id = answered_id(*message);
    const auto number = static_cast<uint16_t>(id - first_id);
    if (number >= questions || answered[number]) continue;
    answers[number] = read_answer(*message, id);
    answered.set(number);
  }
  co_return answers;
}

Task<Result<>> Dnsmasq::read_counters(Scrape scrape, Metrics* out) {
  CO_TRY(const Answers answers, co_await ask(std::move(scrape)));
  for (size_t i = 0; i < counters.size(); ++i) {
    const auto& [name, help] = counters[i];
    CO_TRY(const auto& texts, answers[i]);
    const auto value = texts.size() == 1 ? parse_double(texts[0]) : std::nullopt;
    if (!value) co_return fail("dnsmasq doesn't tell " + std::string(name));
    out->gauge("dnsmasq_" + std::string(name), help, {}, *value);
  }
  // "192.0.2.1#53 120 3": how many queries a server got, and how many failed.
  CO_TRY(const auto& servers, answers.back());
  for (const std::string& server : servers) {
    const auto words = split(server, ' ');
    if (words.size() != 3) continue;
    out->gauge("dnsmasq_servers_queries", "DNS queries on upstream server", {{"server", words[0]}},
               parse_double(words[1]).value_or(0));
    out->gauge("dnsmasq_servers_queries_failed", "DNS queries failed on upstream server",
               {{"server", words[0]}}, parse_double(words[2]).value_or(0));
  }
  co_return Result<>();
}

// Each lease is a line: when it ends (0: never), MAC address, IP address, name, client id.
void add_leases(std::string_view text, bool with_each, Metrics& out) {
  double count = 0;
  for (const std::string_view line : split(text, '\n')) {
    const auto words = split(trim(line), ' ');
    const auto expiry = words.size() == 5 ? parse_integer(words[0]) : std::nullopt;
    if (!expiry) continue;  // Skips the "duid …" line, which identifies the server.
    ++count;
    if (with_each)
      out.gauge("dnsmasq_lease_expiry", "Expiry time for active DHCP leases",
                {{"mac_addr", words[1]},
                 {"ip_addr", words[2]},
                 {"computer_name", words[3]},
                 {"client_id", words[4]}},
                static_cast<double>(*expiry));
  }
  out.gauge("dnsmasq_leases", "Number of DHCP leases handed out", {}, count);
}

Task<Result<>> Dnsmasq::collect(Scrape scrape, Metrics* out) {
  problems_.note("the server", co_await read_counters(std::move(scrape), out));
  const auto leases =
      co_await run_blocking(blocking_, [path = arguments_.leases_file] { return read_file(path); });
  // The file doesn't exist before the first lease.
  const bool is_readable = leases || leases.error().kind() == ErrorKind::not_found;
  problems_.note("the leases",
                 is_readable ? Result<>() : Result<>(std::unexpected(leases.error())));
  if (is_readable) add_leases(leases.value_or(""), arguments_.expose_leases, *out);
  co_return Result<>();
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  const std::string instance = arguments.address;
  return Exporter{.instance = instance,
                  .source = std::make_shared<Dnsmasq>(std::move(arguments), options),
                  .program = "dnsmasq_exporter",
                  .strand = scraping_strand(options.services, options.executor)};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_dnsmasq

namespace alloy {

extern constexpr ComponentType prometheus_exporter_dnsmasq =
    exporter_type<prometheus::exporter_dnsmasq::Arguments, prometheus::exporter_dnsmasq::make>(
        "prometheus.exporter.dnsmasq", "Exports the counters and leases of a dnsmasq server.");

}  // namespace alloy

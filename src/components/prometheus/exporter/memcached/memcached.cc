// prometheus.exporter.memcached exposes the statistics of a memcached server.
#include "components/prometheus/exporter/memcached/statistics.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/scrape_thread.h"
#include "components/shared/http_client_arguments.h"
#include "net/socket/dial.h"

namespace alloy::prometheus::exporter_memcached {
namespace {

constexpr size_t answer_size_max = 4 << 20;
constexpr uint16_t port_usual = 11211;

struct Arguments {
  std::string address = "localhost:11211";
  Duration timeout = 1s;
  std::optional<TlsClientArguments> tls;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(optional<&T::address>("address", "Address of the server, or path of its socket."),
                  optional<&T::timeout>("timeout", "Timeout for a scrape."),
                  block<&T::tls>("tls_config", "TLS settings for requests to the server."));
  }
  Result<> validate() const { return tls ? tls->validate() : Result<>(); }
};

// Asks for everything at once: the server answers in the same order.
Task<Result<Statistics>> ask(net::ClientConnection* connection) {
  CO_TRY(co_await connection->write("stats\r\nstats slabs\r\nstats items\r\nstats settings\r\n"));
  Statistics statistics;
  AnswerReader reader;
  char piece[8192];
  for (std::string* const answer :
       {&statistics.general, &statistics.slabs, &statistics.items, &statistics.settings}) {
    std::optional<std::string> next;
    while (!(next = reader.next())) {
      if (reader.waiting() > answer_size_max) co_return fail("an answer is too long");
      CO_TRY(const size_t got, co_await connection->read(piece, sizeof piece));
      if (got == 0) co_return fail("EOF");
      reader.add({piece, got});
    }
    *answer = *std::move(next);
  }
  co_return statistics;
}

class Memcached final : public MetricsSource {
 public:
  Memcached(Arguments arguments, const Options& options)
      : arguments_(std::move(arguments)),
        blocking_(options.executor.blocking()),
        problems_(options.logger) {}

  Task<Result<>> collect(Scrape scrape, Metrics* out) override;

 private:
  Task<Result<>> read(Scrape scrape, Metrics* out);

  const Arguments arguments_;
  const AnyExecutor blocking_;
  Problems problems_;
};

Task<Result<>> Memcached::read(Scrape scrape, Metrics* out) {
  const SteadyTime deadline = std::min(scrape.deadline, real_clock().steady() + arguments_.timeout);
  net::DialOptions dial{.address = arguments_.address, .port_usual = port_usual, .tls = {}};
  if (arguments_.tls) dial.tls = arguments_.tls->options();
  CO_TRY(const auto connection,
         co_await net::dial(std::move(dial), blocking_, deadline, std::move(scrape.stop)));
  CO_TRY(const Statistics statistics, co_await ask(connection.get()));
  co_return read_statistics(statistics, *out);
}

Task<Result<>> Memcached::collect(Scrape scrape, Metrics* out) {
  const auto done = co_await read(std::move(scrape), out);
  problems_.note("the server", done);
  out->gauge("memcached_up", "Could the memcached server be reached.", {}, done ? 1 : 0);
  co_return Result<>();
}

Result<Exporter> make(Arguments arguments, const Options& options) {
  const std::string instance = arguments.address;
  return Exporter{.instance = instance,
                  .source = std::make_shared<Memcached>(std::move(arguments), options),
                  .program = "memcached_exporter",
                  .strand = scraping_strand(options.services, options.executor)};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_memcached

namespace alloy {

extern constexpr ComponentType prometheus_exporter_memcached =
    exporter_type<prometheus::exporter_memcached::Arguments, prometheus::exporter_memcached::make>(
        "prometheus.exporter.memcached", "Exports the statistics of a memcached server.");

}  // namespace alloy

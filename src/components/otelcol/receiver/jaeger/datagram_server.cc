#include "components/otelcol/receiver/jaeger/datagram_server.h"

#include <deque>
#include <optional>

#include "base/mutex.h"
#include "components/otelcol/receiver/jaeger/thrift_batch.h"
#include "components/shared/incoming/line_server.h"

namespace alloy::otelcol::receiver_jaeger {
namespace {

constexpr int socket_buffer_default = 4 << 20;

}  // namespace

struct DatagramServer::State {
  struct Batch {
    otlp::Part spans;
    size_t datagrams = 0;
  };

  State(AnyExecutor executor, DatagramServerOptions given, std::shared_ptr<Forwarder> to,
        Logger log, MetricRegistry& registry)
      : options(std::move(given)),
        forwarder(std::move(to)),
        logger(std::move(log)),
        metrics(registry),
        tasks(std::move(executor)) {}

  // Parses one datagram, and appends its spans to the batch.
  void read(std::string_view datagram, Batch& batch) const {
    if (datagram.size() > options.packet_bytes_max) return count_dropped("too_large");
    auto part = read_thrift_call(options.protocol, datagram);
    if (!part) {
      logger.warn("a datagram is no batch of spans", {{"err", part.error()}});
      return count_dropped("malformed");
    }
    batch.spans.encoded += part->encoded;
    batch.spans.items += part->items;
    ++batch.datagrams;
  }

  void count_dropped(std::string_view reason, size_t datagrams = 1) const {
    metrics
        .counter("otelcol_receiver_jaeger_dropped_datagrams_total",
                 "Datagrams that were not passed on.", flow::lost(flow::traces),
                 {{"transport", std::string(options.transport)}, {"reason", std::string(reason)}})
        .add(static_cast<double>(datagrams));
  }

  // Passes a batch to a free worker, or else to the queue.
  void pass_on(Batch batch, const StopToken& stop) {
    const MutexLock lock(mutex);
    if (working < options.workers) {
      ++working;
      tasks.spawn(work(this, std::move(batch), stop));
    } else if (waiting_datagrams < options.queue_size) {
      waiting_datagrams += batch.datagrams;
      waiting.push_back(std::move(batch));
    } else {
      count_dropped("queue_full", batch.datagrams);
      forwarder->count_refused(otlp::Signal::traces, batch.spans.items, options.transport);
    }
  }

  std::optional<Batch> next() {
    const MutexLock lock(mutex);
    if (waiting.empty()) {
      --working;
      return std::nullopt;
    }
    Batch batch = std::move(waiting.front());
    waiting.pop_front();
    waiting_datagrams -= batch.datagrams;
    return batch;
  }

  static Task<> work(State* self, Batch first, StopToken stop) {
    for (std::optional<Batch> batch = std::move(first); batch; batch = self->next()) {
      const auto refusal = co_await self->forwarder->take(otlp::Signal::traces,
                                                          batch->spans.encoded, batch->spans.items,
                                                          nullptr, self->options.transport, stop);
      if (refusal)
        self->count_dropped(refusal->is_permanent ? "refused" : "full", batch->datagrams);
    }
  }

  // Datagrams that have come already become one batch.
  class Sink final : public incoming::LineSink {
   public:
    explicit Sink(State& state) : state_(state) {}
    void add(std::string_view datagram, const incoming::Ends&) override {
      state_.read(datagram, batch_);
    }
    Task<Result<>> pass_on(Duration, StopToken stop) override {
      if (Batch batch = std::exchange(batch_, {}); batch.spans.items > 0)
        state_.pass_on(std::move(batch), stop);
      co_return Result<>();
    }
    void drop(std::string_view reason, const Error&) override {
      state_.count_dropped(reason, std::exchange(batch_, {}).datagrams);
    }

   private:
    State& state_;
    Batch batch_;
  };

  const DatagramServerOptions options;
  const std::shared_ptr<Forwarder> forwarder;
  const Logger logger;
  MetricRegistry& metrics;
  std::unique_ptr<incoming::LineServer> server;
  TaskGroup tasks;
  Mutex mutex;
  size_t working GUARDED_BY(mutex) = 0;
  std::deque<Batch> waiting GUARDED_BY(mutex);
  size_t waiting_datagrams GUARDED_BY(mutex) = 0;
};

DatagramServer::DatagramServer(std::unique_ptr<State> state) : state_(std::move(state)) {}
DatagramServer::~DatagramServer() = default;

Result<std::unique_ptr<DatagramServer>> DatagramServer::create(DatagramServerOptions options,
                                                               std::shared_ptr<Forwarder> forwarder,
                                                               incoming::Admission& admission,
                                                               const Options& component) {
  auto state = std::make_unique<State>(component.executor.any(), options, std::move(forwarder),
                                       component.logger, component.metrics);
  TRY(state->server,
      incoming::LineServer::create(
          {.protocol = incoming::LineServerOptions::Protocol::udp,
           .listen_address = options.endpoint,
           .make_sink = [&shared = *state](
                            net::RequestMemory&) { return std::make_unique<State::Sink>(shared); },
           // One more byte reveals datagrams that are too large.
           .datagram_bytes_max = options.packet_bytes_max + 1,
           .socket_buffer_bytes = options.socket_buffer_bytes > 0
                                      ? static_cast<int>(options.socket_buffer_bytes)
                                      : socket_buffer_default,
           .overflow = flow::lost(flow::traces, "overflow")},
          admission, component.executor, component.logger));
  return std::unique_ptr<DatagramServer>(new DatagramServer(std::move(state)));
}

std::string DatagramServer::address() const { return state_->server->address(); }

Task<> DatagramServer::run(StopToken stop) {
  co_await state_->server->run(std::move(stop));
  co_await state_->tasks.join();
}

}  // namespace alloy::otelcol::receiver_jaeger

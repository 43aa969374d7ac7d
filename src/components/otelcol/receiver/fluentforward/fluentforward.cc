// otelcol.receiver.fluentforward takes logs of Fluentd and Fluent Bit.
#include "components/otelcol/receiver/fluentforward/events.h"
#include "components/otelcol/shared/receiving/listening_receiver.h"
#include "components/otelcol/shared/receiving/message_pack.h"
#include "components/shared/listener.h"
#include "net/socket/stream_server.h"
#include "net/socket/udp_socket.h"

namespace alloy::otelcol::receiver_fluentforward {
namespace {

struct LogsOutput {
  std::vector<ConsumerPointer> logs;

  static constexpr auto schema() {
    return fields(optional<&LogsOutput::logs>("logs", "Components that receive the records."));
  }
  // NOLINTNEXTLINE(google-explicit-constructor): what receivers have in common takes all signals.
  operator OutputArguments() const { return {.metrics = {}, .logs = logs, .traces = {}}; }
  bool operator==(const LogsOutput&) const = default;
};

struct Arguments {
  std::string endpoint;
  std::optional<DebugMetricsArguments> debug_metrics;
  LogsOutput output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required<&T::endpoint>("endpoint", "Address to listen on, or unix:// with a path."),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the records."));
  }
  Result<> validate() const {
    if (endpoint.empty()) return fail("endpoint must not be empty", ErrorKind::invalid);
    return {};
  }
  bool operator==(const Arguments&) const = default;
};

constexpr size_t read_bytes = 64 << 10;
constexpr size_t event_bytes_max = 256 << 20;

struct Meters {
  explicit Meters(MetricRegistry& metrics)
      : opened(metrics.gauge("otelcol_fluent_opened_connections", "Connections opened so far.")),
        closed(metrics.gauge("otelcol_fluent_closed_connections", "Connections closed so far.")),
        events(metrics.gauge("otelcol_fluent_events_parsed", "Events that were read.")),
        failures(metrics.gauge("otelcol_fluent_parse_failures", "Events that were none.")),
        records(metrics.gauge("otelcol_fluent_records_generated", "Records made of events.")) {}
  Gauge& opened;
  Gauge& closed;
  Gauge& events;
  Gauge& failures;
  Gauge& records;
};

// Events on connections, and answers to the datagrams by which clients find out who is there.
class ForwardServer {
 public:
  struct Shared {
    std::shared_ptr<Intake> intake;
    Logger logger;
    Meters meters;
  };

  static Result<std::unique_ptr<ForwardServer>> create(AnyExecutor executor,
                                                       std::string_view endpoint,
                                                       std::shared_ptr<Shared> shared) {
    auto made = std::unique_ptr<ForwardServer>(new ForwardServer(executor));
    net::StreamServerOptions options;
    constexpr std::string_view unix_scheme = "unix://";
    if (endpoint.starts_with(unix_scheme)) endpoint.remove_prefix(unix_scheme.size());
    (endpoint.starts_with('/') ? options.unix_socket : options.listen_address) = endpoint;
    options.on_refused = [shared](std::string_view, std::string_view remote,
                                  std::string_view detail) {
      shared->logger.warn("connection refused", {{"remote", remote}, {"err", detail}});
    };
    TRY(made->streams_,
        net::StreamServer::create(
            executor, options, [shared](std::shared_ptr<net::Transport> transport, StopToken stop) {
              return serve(shared, std::move(transport), std::move(stop));
            }));
    if (options.unix_socket.empty()) {
      TRY(made->heartbeats_,
          net::UdpSocket::open(executor, made->streams_->address(), static_cast<int>(read_bytes)));
    }
    return made;
  }

  std::string address() const { return streams_->address(); }
  Task<> run(StopToken stop) {
    TaskGroup tasks(executor_);
    if (heartbeats_) tasks.spawn(answer_heartbeats(heartbeats_.get(), stop));
    co_await streams_->run(stop);
    co_await tasks.join();
  }

 private:
  explicit ForwardServer(AnyExecutor executor) : executor_(std::move(executor)) {}

  static Task<> answer_heartbeats(net::UdpSocket* socket, StopToken stop) {
    char buffer[64];
    while (!stop.stop_requested()) {
      const auto datagram = co_await socket->receive(buffer, sizeof buffer, stop);
      if (datagram) socket->answer({buffer, datagram->size});
      if (!datagram && !stop.stop_requested()) co_await sleep_for(100ms, stop);
    }
  }

  static Task<> serve(std::shared_ptr<Shared> shared, std::shared_ptr<net::Transport> transport,
                      StopToken stop) {
    shared->meters.opened.add(1);
    const auto ended = co_await read_events(shared, transport, stop);
    if (!ended && !stop.stop_requested()) {
      shared->logger.warn("closing a connection",
                          {{"remote", transport->remote_address()}, {"err", ended.error()}});
    }
    shared->meters.closed.add(1);
  }

  static Task<Result<>> read_events(std::shared_ptr<Shared> shared,
                                    std::shared_ptr<net::Transport> transport, StopToken stop) {
    std::string buffer;
    size_t begin = 0;  // The position of the current event.
    MessagePackScanner scanner;
    for (;;) {
      const std::string_view rest = std::string_view(buffer).substr(begin);
      const auto state = scanner.scan(rest);
      if (state == MessagePackScanner::State::malformed) {
        shared->meters.failures.add(1);
        co_return fail("what came is no MessagePack");
      }
      if (state == MessagePackScanner::State::complete) {
        CO_TRY(co_await take(shared, transport, rest.substr(0, scanner.size()), stop));
        begin += scanner.size();
        scanner = {};
        continue;
      }
      if (rest.size() > event_bytes_max) co_return fail("an event is too large");
      buffer.erase(0, std::exchange(begin, 0));
      const size_t size = buffer.size();
      buffer.resize(size + read_bytes);
      const auto got = co_await transport->read(buffer.data() + size, read_bytes, Duration());
      buffer.resize(size + got.value_or(0));
      if (!got) co_return std::unexpected(got.error());
      if (*got == 0) co_return Result<>();
    }
  }

  // A client that asks for it hears of its records once they are durable. If they can't be passed
  // on, the connection ends, and the client sends them again. The protocol has no word for records
  // that are refused for good: they are acknowledged, or they would come again for ever.
  static Task<Result<>> take(std::shared_ptr<Shared> shared,
                             std::shared_ptr<net::Transport> transport, std::string_view message,
                             StopToken stop) {
    const auto event = read_event(message);
    if (!event) {
      shared->meters.failures.add(1);
      co_return std::unexpected(event.error());
    }
    shared->meters.events.add(1);
    shared->meters.records.add(static_cast<double>(event->logs.items));
    const auto refusal =
        co_await shared->intake->take(otlp::Signal::logs, event->logs.encoded, event->logs.items,
                                      nullptr, "http", std::move(stop));
    if (refusal && !refusal->is_permanent) co_return fail(refusal->message);
    if (refusal) {
      shared->logger.error("the next component refuses records for good",
                           {{"records", event->logs.items}, {"err", refusal->message}});
      shared->intake->count_dropped_records("refused", event->logs.items);
    }
    if (event->chunk.empty()) co_return Result<>();
    // A map of one pair: {"ack": chunk}.
    std::string answer(
        "\x81\xa3"
        "ack");
    append_packed_text(answer, event->chunk);
    co_return co_await transport->write(answer, {}, 30s);
  }

  AnyExecutor executor_;
  std::unique_ptr<net::StreamServer> streams_;
  std::unique_ptr<net::UdpSocket> heartbeats_;
};

class FluentForward final : public ListeningReceiver<Arguments> {
 public:
  explicit FluentForward(Options options)
      : ListeningReceiver(std::move(options), "fluent_forward"),
        shared_(std::make_shared<ForwardServer::Shared>(intake(), logger(),
                                                        Meters(this->options().metrics))),
        server_(this->options().executor.any()) {}

 private:
  struct Listening {
    std::string endpoint;
    bool operator==(const Listening&) const = default;
  };

  Task<Result<>> listen(Arguments arguments) override {
    std::optional<Listening> listening;
    if (has_output()) listening = Listening{arguments.endpoint};
    return server_.update(std::move(listening), [this](const Listening& given) {
      return ForwardServer::create(options().executor.any(), given.endpoint, shared_);
    });
  }
  void start_listeners() override { server_.start(); }
  Task<> stop_listeners() override { return server_.stop(); }

  const std::shared_ptr<ForwardServer::Shared> shared_;
  Listener<ForwardServer, Listening> server_;
};

}  // namespace
}  // namespace alloy::otelcol::receiver_fluentforward

namespace alloy {

extern constexpr ComponentType otelcol_receiver_fluentforward = {
    .name = "otelcol.receiver.fluentforward",
    .doc = "Receives logs from Fluentd and Fluent Bit.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_fluentforward::Arguments>,
    .create = create<otelcol::receiver_fluentforward::FluentForward>,
};

}  // namespace alloy

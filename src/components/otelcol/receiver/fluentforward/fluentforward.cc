// otelcol.receiver.fluentforward takes logs of Fluentd and Fluent Bit.
#include <set>

#include "base/formats/message_pack.h"
#include "components/otelcol/receiver/fluentforward/events.h"
#include "components/otelcol/shared/receiving/listening_receiver.h"
#include "components/shared/incoming/line_server.h"
#include "components/shared/listener.h"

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
        required<&T::endpoint>("endpoint", "Address to listen on, or unix:// with a path.")
            .listens(),
        block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
        required_block<&T::output>("output", "Components that receive the records."));
  }
  Result<> validate() const {
    if (endpoint.empty()) return fail("endpoint must not be empty", ErrorKind::invalid);
    return {};
  }
  bool operator==(const Arguments&) const = default;
};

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

struct Shared {
  std::shared_ptr<Forwarder> forwarder;
  Logger logger;
  Meters meters;
};

// The wait for memory is limited, because the connections that wait may hold all of it.
constexpr Duration memory_timeout = 1min;
constexpr Duration memory_pause = 1s;

// The events of one connection.
class EventSink final : public incoming::LineSink {
 public:
  EventSink(std::shared_ptr<Shared> shared, net::RequestMemory& memory)
      : shared_(std::move(shared)), memory_(memory) {
    shared_->meters.opened.add(1);
  }
  ~EventSink() override { shared_->meters.closed.add(1); }

  void add(std::string_view bytes, const incoming::Ends& ends) override {
    if (remote_.empty()) remote_ = ends.peer.ip + ":" + ends.peer.port;
    buffer_ += bytes;
  }
  void finish(const incoming::Ends&, const Result<>& ending) override {
    if (!ending) drop({}, ending.error());
  }

  // If an event with an acknowledgement can't be passed on, the connection ends, and the client
  // sends it again.
  Task<Result<>> pass_on(Duration, StopToken stop) override {
    std::string_view rest = buffer_;
    MessagePackScanner::State state = scanner_.scan(rest);
    for (; state == MessagePackScanner::State::complete; state = scanner_.scan(rest)) {
      const size_t size = std::exchange(scanner_, {}).size();
      CO_TRY(co_await take(rest.substr(0, size), stop));
      rest.remove_prefix(size);
    }
    if (state == MessagePackScanner::State::malformed) {
      shared_->meters.failures.add(1);
      co_return fail("what came is no MessagePack");
    }
    if (rest.size() > event_bytes_max) co_return fail("an event is too large");
    // A new string gives the memory of a large event back.
    if (rest.size() < buffer_.size()) std::string(rest).swap(buffer_);
    co_return Result<>();
  }
  void drop(std::string_view, const Error& error) override {
    shared_->logger.warn("closing a connection", {{"remote", remote_}, {"err", error}});
    // The dropped event counts as one record, since the real number is unknown.
    if (!is_broken_ && !is_acknowledged_ && memory_.has_refused())
      shared_->forwarder->count_dropped_records("memory", 1);
    is_broken_ = true;
  }

  size_t unfinished_bytes() const override { return buffer_.size(); }
  bool is_between_records() const override { return buffer_.empty(); }
  bool is_broken() const override { return is_broken_; }
  std::string take_answer() override { return std::exchange(answer_, {}); }

 private:
  // A client that asks for it hears of its records once they are durable. The protocol has no word
  // for records that are refused for good: they are acknowledged, or they would come again for
  // ever.
  Task<Result<>> take(std::string_view message, StopToken stop) {
    auto event = read_event(message, &memory_);
    // This waits for memory, as only the decoded event tells whether its client would resend it.
    for (Duration waited = 0s; waited < memory_timeout; waited += memory_pause) {
      if (event || !memory_.has_refused() || event.error().kind() == ErrorKind::full ||
          stop.stop_requested())
        break;
      co_await sleep_for(memory_pause, stop);
      event = read_event(message, &memory_);
    }
    if (!event) {
      if (!memory_.has_refused()) shared_->meters.failures.add(1);
      co_return std::unexpected(event.error());
    }
    shared_->meters.events.add(1);
    shared_->meters.records.add(static_cast<double>(event->logs.items));
    is_acknowledged_ = !event->chunk.empty();
    if (!is_acknowledged_) {
      co_await take_unanswered(&event->logs, std::move(stop));
      co_return Result<>();
    }
    const auto refusal =
        co_await shared_->forwarder->take(otlp::Signal::logs, event->logs.encoded,
                                          event->logs.items, nullptr, "http", std::move(stop));
    if (refusal && !refusal->is_permanent) co_return fail(refusal->message);
    if (refusal) {
      shared_->logger.error("the next component refuses records for good",
                            {{"records", event->logs.items}, {"err", refusal->message}});
      shared_->forwarder->count_dropped_records("refused", event->logs.items);
    }
    // A map of one pair: {"ack": chunk}.
    answer_ += '\x81';
    append_packed_text(answer_, "ack");
    append_packed_text(answer_, event->chunk);
    co_return Result<>();
  }

  // A client that asks for no acknowledgement never resends, so its connection waits instead.
  Task<> take_unanswered(const otlp::Part* logs, StopToken stop) {
    const auto taken = co_await shared_->forwarder->take_unanswered(
        logs->encoded, logs->items, "http", Backoff(100ms, 1s), Duration::max(), std::move(stop));
    if (taken) co_return;
    const bool is_final = taken.error().kind() == ErrorKind::invalid;
    shared_->logger.error(is_final ? "the next component refuses records for good"
                                   : "the next component does not take records",
                          {{"records", logs->items}, {"err", taken.error()}});
    shared_->forwarder->count_dropped_records(is_final ? "refused" : "stopped", logs->items);
  }

  const std::shared_ptr<Shared> shared_;
  net::RequestMemory& memory_;
  std::string remote_;
  std::string buffer_;  // The buffer begins with the event that is being scanned.
  MessagePackScanner scanner_;
  std::string answer_;
  bool is_acknowledged_ = false;  // The client repeats what gets no answer.
  bool is_broken_ = false;
};

// Answers the datagrams by which clients find out who is there. The answer is a heartbeat itself,
// so a sender gets only a few per second: a forged one would bounce between two receivers for ever.
class HeartbeatSink final : public incoming::LineSink {
 public:
  explicit HeartbeatSink(Clock& clock) : clock_(clock) {}

  void add(std::string_view datagram, const incoming::Ends& ends) override {
    constexpr Duration answer_interval = 200ms;
    if (const SteadyTime now = clock_.steady(); now - forgotten_at_ >= answer_interval) {
      answered_.clear();
      forgotten_at_ = now;
    }
    if (datagram == heartbeat && answered_.emplace(ends.peer.ip, ends.peer.port).second)
      answer_ = heartbeat;
  }
  std::string take_answer() override { return std::exchange(answer_, {}); }
  Task<Result<>> pass_on(Duration, StopToken) override { co_return Result<>(); }
  void drop(std::string_view, const Error&) override {}

 private:
  static constexpr std::string_view heartbeat{"\0", 1};

  Clock& clock_;
  std::set<std::pair<std::string, std::string>> answered_;
  SteadyTime forgotten_at_;
  std::string answer_;
};

// The ports for events and for heartbeats, which have the same number.
struct ForwardServer {
  AnyExecutor executor;
  std::unique_ptr<incoming::LineServer> events = nullptr;
  std::unique_ptr<incoming::LineServer> heartbeats = nullptr;  // Null for a unix socket.

  std::string address() const { return events->address(); }
  Task<> run(StopToken stop) const {
    TaskGroup tasks(executor);
    if (heartbeats) tasks.spawn(heartbeats->run(stop));
    co_await events->run(stop);
    co_await tasks.join();
  }
};

class FluentForward final : public ListeningReceiver<Arguments> {
 public:
  explicit FluentForward(Options options)
      : ListeningReceiver(std::move(options), "fluent_forward"),
        shared_(std::make_shared<Shared>(forwarder(), logger(), Meters(this->options().metrics))),
        server_(this->options().executor.any()) {}

 private:
  struct Listening {
    std::string endpoint;
    bool operator==(const Listening&) const = default;
  };

  Task<Result<>> listen(Arguments arguments) override {
    std::optional<Listening> listening;
    if (has_output()) listening = Listening{arguments.endpoint};
    return server_.update(std::move(listening),
                          [this](const Listening& given) { return open(given.endpoint); });
  }

  Result<std::unique_ptr<ForwardServer>> open(std::string_view endpoint) {
    const auto create = [this](incoming::LineServerOptions given) {
      return incoming::LineServer::create(std::move(given), servers().admission(),
                                          options().executor, logger());
    };
    constexpr std::string_view unix_scheme = "unix://";
    if (endpoint.starts_with(unix_scheme)) endpoint.remove_prefix(unix_scheme.size());
    incoming::LineServerOptions events{.make_sink = [shared = shared_](net::RequestMemory& memory) {
      return std::make_unique<EventSink>(shared, memory);
    }};
    const bool is_unix = endpoint.starts_with('/');
    (is_unix ? events.unix_socket : events.listen_address) = endpoint;
    auto server = std::make_unique<ForwardServer>(options().executor.any());
    TRY(server->events, create(std::move(events)));
    if (is_unix) return server;
    TRY(server->heartbeats, create({.protocol = incoming::LineServerOptions::Protocol::udp,
                                    .listen_address = server->address(),
                                    .make_sink =
                                        [this](net::RequestMemory&) {
                                          return std::make_unique<HeartbeatSink>(clock());
                                        },
                                    .datagram_bytes_max = 64,
                                    .overflow = {}}));
    return server;
  }

  void start_listeners() override { server_.start(); }
  Task<> stop_listeners() override { return server_.stop(); }

  const std::shared_ptr<Shared> shared_;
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

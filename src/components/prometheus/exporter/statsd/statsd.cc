// prometheus.exporter.statsd takes StatsD lines and exposes what they add up to as metrics.
#include "component/dry_run.h"
#include "components/prometheus/exporter/statsd/listeners.h"
#include "components/shared/exporter/exporter.h"
#include "components/shared/listener.h"
#include "net/tls/tls_material.h"

namespace alloy::prometheus::exporter_statsd {
namespace {

constexpr Duration retry_pause = 5s;

struct Arguments {
  std::string listen_udp = ":9125";
  std::string listen_tcp = ":9125";
  std::string listen_unixgram;
  std::string unix_socket_mode = "755";
  std::string mapping_config_path;
  int read_buffer = 0;
  int cache_size = 1000;
  std::string cache_type = "lru";
  int event_queue_size = 10'000;
  int event_flush_threshold = 1000;
  Duration event_flush_interval = 200ms;
  bool parse_dogstatsd = true;
  bool parse_influxdb = true;
  bool parse_librato = true;
  bool parse_signalfx = true;
  std::string relay_addr;
  int relay_packet_length = 1400;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::listen_udp>("listen_udp", "UDP address to listen on; empty disables UDP.")
            .listens(),
        optional<&T::listen_tcp>("listen_tcp", "TCP address to listen on; empty disables TCP.")
            .listens(),
        optional<&T::listen_unixgram>("listen_unixgram",
                                      "Path of a Unix datagram socket to listen on.")
            .listens(),
        optional<&T::unix_socket_mode>("unix_socket_mode", "Permissions of the socket."),
        optional<&T::mapping_config_path>("mapping_config_path",
                                          "Path of a file that maps StatsD names to metrics."),
        optional<&T::read_buffer>(
            "read_buffer", "Size of the socket's buffer in bytes; 0 means the system's default."),
        optional<&T::cache_size>("cache_size", "Number of names whose mapping is remembered."),
        optional<&T::cache_type>("cache_type", "Which names to forget first: lru or random."),
        optional<&T::event_queue_size>("event_queue_size", "Number of batches that may wait."),
        optional<&T::event_flush_threshold>("event_flush_threshold",
                                            "Number of events in a batch."),
        optional<&T::event_flush_interval>("event_flush_interval",
                                           "How long a batch waits for more events."),
        optional<&T::parse_dogstatsd>("parse_dogstatsd_tags", "Whether to parse DogStatsD tags."),
        optional<&T::parse_influxdb>("parse_influxdb_tags", "Whether to parse InfluxDB tags."),
        optional<&T::parse_librato>("parse_librato_tags", "Whether to parse Librato tags."),
        optional<&T::parse_signalfx>("parse_signalfx_tags", "Whether to parse SignalFX tags."),
        optional<&T::relay_addr>("relay_addr", "UDP address to which all lines are copied."),
        optional<&T::relay_packet_length>("relay_packet_length",
                                          "Maximum size of such a datagram."));
  }
};

Result<MappingConfig> load_mappings(const std::string& path, const Logger& logger) {
  if (path.empty()) return read_mapping_config("");
  const auto text = net::read_file(path);
  if (!text)
    return fail("failed to convert statsd config: failed to read mapping config file: " +
                text.error().message());
  auto config = read_mapping_config(*text);
  if (!config) return fail("failed to load mapping config: " + config.error().message());
  for (const std::string& warning : config->warnings)
    logger.warn("mapping config: " + warning, {{"path", path}});
  return config;
}

// Datagrams are not compressed, so it takes much traffic to use up this much memory.
constexpr size_t statsd_room_bytes = size_t{640} << 20;

// Events that wait may take a quarter of the memory limit, so that their series still have room.
size_t count_batches_max(const Arguments& arguments, MemoryBudget* memory) {
  constexpr size_t event_bytes = 400;
  const auto wanted = static_cast<size_t>(std::max(arguments.event_queue_size, 1));
  if (memory == nullptr || memory->limit() == 0) return wanted;
  const auto events = static_cast<size_t>(std::max(arguments.event_flush_threshold, 1));
  return std::clamp<size_t>(memory->limit() / 4 / (events * event_bytes), 1, wanted);
}

// Everything that belongs to one set of arguments; what was measured goes with it.
struct Session final : MetricsSource {
  Session(const Arguments& a, MappingConfig mappings, Clock& clock, MemoryBudget* memory)
      : arguments(a),
        store(std::move(mappings),
              {.kind = a.cache_type == "lru" ? CacheKind::lru : CacheKind::random,
               .size_max = static_cast<size_t>(std::max(a.cache_size, 0))},
              counters, clock, PageRoom(memory, statsd_room_bytes, PageRoom::Reader::this_program)),
        queue({.batches_max = count_batches_max(a, memory),
               .flush_threshold = static_cast<size_t>(std::max(a.event_flush_threshold, 1)),
               .flush_interval = a.event_flush_interval},
              store, counters) {}

  Task<Result<>> collect(Scrape, Metrics* out) override {
    store.remove_stale();
    MetricFamilies families;
    store.collect(families, [out](const MetricFamilies& part) { out->add(part); });
    counters.registry.collect(families);
    out->add(families);
    co_return Result<>();
  }

  const Arguments arguments;
  SelfCounters counters;
  MetricStore store;
  EventQueue queue;
};

class Statsd final : public AwaitingComponentWith<Arguments, ExporterExports> {
 public:
  using AwaitingComponentWith::AwaitingComponentWith;
  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;

 private:
  // Runs one session until told to end it; fails when it can't listen.
  Task<Result<>> serve(std::shared_ptr<Session> session, StopToken stop);
  void set_handler(std::shared_ptr<Session> session, std::shared_ptr<Relay> relay);
  Task<Result<>> listen(Arguments arguments);
  Task<> stop_listening();

  struct Listening {
    std::string endpoint;
    int buffer_bytes = 0;
    bool operator==(const Listening&) const = default;
  };

  ExporterServer server_;
  incoming::Admission admission_{options()};
  std::shared_ptr<Session> session_;
  CurrentHandler handler_;
  alloy::Listener<Listener, Listening> udp_{options().executor.any()};
  alloy::Listener<Listener, Listening> tcp_{options().executor.any()};
  bool is_listening_ = false;
  alloy::Event changed_;
};

Task<Result<>> Statsd::update(Arguments arguments) {
  if (arguments.listen_udp.empty() && arguments.listen_tcp.empty() &&
      arguments.listen_unixgram.empty())
    co_return fail("at least one of UDP/TCP/Unixgram listeners must be used");
  CO_TRY(MappingConfig mappings, load_mappings(arguments.mapping_config_path, options().logger));
  if (arguments.cache_size != 0 && arguments.cache_type != "lru" &&
      arguments.cache_type != "random")
    co_return fail("unsupported cache type \"" + arguments.cache_type + "\"");
  auto session = std::make_shared<Session>(arguments, std::move(mappings), clock(),
                                           options().services.find<MemoryBudget>());
  // The ports are opened by run(), which is too late for a reload that wants to know of failures.
  if (DryRun::includes(options())) {
    const std::string& path = arguments.listen_unixgram;
    if (!path.empty() && (!session_ || session_->arguments.listen_unixgram != path))
      CO_TRY(try_unixgram(options().executor, path));
    set_handler(session, nullptr);
    CO_TRY(co_await listen(arguments));
  }
  CO_TRY(auto targets, server_.serve(options(), {.instance = options().global_id(),
                                                 .source = session,
                                                 .program = "statsd_exporter"}));
  // The present relay gets the lines until serve() has made the next one.
  set_handler(session, session_ ? handler_.get()->relay : nullptr);
  if (session_) session_->queue.set_replaced();
  session_ = std::move(session);
  changed_.notify();
  set_exports({.targets = std::move(targets)});
  co_return Result<>();
}

void Statsd::set_handler(std::shared_ptr<Session> session, std::shared_ptr<Relay> relay) {
  const Arguments& arguments = session->arguments;
  const TagStyles styles{.dogstatsd = arguments.parse_dogstatsd,
                         .influxdb = arguments.parse_influxdb,
                         .librato = arguments.parse_librato,
                         .signalfx = arguments.parse_signalfx};
  handler_.set(std::make_shared<const LineHandler>(
      styles, session->counters, session->queue, std::move(relay), admission_, logger(), session));
}

Task<Result<>> Statsd::listen(Arguments arguments) {
  const auto at = [](const std::string& address, int buffer_bytes) {
    return address.empty() ? std::nullopt : std::optional(Listening{address, buffer_bytes});
  };
  const auto open_udp = [this](const Listening& given) {
    return listen_udp(options().executor, given.endpoint, given.buffer_bytes, handler_);
  };
  const auto open_tcp = [this](const Listening& given) {
    return listen_tcp(options().executor, given.endpoint, handler_);
  };
  CO_TRY(co_await udp_.update(at(arguments.listen_udp, arguments.read_buffer), open_udp));
  co_return co_await tcp_.update(at(arguments.listen_tcp, 0), open_tcp);
}

Task<> Statsd::stop_listening() {
  is_listening_ = false;
  co_await udp_.stop();
  co_await tcp_.stop();
}

Task<Result<>> Statsd::serve(std::shared_ptr<Session> session, StopToken stop) {
  const Arguments& arguments = session->arguments;
  std::shared_ptr<Relay> relay;
  if (!arguments.relay_addr.empty()) {
    CO_TRY(relay,
           co_await Relay::create(arguments.relay_addr,
                                  static_cast<size_t>(std::max(arguments.relay_packet_length, 1)),
                                  options().executor.blocking(), options().metrics, logger()));
  }
  const auto former_relay = handler_.get()->relay;
  set_handler(session_, relay);
  if (former_relay) {
    StopSource stopped;
    stopped.request_stop();
    co_await former_relay->run(stopped.get_token());  // The old relay sends its remaining lines.
  }
  const auto handler = handler_.get();
  CO_TRY(co_await listen(arguments));
  std::unique_ptr<Listener> unixgram;
  if (!arguments.listen_unixgram.empty()) {
    CO_TRY(unixgram,
           listen_unixgram(options().executor, arguments.listen_unixgram,
                           arguments.unix_socket_mode, arguments.read_buffer, *handler, logger()));
  }
  if (!std::exchange(is_listening_, true)) {
    udp_.start();
    tcp_.start();
  }
  report_healthy("started component");
  StopSource ending;
  StopSource queue_ending;
  TaskGroup group(options().executor.any());
  TaskGroup queue_group(options().executor.any());
  queue_group.spawn(session->queue.run(queue_ending.get_token()));
  if (relay) group.spawn(relay->run(ending.get_token()));
  if (unixgram) group.spawn(unixgram->run(ending.get_token()));
  co_await changed_.wait(stop);
  // Received data is still passed on, because the queue ends last.
  if (stop.stop_requested()) co_await stop_listening();
  ending.request_stop();
  co_await group.join();
  queue_ending.request_stop();
  co_await queue_group.join();
  co_return Result<>();
}

Task<> Statsd::run(StopToken stop) {
  co_await changed_.wait(stop);  // Waits for the first update().
  while (!stop.stop_requested()) {
    const auto served = co_await serve(session_, stop);
    if (served) continue;
    co_await stop_listening();
    logger().error("failed to run the StatsD listeners", {{"err", served.error()}});
    report_unhealthy(served.error().message());
    co_await changed_.wait(stop, retry_pause);
  }
  co_await stop_listening();
}

}  // namespace
}  // namespace alloy::prometheus::exporter_statsd

namespace alloy {

extern constexpr ComponentType prometheus_exporter_statsd = {
    .name = "prometheus.exporter.statsd",
    .doc = "Receives StatsD lines and exports them as metrics.",
    .arguments = &schema_of<prometheus::exporter_statsd::Arguments>,
    .exports = &schema_of<ExporterExports>,
    .create = create<prometheus::exporter_statsd::Statsd>,
};

}  // namespace alloy

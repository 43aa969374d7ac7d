// loki.source.gelf takes messages in the Graylog Extended Log Format over UDP.
#include "base/memory/arena_meter.h"
#include "component/component.h"
#include "components/loki/shared/forwarder.h"
#include "components/loki/source/gelf/message.h"
#include "components/shared/incoming/line_server.h"
#include "components/shared/listener.h"
#include "signals/log_batch_builder.h"
#include "signals/relabel.h"

namespace alloy::loki::source_gelf {
namespace {

struct Arguments {
  std::string listen_address = "0.0.0.0:12201";
  bool use_incoming_timestamp = false;
  RelabelRulesPointer relabel_rules;
  std::vector<LogsReceiverPointer> forward_to;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::listen_address>("listen_address", "UDP address to listen on.").listens(),
        optional<&T::use_incoming_timestamp>(
            "use_incoming_timestamp",
            "Whether entries keep their time instead of getting the current time."),
        optional<&T::relabel_rules>("relabel_rules",
                                    "Relabelling rules for the labels of each entry."),
        required<&T::forward_to>("forward_to", "Components that receive the entries."));
  }
};

constexpr std::string_view default_address = ":12201";
constexpr std::array<std::string_view, 8> severities = {
    "emergency", "alert", "critical", "error", "warning", "notice", "informational", "debug"};
// A small datagram can become a large message.
constexpr size_t gathered_bytes_max = 1 << 20;

// The state of the component that its servers use, on its strand.
struct Shared {
  const Options& options;
  const std::shared_ptr<Forwarder> forwarder = Forwarder::create(options);
  Counter& entries = options.metrics.counter(
      "loki_source_gelf_target_entries_total",
      "Total number of successful entries sent to the gelf target", flow::in(flow::logs));
  Counter& errors =
      options.metrics.counter("loki_source_gelf_target_parsing_errors_total",
                              "Total number of parsing errors while receiving gelf messages",
                              flow::lost(flow::logs, "malformed"));
  Arguments arguments = {};
};

class GelfSink final : public incoming::LineSink {
 public:
  explicit GelfSink(const Shared& shared)
      : shared_(shared),
        store_(shared.options.services.get<SeriesStore>()),
        assembler_(shared.options.clock) {}

  void add(std::string_view datagram, const incoming::Ends&) override {
    if (const auto added = read(datagram); !added) count_errors(1, added.error().message());
    count_errors(assembler_.take_lost(), "chunks of a message are missing");
  }
  Task<Result<>> pass_on(Duration timeout, StopToken stop) override {
    const std::span<const LogEntry> entries = batch_->entries();
    CO_TRY(co_await Forwarder::deliver_or_keep(shared_.forwarder, entries, timeout, stop));
    shared_.entries.add(static_cast<double>(entries.size()));
    clear();
    co_return Result<>();
  }
  void drop(std::string_view reason, const Error& error) override {
    if (batch_->entries().empty()) return;
    shared_.options.metrics
        .counter("loki_source_gelf_target_dropped_entries_total",
                 "Entries that no receiver would take in time", flow::lost(flow::logs),
                 {{"reason", std::string(reason)}})
        .add(static_cast<double>(batch_->entries().size()));
    shared_.options.logger.error("no receiver takes the entries", {{"err", error}});
    clear();
  }
  bool is_full() const override { return gathered_bytes_ >= gathered_bytes_max; }

 private:
  Result<> read(std::string_view datagram);
  void gather(const Message& message);
  void count_errors(size_t errors, std::string_view why) const;
  void clear() {
    batch_->clear();
    gathered_bytes_ = 0;
  }

  const Shared& shared_;
  SeriesStore& store_;
  Assembler assembler_;
  const std::shared_ptr<LogBatchBuilder> batch_ = std::make_shared<LogBatchBuilder>();
  size_t gathered_bytes_ = 0;
};

void GelfSink::count_errors(size_t errors, std::string_view why) const {
  if (errors == 0) return;
  shared_.errors.add(static_cast<double>(errors));
  shared_.options.logger.error(
      "error while reading gelf message",
      {{"listen_address", shared_.arguments.listen_address}, {"err", why}});
}

Result<> GelfSink::read(std::string_view datagram) {
  TRY(const auto payload, assembler_.add(datagram));
  if (!payload) return {};
  TRY(const std::string unpacked, unpack(*payload));
  TRY(const auto message, parse_message(unpacked));
  if (message) gather(*message);
  return {};
}

void GelfSink::gather(const Message& message) {
  LabelBuilder labels;
  if (message.level >= 0 && message.level < std::ssize(severities))
    labels.set("__gelf_message_level", severities[static_cast<size_t>(message.level)]);
  labels.set("__gelf_message_host", message.host);
  labels.set("__gelf_message_version", message.version);
  labels.set("__gelf_message_facility", message.facility);
  const auto& rules = shared_.arguments.relabel_rules;
  if (rules && !rules->apply(labels)) labels.reset();
  labels.erase_if([](const Label& label) { return label.name.starts_with("__"); });
  const double time_ns = message.timestamp * 1e9;
  const bool has_time = shared_.arguments.use_incoming_timestamp && time_ns != 0 &&
                        time_ns > -0x1p63 && time_ns < 0x1p63;
  const std::string_view line = batch_->keep(to_json(message));
  const ArenaMeter meter;
  batch_->entries().push_back(
      {.labels = batch_->hold(store_.intern(labels.labels())),
       .timestamp_ns = has_time ? static_cast<int64_t>(time_ns)
                                : shared_.options.clock.wall().time_since_epoch().count(),
       .line = line});
  gathered_bytes_ += line.size() + meter.bytes();
}

class Gelf final : public AwaitingComponentWith<Arguments> {
 public:
  explicit Gelf(Options options)
      : AwaitingComponentWith(std::move(options)),
        shared_{this->options()},
        admission_(this->options()),
        listener_(this->options().strand, TaskGroup::Strands::shared) {}

  Task<Result<>> update(Arguments arguments) override {
    if (arguments.listen_address.empty()) arguments.listen_address = default_address;
    const std::string former = listener_.address();
    CO_TRY(co_await listener_.update(Listening{arguments.listen_address},
                                     [this](const Listening& given) { return open(given); }));
    if (listener_.address() != former)
      logger().info("listening for GELF UDP messages", {{"listen_address", listener_.address()}});
    shared_.forwarder->route().set_receivers(arguments.forward_to, outgoing::no_targets);
    shared_.arguments = std::move(arguments);
    co_return Result<>();
  }

  Task<> run(StopToken stop) override {
    listener_.start();
    co_await Forwarder::run(shared_.forwarder, stop);
    co_await listener_.stop();
  }

 private:
  struct Listening {
    std::string endpoint;
    bool operator==(const Listening&) const = default;
  };

  Result<std::unique_ptr<incoming::LineServer>> open(const Listening& given) {
    return incoming::LineServer::create(
        {.protocol = incoming::LineServerOptions::Protocol::udp,
         .listen_address = given.endpoint,
         .make_sink = [this](net::RequestMemory&) { return std::make_unique<GelfSink>(shared_); }},
        admission_, options().executor, logger());
  }

  Shared shared_;
  incoming::Admission admission_;
  Listener<incoming::LineServer, Listening> listener_;  // On the component's strand.
};

}  // namespace
}  // namespace alloy::loki::source_gelf

namespace alloy {

extern constexpr ComponentType loki_source_gelf = {
    .name = "loki.source.gelf",
    .doc = "Receives messages in the Graylog Extended Log Format over UDP.",
    .stability = Stability::generally_available,
    .arguments = &schema_of<loki::source_gelf::Arguments>,
    .create = create<loki::source_gelf::Gelf>,
};

}  // namespace alloy

#include "components/otelcol/exporter/kafka/producer.h"

#include <array>
#include <map>
#include <set>

#include <fmt/format.h>

#include "base/clock.h"
#include "base/executor.h"
#include "base/mutex.h"
#include "components/otelcol/exporter/kafka/partition_chooser.h"
#include "components/shared/counted_names.h"
#include "components/shared/kafka/configuration.h"

namespace alloy::otelcol::exporter_kafka {
namespace {

using kafka::library;
using kafka::Library;

constexpr int metadata_timeout_ms = 10'000;
constexpr Duration lookup_poll = 10ms;
constexpr int log_level_warning = 4;  // The level of syslog, which the library uses.

// Messages that were handed over together and have not all been answered.
struct Shipment {
  std::vector<MessageOutcome> outcomes;
  size_t open = 0;
  Event done;
};

// The library stores this with a message: the number of its shipment and its index there.
void* to_opaque(uint32_t shipment, uint32_t place) {
  return reinterpret_cast<void*>(uint64_t{shipment} << 32 | place);
}

bool is_too_large(rd_kafka_resp_err_t code) {
  return code == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE ||
         code == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE;
}

// Errors that the message itself or its topic causes, whose name may come from the telemetry.
bool is_permanent(rd_kafka_resp_err_t code) {
  switch (code) {
    case RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE:
    case RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE:
    case RD_KAFKA_RESP_ERR_INVALID_MSG:
    case RD_KAFKA_RESP_ERR_INVALID_MSG_SIZE:
    case RD_KAFKA_RESP_ERR_INVALID_RECORD:
    case RD_KAFKA_RESP_ERR_TOPIC_EXCEPTION:
      return true;
    default:
      return false;
  }
}

// Somebody may still create the topic, or allow writing to it. Other topics work meanwhile.
StatusCode status_of(rd_kafka_resp_err_t code) {
  switch (code) {
    case RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED:
    case RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED:
      return StatusCode::permission_denied;
    case RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART:
    case RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC:
      return StatusCode::not_found;
    default:
      return StatusCode::unavailable;
  }
}

MessageOutcome outcome_of(rd_kafka_resp_err_t code, std::string problem) {
  if (code == RD_KAFKA_RESP_ERR_NO_ERROR) return {.is_taken = true};
  return {.is_permanent = is_permanent(code),
          .is_too_large = is_too_large(code),
          .problem = std::move(problem),
          .code = status_of(code)};
}

class LibraryProducer final : public Producer {
 public:
  explicit LibraryProducer(ProducerOptions options)
      : options_(std::move(options)),
        chooser_(options_.partitioning == Partitioning::least_backup
                     ? PartitionChooser::Way::least_backup
                     : PartitionChooser::Way::round_robin) {}
  ~LibraryProducer() override;

  Result<> start();
  // Tells whether the library has given up for good.
  bool is_broken() const {
    return library_.fatal_error(client_, nullptr, 0) != RD_KAFKA_RESP_ERR_NO_ERROR;
  }
  Task<std::vector<MessageOutcome>> send(const KafkaMessages* messages, size_t first,
                                         StopToken stop) override;
  void set_token(const std::string& token, WallTime expires) override;
  void refuse_token(const std::string& why) override {
    library_.oauthbearer_set_token_failure(client_, why.c_str());
  }

 private:
  static void on_log(const rd_kafka_t* client, int level, const char*, const char* text);
  static void on_event(rd_kafka_t*, rd_kafka_event_t* event, void* self);
  static int32_t choose_partition(const rd_kafka_topic_t* topic, const void*, size_t,
                                  int32_t partitions, void* self, void*);
  void note_error(rd_kafka_resp_err_t code, std::string_view text);
  void take_report(const rd_kafka_message_t& message);
  void note(const rd_kafka_message_t& message);
  // Returns nothing if the library accepted the message.
  std::optional<MessageOutcome> hand_over(const KafkaMessages& messages,
                                          const KafkaMessage& message, void* opaque);
  Result<> look_up_topics();
  Task<Result<>> refresh_topics(StopToken stop);
  Task<Result<std::set<std::string>>> missing_topics(const KafkaMessages* messages, size_t first,
                                                     StopToken stop);

  const Library& library_ = library();
  const ProducerOptions options_;
  PartitionChooser chooser_;
  CountedNames<std::string> counted_topics_{"(others)"};
  rd_kafka_t* client_ = nullptr;
  Mutex mutex_;
  std::map<uint32_t, std::shared_ptr<Shipment>> shipments_ GUARDED_BY(mutex_);
  uint32_t next_shipment_ GUARDED_BY(mutex_) = 0;
  std::set<std::string> known_topics_ GUARDED_BY(mutex_);
  // The library remembers a topic's refusal until it asks the brokers again.
  std::set<std::string> refused_topics_ GUARDED_BY(mutex_);
  // The result of the last topic lookup, or empty while a lookup is running.
  std::optional<Result<>> last_lookup_ GUARDED_BY(mutex_) = Result<>();
  std::string connection_problem_ GUARDED_BY(mutex_);  // The last connection error since a success.
};

Result<> LibraryProducer::start() {
  TRY(auto configuration, kafka::Configuration::create(options_.settings));
  rd_kafka_conf_t* conf = configuration.get();
  if (options_.partitioning != Partitioning::by_settings) {
    // An existing topic configuration is reused, or settings such as `acks` would be lost.
    rd_kafka_topic_conf_t* topic = library_.conf_get_default_topic_conf(conf);
    if (topic == nullptr) {
      topic = library_.topic_conf_new();
      library_.conf_set_default_topic_conf(conf, topic);
    }
    library_.topic_conf_set_opaque(topic, this);
    library_.topic_conf_set_partitioner_cb(topic, &choose_partition);
  }
  library_.conf_set_events(conf, RD_KAFKA_EVENT_DR | RD_KAFKA_EVENT_ERROR);
  // The library's own thread gets no event when a token is needed, and only calls this function.
  if (options_.wants_tokens) {
    library_.conf_set_oauthbearer_token_refresh_cb(conf, [](rd_kafka_t*, const char*, void* self) {
      static_cast<LibraryProducer*>(self)->options_.on_token_wanted();
    });
  }
  library_.conf_set_opaque(conf, this);
  library_.conf_set_log_cb(conf, &on_log);
  library_.conf_set_background_event_cb(conf, &on_event);
  TRY(client_, configuration.make_client(RD_KAFKA_PRODUCER));
  // Reports come on a thread of the library's.
  rd_kafka_queue_t* reports = library_.queue_get_main(client_);
  rd_kafka_queue_t* background = library_.queue_get_background(client_);
  library_.queue_forward(reports, background);
  library_.queue_destroy(reports);
  library_.queue_destroy(background);
  return {};
}

LibraryProducer::~LibraryProducer() {
  if (client_ == nullptr) return;
  // Unsent messages can be purged, since the exporter's queue still has them.
  library_.purge(client_, RD_KAFKA_PURGE_F_QUEUE | RD_KAFKA_PURGE_F_INFLIGHT);
  library_.destroy(client_);
}

void LibraryProducer::on_log(const rd_kafka_t* client, int level, const char*, const char* text) {
  const auto* self = static_cast<LibraryProducer*>(library().opaque(client));
  if (self == nullptr) return;
  if (level <= log_level_warning) {
    self->options_.logger.warn(kafka::explained(text));
  } else {
    self->options_.logger.debug(text);
  }
}

int32_t LibraryProducer::choose_partition(const rd_kafka_topic_t* topic, const void*, size_t,
                                          int32_t partitions, void* self, void*) {
  return static_cast<LibraryProducer*>(self)->chooser_.choose(library().topic_name(topic),
                                                              partitions);
}

void LibraryProducer::on_event(rd_kafka_t*, rd_kafka_event_t* event, void* opaque) {
  auto* self = static_cast<LibraryProducer*>(opaque);
  const Library& library = self->library_;
  switch (library.event_type(event)) {
    case RD_KAFKA_EVENT_DR:
      while (const rd_kafka_message_t* message = library.event_message_next(event)) {
        self->take_report(*message);
      }
      break;
    case RD_KAFKA_EVENT_ERROR:
      self->note_error(library.event_error(event), library.event_error_string(event));
      break;
    default:
      break;
  }
  library.event_destroy(event);
}

void LibraryProducer::note_error(rd_kafka_resp_err_t code, std::string_view text) {
  std::string problem = kafka::explained(text);
  options_.logger.warn("Kafka", {{"err", problem}});
  if (code == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN) return;  // Only sums up the brokers' errors.
  const MutexLock lock(mutex_);
  connection_problem_ = std::move(problem);
}

void LibraryProducer::take_report(const rd_kafka_message_t& message) {
  note(message);
  const auto opaque = reinterpret_cast<uint64_t>(message._private);
  const MutexLock lock(mutex_);
  const auto found = shipments_.find(static_cast<uint32_t>(opaque >> 32));
  if (found == shipments_.end()) return;  // The message's sender has stopped waiting.
  Shipment& shipment = *found->second;
  MessageOutcome& outcome = shipment.outcomes[static_cast<uint32_t>(opaque)];
  outcome = outcome_of(message.err, library_.err2str(message.err));
  if (outcome.is_taken) connection_problem_.clear();
  if (message.err == RD_KAFKA_RESP_ERR__MSG_TIMED_OUT && !connection_problem_.empty())
    outcome.problem += ": " + connection_problem_;
  if (--shipment.open == 0) shipment.done.notify();
}

void LibraryProducer::note(const rd_kafka_message_t& message) {
  const char* topic = message.rkt == nullptr ? "" : library_.topic_name(message.rkt);
  if (options_.partitioning != Partitioning::by_settings) {
    chooser_.release(topic, message.partition);
  }
  const MetricLabels labels = {
      {"node_id", std::to_string(library_.message_broker_id(&message))},
      {"outcome", message.err == RD_KAFKA_RESP_ERR_NO_ERROR ? "success" : "failure"},
      {"partition", std::to_string(message.partition)},
      {"topic", counted_topics_.of(topic)}};
  options_.metrics
      .counter("otelcol_kafka_exporter_records_total", "The number of exported records.", labels)
      .add(1);
  options_.metrics
      .counter("otelcol_kafka_exporter_bytes_uncompressed_bytes_total",
               "The uncompressed size in bytes of exported records.", labels)
      .add(static_cast<double>(message.len + message.key_len));
  const int64_t latency = library_.message_latency(&message);
  if (latency < 0) return;
  options_.metrics
      .histogram("otelcol_kafka_exporter_write_latency_seconds",
                 "The time it took in seconds to export a batch of messages.",
                 {0, 0.005, 0.01, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 0.75, 1.0, 2.5, 5, 7.5, 10,
                  25, 50, 75, 100},
                 labels)
      .observe(static_cast<double>(latency) / 1e6);
}

std::optional<MessageOutcome> LibraryProducer::hand_over(const KafkaMessages& messages,
                                                         const KafkaMessage& message,
                                                         void* opaque) {
  std::vector<rd_kafka_vu_t> parts;
  const auto add = [&](rd_kafka_vtype_t type) -> rd_kafka_vu_t& {
    parts.push_back({});
    parts.back().vtype = type;
    return parts.back();
  };
  add(RD_KAFKA_VTYPE_TOPIC).u.cstr = message.topic.c_str();
  add(RD_KAFKA_VTYPE_MSGFLAGS).u.i = RD_KAFKA_MSG_F_COPY;
  auto& value = add(RD_KAFKA_VTYPE_VALUE).u.mem;
  value.ptr = const_cast<char*>(message.value.data());
  value.size = message.value.size();
  if (!message.key.empty()) {
    auto& key = add(RD_KAFKA_VTYPE_KEY).u.mem;
    key.ptr = const_cast<char*>(message.key.data());
    key.size = message.key.size();
  }
  for (const auto& [name, text] : messages.headers) {
    auto& header = add(RD_KAFKA_VTYPE_HEADER).u.header;
    header.name = name.c_str();
    header.val = text.data();
    header.size = static_cast<ssize_t>(text.size());
  }
  add(RD_KAFKA_VTYPE_OPAQUE).u.ptr = opaque;
  rd_kafka_error_t* error = library_.produceva(client_, parts.data(), parts.size());
  if (error == nullptr) return std::nullopt;
  MessageOutcome outcome = outcome_of(library_.error_code(error), library_.error_string(error));
  library_.error_destroy(error);
  return outcome;
}

// This call blocks.
Result<> LibraryProducer::look_up_topics() {
  const struct rd_kafka_metadata* metadata = nullptr;
  const int wants_all = options_.creates_topics ? 0 : 1;
  const auto code = library_.metadata(client_, wants_all, nullptr, &metadata, metadata_timeout_ms);
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return fail(library_.err2str(code));
  const MutexLock lock(mutex_);
  known_topics_.clear();
  for (int i = 0; i < metadata->topic_cnt; ++i) known_topics_.insert(metadata->topics[i].topic);
  library_.metadata_destroy(metadata);
  return {};
}

// Requests that come together share one lookup, which takes a thread.
Task<Result<>> LibraryProducer::refresh_topics(StopToken stop) {
  const auto exchange_last = [this](std::optional<Result<>> next) {
    const MutexLock lock(mutex_);
    return std::exchange(last_lookup_, std::move(next));
  };
  if (exchange_last(std::nullopt)) {
    const auto done = co_await run_blocking(options_.blocking, [this] { return look_up_topics(); });
    exchange_last(done);
    co_return done;
  }
  while (co_await sleep_for(lookup_poll, stop) != Wake::stopped)
    if (const MutexLock lock(mutex_); last_lookup_) co_return *last_lookup_;
  co_return fail("context canceled");
}

// Returns the topics that don't exist, if the brokers aren't allowed to create them.
Task<Result<std::set<std::string>>> LibraryProducer::missing_topics(const KafkaMessages* messages,
                                                                    size_t first, StopToken stop) {
  std::set<std::string> unknown;
  bool was_refused = false;
  {
    const MutexLock lock(mutex_);
    for (const KafkaMessage& message : std::span(messages->messages).subspan(first)) {
      was_refused |= refused_topics_.erase(message.topic) > 0;
      if (!options_.creates_topics && !known_topics_.contains(message.topic))
        unknown.insert(message.topic);
    }
  }
  if (was_refused || !unknown.empty()) CO_TRY(co_await refresh_topics(std::move(stop)));
  const MutexLock lock(mutex_);
  std::erase_if(unknown, [&](const std::string& topic) {
    mutex_.assume_held();
    return known_topics_.contains(topic);
  });
  co_return unknown;
}

Task<std::vector<MessageOutcome>> LibraryProducer::send(const KafkaMessages* messages, size_t first,
                                                        StopToken stop) {
  const auto missing = co_await missing_topics(messages, first, stop);
  if (!missing) co_return std::vector{MessageOutcome{.problem = missing.error().message()}};
  const auto shipment = std::make_shared<Shipment>();
  const size_t count = messages->messages.size() - first;
  shipment->outcomes.resize(count);
  // The extra count keeps the shipment open until all messages are handed over.
  shipment->open = count + 1;
  uint32_t number = 0;
  {
    const MutexLock lock(mutex_);
    number = next_shipment_++;
    shipments_.emplace(number, shipment);
  }
  size_t handed_over = 0;
  for (; handed_over < count; ++handed_over) {
    const KafkaMessage& message = messages->messages[first + handed_over];
    const bool is_missing = missing->contains(message.topic);
    std::optional<MessageOutcome> refused;
    if (is_missing) {
      refused = outcome_of(RD_KAFKA_RESP_ERR__UNKNOWN_TOPIC, "there is no such topic");
    } else {
      refused =
          hand_over(*messages, message, to_opaque(number, static_cast<uint32_t>(handed_over)));
    }
    if (!refused) continue;
    const MutexLock lock(mutex_);
    const bool is_skipped = refused->is_permanent || is_missing;
    shipment->outcomes[handed_over] = *std::move(refused);
    --shipment->open;
    // The library's queue has no room for the remaining messages either.
    if (!is_skipped) break;
  }
  {
    const MutexLock lock(mutex_);
    const size_t left = handed_over < count ? count - handed_over - 1 : 0;
    shipment->open -= left + 1;
    shipment->outcomes.resize(count - left);
    if (shipment->open == 0) shipment->done.notify();
  }
  const Wake wake = co_await shipment->done.wait(std::move(stop));
  const MutexLock lock(mutex_);
  shipments_.erase(number);
  if (wake == Wake::stopped) co_return std::vector<MessageOutcome>();
  // Senders may choose the topics, so the set is limited. Forgetting one only delays a lookup.
  constexpr size_t refused_topics_max = 10'000;
  if (refused_topics_.size() > refused_topics_max) refused_topics_.clear();
  for (size_t i = 0; i < shipment->outcomes.size(); ++i) {
    if (shipment->outcomes[i].code != StatusCode::unavailable)
      refused_topics_.insert(messages->messages[first + i].topic);
  }
  co_return std::move(shipment->outcomes);
}

void LibraryProducer::set_token(const std::string& token, WallTime expires) {
  std::array<char, 512> why{};
  const auto code =
      library_.oauthbearer_set_token(client_, token.c_str(), to_unix_milliseconds(expires), "alloy",
                                     nullptr, 0, why.data(), why.size());
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) refuse_token(why.data());
}

// An idempotent producer gives up for good if it lacks the permission for that, or if the brokers
// have lost track of it. Duplicates are better than nothing, so a plain one takes its place.
class RenewedProducer final : public Producer {
 public:
  RenewedProducer(ProducerOptions options, std::shared_ptr<LibraryProducer> first)
      : options_(std::move(options)), current_(std::move(first)) {}

  Task<std::vector<MessageOutcome>> send(const KafkaMessages* messages, size_t first,
                                         StopToken stop) override {
    const auto producer = current();
    co_return co_await producer->send(messages, first, std::move(stop));
  }
  void set_token(const std::string& token, WallTime expires) override {
    current()->set_token(token, expires);
  }
  void refuse_token(const std::string& why) override { current()->refuse_token(why); }

 private:
  std::shared_ptr<LibraryProducer> current() {
    const MutexLock lock(mutex_);
    if (!current_->is_broken()) return current_;
    options_.logger.warn("going on without idempotence, so retries can duplicate messages");
    ProducerOptions plain = options_;
    plain.settings.emplace_back("enable.idempotence", "false");
    auto next = std::make_shared<LibraryProducer>(std::move(plain));
    if (next->start()) current_ = std::move(next);
    return current_;
  }

  const ProducerOptions options_;
  Mutex mutex_;
  std::shared_ptr<LibraryProducer> current_ GUARDED_BY(mutex_);
};

}  // namespace

Result<std::shared_ptr<Producer>> Producer::open(ProducerOptions options) {
  TRY(kafka::load_library());
  auto producer = std::make_shared<LibraryProducer>(options);
  TRY(producer->start());
  return std::make_shared<RenewedProducer>(std::move(options), std::move(producer));
}

}  // namespace alloy::otelcol::exporter_kafka

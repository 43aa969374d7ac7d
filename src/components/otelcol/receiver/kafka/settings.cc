#include "components/otelcol/receiver/kafka/settings.h"

#include <algorithm>
#include <array>
#include <limits>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/shared/arguments/kafka_client.h"

namespace alloy::otelcol::receiver_kafka {
namespace {

constexpr std::string_view cooperative = "cooperative-sticky";

// Returns a list such as "range,roundrobin". A member that gives back partitions one by one can't
// be in a group with members that give back all of them. Strategies of another kind than the first
// one are therefore omitted.
std::string strategies_of(const Arguments& arguments) {
  std::vector<std::string> given = arguments.group_rebalance_strategies;
  if (!arguments.group_rebalance_strategy.empty()) given = {arguments.group_rebalance_strategy};
  if (given.empty()) given = {"range"};
  for (std::string& strategy : given) {
    if (strategy == "sticky") strategy = cooperative;  // librdkafka's only sticky strategy.
  }
  std::string text;
  for (const std::string& strategy : given) {
    if ((strategy == cooperative) != (given.front() == cooperative)) continue;
    if (text.contains(strategy)) continue;
    text += (text.empty() ? "" : ",") + strategy;
  }
  return text;
}

Result<> check_strategies(const Arguments& arguments) {
  constexpr std::array<std::string_view, 4> known = {"range", "roundrobin", "sticky", cooperative};
  const std::string& single = arguments.group_rebalance_strategy;
  if (!single.empty() && !arguments.group_rebalance_strategies.empty()) {
    return fail(
        "group_rebalance_strategy and group_rebalance_strategies are mutually exclusive; "
        "group_rebalance_strategy is deprecated, prefer group_rebalance_strategies",
        ErrorKind::invalid);
  }
  std::vector<std::string> given = arguments.group_rebalance_strategies;
  if (!single.empty()) given.push_back(single);
  for (const std::string& strategy : given) {
    if (std::ranges::find(known, strategy) != known.end()) continue;
    return fail(
        "group_rebalance_strategy must be one of 'range', 'roundrobin', 'sticky', or "
        "'cooperative-sticky'",
        ErrorKind::invalid);
  }
  return {};
}

// The library wants all of its limits to agree.
void add_fetch_size(int32_t bytes, kafka::ConsumerSettings& library) {
  constexpr int32_t message_bytes_min = 1000;
  constexpr int32_t message_bytes_usual = 1'000'000;
  constexpr int64_t answer_bytes_usual = 100'000'000;
  constexpr int64_t frame_bytes = 512;
  bytes = std::max(bytes, message_bytes_min);
  library.emplace_back("fetch.max.bytes", std::to_string(bytes));
  library.emplace_back("message.max.bytes", std::to_string(std::min(bytes, message_bytes_usual)));
  const int64_t answer_bytes = std::min<int64_t>(std::max(answer_bytes_usual, bytes + frame_bytes),
                                                 std::numeric_limits<int32_t>::max());
  library.emplace_back("receive.message.max.bytes", std::to_string(answer_bytes));
}

bool is_pattern(const std::string& topic) { return topic.starts_with('^'); }

outgoing::RetryPolicy retries_of(const BackoffArguments& backoff) {
  if (!backoff.enabled)
    return {.backoff_min = 1s, .backoff_max = 30s, .backoff_growth = 2, .trial_max = 0s};
  // Without any pause, a full output would keep a core busy.
  const Duration first = backoff.initial_interval > 0s ? backoff.initial_interval : 100ms;
  return {.backoff_min = first,
          .backoff_max = std::max(first, backoff.max_interval),
          .backoff_growth = std::max(backoff.multiplier, 1.0),
          .backoff_jitter = backoff.randomization_factor,
          .trial_max = backoff.max_elapsed_time};
}

}  // namespace

Result<> Arguments::validate() const {
  TRY(check_strategies(*this));
  if (error_backoff.enabled && error_backoff.multiplier < 0) {
    return fail("multiplier must not be negative", ErrorKind::invalid);
  }
  if (error_backoff.enabled &&
      (error_backoff.randomization_factor < 0 || error_backoff.randomization_factor > 1)) {
    return fail("randomization_factor must be within [0, 1]", ErrorKind::invalid);
  }
  if (initial_offset != "latest" && initial_offset != "earliest") {
    return fail(fmt::format("initial_offset should be one of 'latest' or 'earliest'. configured "
                            "value {}",
                            initial_offset),
                ErrorKind::invalid);
  }
  if (max_fetch_size < min_fetch_size) {
    return fail(fmt::format("max_fetch_size ({}) cannot be less than min_fetch_size ({})",
                            max_fetch_size, min_fetch_size),
                ErrorKind::invalid);
  }
  for (const SignalArguments* signal : {&logs, &metrics, &traces}) {
    const bool has_pattern =
        is_pattern(signal->topic) ||
        (signal->topic.empty() && std::ranges::any_of(signal->topics, is_pattern));
    if (!signal->exclude_topics.empty() && !has_pattern) {
      return fail("exclude_topics needs a topic that is a regular expression: it begins with ^",
                  ErrorKind::invalid);
    }
  }
  return {};
}

Result<ReceiverSettings> receiver_settings_of(const Arguments& arguments, otlp::Signal signal,
                                              const std::string& program_version) {
  const SignalArguments& own = arguments.of(signal);
  TRY(KafkaClientSettings client,
      kafka_client_settings_of({.brokers = arguments.brokers,
                                .protocol_version = arguments.protocol_version,
                                .client_id = arguments.client_id,
                                .conn_idle_timeout = arguments.conn_idle_timeout,
                                .metadata = arguments.metadata,
                                .authentication = arguments.authentication,
                                .tls = arguments.tls}));
  ReceiverSettings settings;
  TRY(settings.gatherer.read, message_reader_of(signal, own.encoding, program_version));
  settings.gatherer.signal = signal;
  settings.gatherer.retries = retries_of(arguments.error_backoff);
  const MarkingArguments& marking = arguments.message_marking;
  settings.gatherer.holds_failed = marking.after_execution && !marking.include_unsuccessful;
  settings.gatherer.holds_invalid =
      marking.after_execution && !marking.on_permanent_error.value_or(marking.include_unsuccessful);
  if (arguments.header_extraction.extract_headers) {
    settings.gatherer.headers = arguments.header_extraction.headers;
  }
  settings.tokens = std::move(client.tokens);
  settings.group.topics = own.topic.empty() ? own.topics : std::vector{own.topic};
  // A block that only sets the encoding uses the default topics.
  if (settings.group.topics.empty()) settings.group.topics = Arguments().of(signal).topics;
  settings.group.excluded_topics = own.exclude_topics;
  settings.group.group_id = arguments.group_id;
  settings.group.skips_history = arguments.initial_offset == "latest";
  if (arguments.autocommit.enable) settings.group.commit_interval = arguments.autocommit.interval;
  kafka::ConsumerSettings& library = settings.group.consumer;
  library = kafka::common_settings();
  std::ranges::move(client.library, std::back_inserter(library));
  library.emplace_back("partition.assignment.strategy", strategies_of(arguments));
  library.emplace_back("session.timeout.ms", in_milliseconds(arguments.session_timeout));
  library.emplace_back("heartbeat.interval.ms", in_milliseconds(arguments.heartbeat_interval));
  library.emplace_back("fetch.min.bytes", std::to_string(arguments.min_fetch_size));
  add_fetch_size(arguments.max_fetch_size, library);
  library.emplace_back("max.partition.fetch.bytes",
                       std::to_string(arguments.max_partition_fetch_size));
  library.emplace_back("fetch.wait.max.ms", in_milliseconds(arguments.max_fetch_wait));
  // A fetch that waits for messages must not count as unanswered.
  library.emplace_back("socket.timeout.ms",
                       in_milliseconds(std::min<Duration>(arguments.max_fetch_wait + 30s, 5min)));
  if (!arguments.group_instance_id.empty()) {
    library.emplace_back("group.instance.id", arguments.group_instance_id);
  }
  if (!arguments.rack_id.empty()) library.emplace_back("client.rack", arguments.rack_id);
  return settings;
}

}  // namespace alloy::otelcol::receiver_kafka

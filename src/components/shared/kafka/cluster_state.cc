#include "components/shared/kafka/cluster_state.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "base/memory/memory_share.h"
#include "base/mutex.h"
#include "components/shared/kafka/configuration.h"
#include "net/socket/dial.h"
#include "net/tls/certificate_names.h"
#include "text/big_endian.h"
#include "text/number_text.h"

namespace alloy::kafka {
namespace {

constexpr size_t topic_name_bytes_max = 249;  // This is Kafka's own limit.

// Owns an object of the library and frees it in the end.
template <class T>
using Owned = std::unique_ptr<T, void (*)(T*)>;

int milliseconds_until(SteadyTime deadline) {
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - real_clock().steady());
  return static_cast<int>(std::clamp<int64_t>(left.count(), 1, 600'000));
}

// The state that librdkafka's threads access in callbacks.
struct Listener {
  std::string server_name;
  Mutex mutex;
  std::string last_failure GUARDED_BY(mutex);
};

// Requests only fail with "transport failure"; the log has the reason, such as a refused login.
void note_failure(const rd_kafka_t* client, int level, const char*, const char* text) {
  constexpr int level_of_errors = 3;
  if (client == nullptr || level > level_of_errors || std::string_view(text).contains("are down"))
    return;
  auto* listener = static_cast<Listener*>(library().opaque(client));
  const MutexLock lock(listener->mutex);
  listener->last_failure = explained(text);
}

// librdkafka calls this for each certificate of a chain, ending with the broker's own. `problem` is
// OpenSSL's verification result.
int check_certificate(rd_kafka_t*, const char* broker, int32_t, int* problem, int depth,
                      const char* certificate, size_t size, char* message, size_t message_size,
                      void* listener) {
  if (!accept_chain_result(problem)) return 0;
  if (depth > 0) return 1;
  const std::string& name = static_cast<const Listener*>(listener)->server_name;
  const auto address = net::split_host_port(broker, 0);
  if (net::is_certificate_for({certificate, size}, name) ||
      (address && net::is_certificate_for({certificate, size}, address->host)))
    return 1;
  *fmt::format_to_n(message, message_size - 1, "it is not for {}", name).out = '\0';
  return 0;
}

// The library only compares certificates with the address of the broker.
Result<> accept_name(rd_kafka_conf_t* configuration) {
  const Library& kafka = library();
  char problem[256] = {};
  if (kafka.conf_set(configuration, "ssl.endpoint.identification.algorithm", "none", problem,
                     sizeof problem) != RD_KAFKA_CONF_OK)
    return fail(problem);
  if (kafka.conf_set_ssl_cert_verify_cb(configuration, check_certificate) != RD_KAFKA_CONF_OK)
    return fail("librdkafka can't check the names of certificates");
  return {};
}

// Each partition gets a copy of its topic's name, so a small answer could fill the memory.
Result<> check_size(const rd_kafka_metadata_topic& topic, size_t partitions_before) {
  constexpr uint64_t partitions_max = 4'194'304;
  constexpr uint64_t bytes_per_partition = 1024;
  const uint64_t room =
      bytes_of_share({.bytes_max = partitions_max * bytes_per_partition}) / bytes_per_partition;
  if (std::string_view(topic.topic).size() > topic_name_bytes_max)
    return fail(fmt::format("a topic's name has more than {} bytes", topic_name_bytes_max));
  if (partitions_before + static_cast<size_t>(topic.partition_cnt) > room)
    return fail(fmt::format("the wanted topics have more than {} partitions", room));
  return {};
}

// Reads the state of the cluster once, with a client of its own.
class Reader {
 public:
  Reader(Owned<rd_kafka_t> client, const ReadOptions& options)
      : client_(std::move(client)), options_(options) {}

  Result<> set_token();
  Result<> wait_for_broker();
  Result<> read_topics(ClusterState& state);
  Result<> read_settings(ClusterState& state);
  // `time` is -1 to read the newest offset of each partition, or -2 to read the oldest.
  Result<> read_offsets(int64_t time, int64_t PartitionState::* offset, ClusterState& state);
  Result<> read_groups(ClusterState& state);
  Result<> read_commits(ClusterState& state);

 private:
  std::unexpected<Error> problem(std::string_view what, rd_kafka_resp_err_t code) const {
    return fail(fmt::format("{}: {}", what, library().err2str(code)));
  }
  static void take_commits(rd_kafka_event_t* event, ClusterState& state);
  Result<> describe(rd_kafka_ResourceType_t type, const std::vector<std::string>& names,
                    std::map<std::string, NumericSettings>& described);

  const Owned<rd_kafka_t> client_;
  const ReadOptions& options_;
};

Result<> Reader::set_token() {
  // The client is destroyed long before a token expires, so any expiry time will do.
  const int64_t expiry = to_unix_milliseconds(real_clock().wall() + 15min);
  char why[512] = {};
  const auto code = library().oauthbearer_set_token(client_.get(), options_.token.c_str(), expiry,
                                                    "alloy", nullptr, 0, why, sizeof why);
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return fail(why);
  return {};
}

// librdkafka's calls can't be interrupted, so this repeats a short metadata request. If no broker
// answers by the deadline, read_topics() reports the reason.
Result<> Reader::wait_for_broker() {
  constexpr int attempt_milliseconds = 1000;
  while (options_.stop.stop_possible() && real_clock().steady() < options_.deadline) {
    if (options_.stop.stop_requested()) return fail("no broker has answered", ErrorKind::stopped);
    const struct rd_kafka_metadata* metadata = nullptr;
    const auto code =
        library().metadata(client_.get(), 0, nullptr, &metadata,
                           std::min(milliseconds_until(options_.deadline), attempt_milliseconds));
    if (code == RD_KAFKA_RESP_ERR_NO_ERROR) library().metadata_destroy(metadata);
    if (code != RD_KAFKA_RESP_ERR__TRANSPORT && code != RD_KAFKA_RESP_ERR__TIMED_OUT) break;
  }
  return {};
}

Result<> Reader::read_topics(ClusterState& state) {
  const Library& kafka = library();
  const struct rd_kafka_metadata* metadata = nullptr;
  const auto code =
      kafka.metadata(client_.get(), 1, nullptr, &metadata, milliseconds_until(options_.deadline));
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return problem("asking for topics", code);
  const Owned<const struct rd_kafka_metadata> answer(metadata, kafka.metadata_destroy);
  for (int i = 0; i < metadata->broker_cnt; ++i) {
    const auto& broker = metadata->brokers[i];
    state.brokers.push_back({broker.id, fmt::format("{}:{}", broker.host, broker.port)});
  }
  for (int i = 0; i < metadata->topic_cnt; ++i) {
    const auto& topic = metadata->topics[i];
    if (!options_.is_wanted_topic(topic.topic)) continue;
    TRY(check_size(topic, state.partitions.size()));
    for (int k = 0; k < topic.partition_cnt; ++k) {
      const auto& partition = topic.partitions[k];
      state.partitions[{topic.topic, partition.id}] = {
          .leader = partition.leader,
          .replicas = {partition.replicas, partition.replicas + partition.replica_cnt},
          .in_sync = static_cast<size_t>(partition.isr_cnt)};
    }
  }
  // The cluster id was cached by the metadata request, so this call needn't wait.
  if (char* id = kafka.clusterid(client_.get(), 0)) {
    state.id = id;
    kafka.mem_free(client_.get(), id);
  }
  return {};
}

NumericSettings numeric_settings_of(const rd_kafka_ConfigResource_t* resource) {
  const Library& kafka = library();
  NumericSettings settings;
  size_t count = 0;
  const rd_kafka_ConfigEntry_t** entries = kafka.config_resource_entries(resource, &count);
  for (size_t i = 0; i < count; ++i) {
    const std::string_view name = kafka.config_entry_name(entries[i]);
    const char* text = kafka.config_entry_value(entries[i]);
    if (text == nullptr || (!name.contains("retention") && !name.contains("replicas"))) continue;
    if (const auto number = parse_integer(text)) settings.emplace(name, *number);
  }
  return settings;
}

Result<> Reader::describe(rd_kafka_ResourceType_t type, const std::vector<std::string>& names,
                          std::map<std::string, NumericSettings>& described) {
  if (names.empty()) return {};
  const Library& kafka = library();
  const Owned<rd_kafka_queue_t> queue(kafka.queue_new(client_.get()), kafka.queue_destroy);
  std::vector<rd_kafka_ConfigResource_t*> asked;
  asked.reserve(names.size());
  for (const std::string& name : names)
    asked.push_back(kafka.config_resource_new(type, name.c_str()));
  kafka.describe_configs(client_.get(), asked.data(), asked.size(), nullptr, queue.get());
  for (rd_kafka_ConfigResource_t* each : asked) kafka.config_resource_destroy(each);
  const Owned<rd_kafka_event_t> event(
      kafka.queue_poll(queue.get(), milliseconds_until(options_.deadline)), kafka.event_destroy);
  if (!event) return fail("asking for settings: timed out", ErrorKind::timeout);
  if (const auto code = kafka.event_error(event.get()); code != RD_KAFKA_RESP_ERR_NO_ERROR)
    return problem("asking for settings", code);
  size_t count = 0;
  const rd_kafka_ConfigResource_t** resources =
      kafka.result_resources(kafka.event_configs(event.get()), &count);
  Result<> result;
  for (size_t i = 0; i < count; ++i) {
    const std::string name = kafka.config_resource_name(resources[i]);
    const auto code = kafka.config_resource_error(resources[i]);
    if (code != RD_KAFKA_RESP_ERR_NO_ERROR) result = problem("asking for those of " + name, code);
    described[name] = numeric_settings_of(resources[i]);
  }
  return result;
}

Result<> Reader::read_settings(ClusterState& state) {
  std::vector<std::string> topics;
  for (const auto& [key, partition] : state.partitions)
    if (options_.reads_topic_settings && key.second == 0) topics.push_back(key.first);
  Result<> result = describe(RD_KAFKA_RESOURCE_TOPIC, topics, state.topic_settings);
  if (!options_.reads_broker_settings) return result;
  // Each broker only tells its own settings.
  for (const Broker& broker : state.brokers) {
    auto read =
        describe(RD_KAFKA_RESOURCE_BROKER, {std::to_string(broker.id)}, state.broker_settings);
    if (!read) result = std::move(read);
  }
  return result;
}

Result<> Reader::read_offsets(int64_t time, int64_t PartitionState::* offset, ClusterState& state) {
  const Library& kafka = library();
  const Owned<rd_kafka_topic_partition_list_t> list(
      kafka.topic_partition_list_new(static_cast<int>(state.partitions.size())),
      kafka.topic_partition_list_destroy);
  for (const auto& [key, partition] : state.partitions)
    if (partition.leader >= 0)
      kafka.topic_partition_list_add(list.get(), key.first.c_str(), key.second)->offset = time;
  if (list->cnt == 0) return {};
  const auto code =
      kafka.offsets_for_times(client_.get(), list.get(), milliseconds_until(options_.deadline));
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR) return problem("asking for offsets", code);
  for (int i = 0; i < list->cnt; ++i) {
    const rd_kafka_topic_partition_t& item = list->elems[i];
    if (item.err == RD_KAFKA_RESP_ERR_NO_ERROR)
      state.partitions[{item.topic, item.partition}].*offset = item.offset;
  }
  return {};
}

Result<> Reader::read_groups(ClusterState& state) {
  const Library& kafka = library();
  const rd_kafka_group_list* groups = nullptr;
  const auto code =
      kafka.list_groups(client_.get(), nullptr, &groups, milliseconds_until(options_.deadline));
  if (code != RD_KAFKA_RESP_ERR_NO_ERROR && groups == nullptr)
    return problem("asking for groups", code);
  for (int i = 0; i < groups->group_cnt; ++i) {
    const rd_kafka_group_info& info = groups->groups[i];
    if (!options_.is_wanted_group(info.group)) continue;
    GroupState& group = state.groups[info.group];
    group.members = static_cast<size_t>(info.member_cnt);
    // Groups of other protocols, such as Kafka Connect, have no partition assignments.
    if (std::string_view(info.protocol_type) != "consumer") continue;
    for (int k = 0; k < info.member_cnt; ++k) {
      const auto& member = info.members[k];
      group.assigned.merge(
          read_assignment({static_cast<const char*>(member.member_assignment),
                           static_cast<size_t>(std::max(member.member_assignment_size, 0))},
                          state));
    }
  }
  kafka.group_list_destroy(groups);
  return {};
}

void Reader::take_commits(rd_kafka_event_t* event, ClusterState& state) {
  const Library& kafka = library();
  const auto* result = kafka.event_group_offsets(event);
  size_t count = 0;
  const rd_kafka_group_result_t** groups =
      result == nullptr ? nullptr : kafka.result_groups(result, &count);
  for (size_t i = 0; i < count; ++i) {
    const auto group = state.groups.find(kafka.group_result_name(groups[i]));
    const auto* partitions = kafka.group_result_partitions(groups[i]);
    if (group == state.groups.end() || partitions == nullptr) continue;
    for (int k = 0; k < partitions->cnt; ++k) {
      const rd_kafka_topic_partition_t& item = partitions->elems[k];
      if (item.err == RD_KAFKA_RESP_ERR_NO_ERROR && item.offset >= 0 &&
          std::string_view(item.topic).size() <= topic_name_bytes_max)
        group->second.committed[{item.topic, item.partition}] = item.offset;
    }
  }
}

Result<> Reader::read_commits(ClusterState& state) {
  const Library& kafka = library();
  const Owned<rd_kafka_queue_t> queue(kafka.queue_new(client_.get()), kafka.queue_destroy);
  // librdkafka accepts only one group per request, so all requests are sent concurrently.
  for (const auto& [name, group] : state.groups) {
    rd_kafka_ListConsumerGroupOffsets_t* request =
        kafka.list_group_offsets_new(name.c_str(), nullptr);
    kafka.list_group_offsets(client_.get(), &request, 1, nullptr, queue.get());
    kafka.list_group_offsets_destroy(request);
  }
  Result<> result;
  for (size_t i = 0; i < state.groups.size(); ++i) {
    const Owned<rd_kafka_event_t> event(
        kafka.queue_poll(queue.get(), milliseconds_until(options_.deadline)), kafka.event_destroy);
    if (!event) return fail("asking for committed offsets: timed out", ErrorKind::timeout);
    const auto code = kafka.event_error(event.get());
    if (code != RD_KAFKA_RESP_ERR_NO_ERROR) result = problem("asking for committed offsets", code);
    take_commits(event.get(), state);
  }
  return result;
}

// Reads big-endian integers and length-prefixed strings.
class Bytes {
 public:
  explicit Bytes(std::string_view rest) : rest_(rest) {}

  template <class T>
  std::optional<T> number() {
    if (rest_.size() < sizeof(T)) return std::nullopt;
    const uint64_t value = from_big_endian(rest_.substr(0, sizeof(T)));
    rest_.remove_prefix(sizeof(T));
    return static_cast<T>(value);
  }
  std::optional<std::string> text() {
    const auto size = number<int16_t>();
    if (!size || *size < 0 || static_cast<size_t>(*size) > rest_.size()) return std::nullopt;
    std::string value(rest_.substr(0, static_cast<size_t>(*size)));
    rest_.remove_prefix(value.size());
    return value;
  }

 private:
  std::string_view rest_;
};

}  // namespace

std::set<PartitionKey> read_assignment(std::string_view bytes, const ClusterState& cluster) {
  std::set<PartitionKey> assigned;
  Bytes reader(bytes);
  if (!reader.number<int16_t>()) return assigned;  // Skips the version.
  const int32_t topics = reader.number<int32_t>().value_or(0);
  for (int32_t i = 0; i < topics; ++i) {
    const auto topic = reader.text();
    const auto partitions = topic ? reader.number<int32_t>() : std::nullopt;
    if (!partitions) return assigned;
    PartitionKey key(*topic, 0);
    for (int32_t k = 0; k < *partitions; ++k) {
      const auto partition = reader.number<int32_t>();
      if (!partition) return assigned;
      key.second = *partition;
      if (cluster.partitions.contains(key)) assigned.insert(key);
    }
  }
  return assigned;
}

Result<> check_settings(const Settings& settings) {
  TRY(Configuration::create(settings));
  return {};
}

Task<Result<>> reach_any_broker(std::vector<std::string> addresses, AnyExecutor blocking,
                                SteadyTime deadline, StopToken stop) {
  constexpr uint16_t port_usual = 9092;
  Result<> is_there = fail("no broker");
  for (const std::string& address : addresses) {
    const auto connection = co_await net::dial({.address = address, .port_usual = port_usual},
                                               blocking, deadline, stop);
    if (connection) co_return Result<>();
    is_there = std::unexpected(connection.error());
  }
  co_return is_there;
}

Result<ClusterState> read_cluster(const ReadOptions& options) {
  TRY(auto configuration, Configuration::create(options.settings));
  Listener listener;
  listener.server_name = options.server_name;
  library().conf_set_opaque(configuration.get(), &listener);
  library().conf_set_log_cb(configuration.get(), note_failure);
  if (!options.server_name.empty()) TRY(accept_name(configuration.get()));
  TRY(rd_kafka_t* const client, configuration.make_client(RD_KAFKA_PRODUCER));
  Reader reader(Owned<rd_kafka_t>(client, library().destroy), options);
  if (!options.token.empty()) TRY(reader.set_token());
  ClusterState state;
  Result<> read = reader.wait_for_broker();
  if (read) read = reader.read_topics(state);
  if (!read) {
    const MutexLock lock(listener.mutex);
    if (listener.last_failure.empty()) return std::unexpected(std::move(read).error());
    return fail(fmt::format("{}: {}", read.error().message(), listener.last_failure));
  }
  TRY(reader.read_offsets(-1, &PartitionState::newest, state));
  TRY(reader.read_offsets(-2, &PartitionState::oldest, state));
  state.settings_read = reader.read_settings(state);
  if (!options.is_wanted_group) return state;
  // A user who may not list the consumer groups still gets the topics.
  state.groups_read = reader.read_groups(state);
  if (state.groups_read) state.groups_read = reader.read_commits(state);
  return state;
}

}  // namespace alloy::kafka

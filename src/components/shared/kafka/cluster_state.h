// The state of a Kafka cluster: its topics and how far its consumer groups are.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "base/task.h"
#include "components/shared/kafka/settings.h"

namespace alloy::kafka {

struct Broker {
  int32_t id = 0;
  std::string address;
};

struct PartitionState {
  int32_t leader = -1;
  std::vector<int32_t> replicas;  // The preferred replica comes first.
  size_t in_sync = 0;
  int64_t oldest = -1;  // An offset of -1 is unknown.
  int64_t newest = -1;
};

// A topic and the number of a partition.
using PartitionKey = std::pair<std::string, int32_t>;

struct GroupState {
  size_t members = 0;
  std::set<PartitionKey> assigned;  // The partitions that are assigned to the group's members.
  std::map<PartitionKey, int64_t> committed;  // Partitions without a committed offset are missing.
};

// Maps the names of retention and replica settings to their numeric values.
using NumericSettings = std::map<std::string, int64_t>;

struct ClusterState {
  std::string id;
  std::vector<Broker> brokers;
  std::map<PartitionKey, PartitionState> partitions;
  std::map<std::string, GroupState> groups;
  Result<> groups_read;  // An error if some of the groups, or of their offsets, are missing.
  std::map<std::string, NumericSettings> broker_settings;  // The key is the broker's id.
  std::map<std::string, NumericSettings> topic_settings;
  Result<> settings_read;  // An error if some of the settings are missing.
};

// Checks whether the client library exists and accepts the settings.
Result<> check_settings(const Settings& settings);

struct ReadOptions {
  Settings settings;
  std::string server_name;  // Certificates for this name are accepted besides the broker's address.
  SteadyTime deadline;
  std::function<bool(std::string_view)> is_wanted_topic;
  // If this is null, groups aren't read.
  std::function<bool(std::string_view)> is_wanted_group = {};
  bool reads_broker_settings = false;
  bool reads_topic_settings = false;
  std::string token = {};  // The token for the SASL mechanism OAUTHBEARER.
  StopToken stop = {};     // Interrupts the wait for the first broker, but not later requests.
};

// Succeeds if one of the brokers accepts a connection. Call it before read_cluster(), which would
// try for the whole time to reach brokers that are not there.
Task<Result<>> reach_any_broker(std::vector<std::string> addresses, AnyExecutor blocking,
                                SteadyTime deadline, StopToken stop);

// This call blocks, so it needs a thread of its own.
Result<ClusterState> read_cluster(const ReadOptions& options);

// Parses the partitions of a group's member in the encoding of Kafka's consumers. Any client can
// write these bytes, so only the partitions that the cluster has are kept.
std::set<PartitionKey> read_assignment(std::string_view bytes, const ClusterState& cluster);

}  // namespace alloy::kafka

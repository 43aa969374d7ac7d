// The state of a Kafka cluster: its topics and how far its consumer groups are.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "components/shared/kafka/settings.h"

namespace alloy::prometheus::exporter_kafka {

struct Broker {
  int32_t id = 0;
  std::string address;
};

struct PartitionState {
  int32_t leader = -1;
  std::vector<int32_t> replicas;  // The preferred one first.
  size_t in_sync = 0;
  int64_t oldest = -1;  // -1: not known.
  int64_t newest = -1;
};

// A topic and the number of a partition.
using PartitionKey = std::pair<std::string, int32_t>;

struct GroupState {
  size_t members = 0;
  std::set<PartitionKey> assigned;            // To its members.
  std::map<PartitionKey, int64_t> committed;  // Partitions without a committed offset are missing.
};

struct ClusterState {
  std::vector<Broker> brokers;
  std::map<PartitionKey, PartitionState> partitions;
  std::map<std::string, GroupState> groups;
  Result<> groups_read;  // An error if some of the groups, or of their offsets, are missing.
};

using kafka::Settings;

// Checks whether the client library exists and accepts the settings.
Result<> check_settings(const Settings& settings);

struct ReadOptions {
  Settings settings;
  std::string server_name;  // Certificates may be for this instead of the broker's address.
  SteadyTime deadline;
  bool (*is_wanted)(const void* filters, std::string_view topic) = nullptr;
  bool (*is_wanted_group)(const void* filters, std::string_view group) = nullptr;
  const void* filters = nullptr;
};

// Blocks: belongs on a thread of its own.
Result<ClusterState> read_cluster(const ReadOptions& options);

// Parses the partitions of a group's member in the encoding of Kafka's consumers.
std::set<PartitionKey> read_assignment(std::string_view bytes);

}  // namespace alloy::prometheus::exporter_kafka

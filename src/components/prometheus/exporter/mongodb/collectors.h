// The collectors of MongoDB. Each asks the server and adds what it answers.
#pragma once

#include <string>

#include "components/prometheus/exporter/mongodb/client.h"
#include "components/prometheus/exporter/mongodb/naming.h"

namespace alloy::prometheus::exporter_mongodb {

enum class Role : unsigned char { mongod, mongos, arbiter };

// The server, and the common labels of all series.
struct Server {
  Role role = Role::mongod;
  std::string replica_set;
  OwnedLabels labels;
};
Result<Server> identify(Client& client);

struct CollectorOptions {
  Duration slow_operation{};
  bool with_free_storage = false;
};

struct Query {
  Client& client;
  const Server& server;
  const CollectorOptions& options;
  Naming& out;
};
using Collect = Result<>(Query query);

Collect collect_collections;
Collect collect_configuration;
Collect collect_databases;
Collect collect_diagnostics;
Collect collect_feature_version;
Collect collect_indexes;
Collect collect_operations;
Collect collect_percona_backup;
Collect collect_replicas;
Collect collect_shards;
Collect collect_top;
Collect collect_version;

}  // namespace alloy::prometheus::exporter_mongodb

// Collects metrics of databases, collections and indexes from a MongoDB server.
#include <algorithm>

#include <fmt/format.h>

#include "components/prometheus/exporter/mongodb/collectors.h"
#include "text/json/json_builder.h"

namespace alloy::prometheus::exporter_mongodb {
namespace {

using enum MetricKind;

struct Collection {
  std::string database;
  std::string name;
};

Result<std::vector<std::string>> list_databases(Client& client) {
  TRY(const Document answer, client.run("admin", "{\"listDatabases\": 1, \"nameOnly\": true}"));
  std::vector<std::string> names;
  for (const auto& [index, database] : answer["databases"].members)
    names.push_back(database["name"].text);
  return names;
}

// The first error of many queries. What the server refuses for one database or collection, or
// what has just been deleted, doesn't cost the others.
class Answers {
 public:
  // Records one query's result, and returns whether to go on with the next query.
  bool take(Result<> result) {
    const bool can_go_on = result || result.error().kind() == ErrorKind::invalid;
    if (first_ && !result) first_ = std::move(result);
    return can_go_on;
  }
  const Result<>& result() const { return first_; }

 private:
  Result<> first_;
};

// The users' collections, without views.
Result<std::vector<Collection>> list_collections(Client& client, Answers& answers) {
  TRY(const auto databases, list_databases(client));
  std::vector<Collection> found;
  for (const std::string& database : databases) {
    if (database == "admin" || database == "config" || database == "local") continue;
    const auto collections = client.list(database,
                                         "{\"listCollections\": 1, \"nameOnly\": true, "
                                         "\"filter\": {\"type\": \"collection\"}}");
    if (!answers.take(collections ? Result<>() : std::unexpected(collections.error()))) break;
    if (!collections) continue;
    for (const Document& collection : *collections)
      if (!collection["name"].text.starts_with("system."))
        found.push_back({database, collection["name"].text});
  }
  return found;
}

Result<std::vector<Document>> aggregate(Client& client, const Collection& collection,
                                        std::string_view stage) {
  return client.list(collection.database,
                     fmt::format("{{\"aggregate\": {}, \"pipeline\": [{}], \"cursor\": {{}}}}",
                                 json_string(collection.name), stage));
}

Result<> for_each_collection(Query query, Result<> (*add)(Query, const Collection&)) {
  Answers answers;
  TRY(const auto collections, list_collections(query.client, answers));
  for (const Collection& collection : collections)
    if (!answers.take(add(query, collection))) break;
  return answers.result();
}

Result<> add_database(Query query, const std::string& database) {
  TRY(const Document statistics,
      query.client.run(database,
                       fmt::format("{{\"dbStats\": 1, \"scale\": 1{}}}",
                                   query.options.with_free_storage ? ", \"freeStorage\": 1" : "")));
  query.out.add(statistics, "dbstats", {{"database", database}});
  return {};
}

Result<> add_collection(Query query, const Collection& collection) {
  TRY(const auto statistics,
      aggregate(query.client, collection,
                "{\"$collStats\": {\"latencyStats\": {\"histograms\": false}, "
                "\"storageStats\": {\"scale\": 1}}}, {\"$project\": {"
                "\"storageStats.wiredTiger\": 0, \"storageStats.indexDetails\": 0}}"));
  for (const Document& part : statistics) {
    OwnedLabels labels = {{"database", collection.database}, {"collection", collection.name}};
    if (part["shard"]) labels.emplace_back("shard", part["shard"].text);
    query.out.add(part, "collstats", labels);
  }
  return {};
}

Result<> add_indexes(Query query, const Collection& collection) {
  TRY(const auto indexes, aggregate(query.client, collection, "{\"$indexStats\": {}}"));
  for (const Document& index : indexes) {
    OwnedLabels labels = {{"database", collection.database},
                          {"collection", collection.name},
                          {"key_name", index["name"].text}};
    if (query.server.role == Role::mongos) labels.emplace_back("shard", index["shard"].text);
    Document accesses{.kind = Document::Kind::object};
    accesses.members.emplace_back("ops", index["accesses"]["ops"]);
    query.out.add(accesses, "indexstats.accesses", labels);
  }
  return {};
}

}  // namespace

Result<> collect_databases(Query query) {
  TRY(const auto databases, list_databases(query.client));
  Answers answers;
  for (const std::string& database : databases)
    if (!answers.take(add_database(query, database))) break;
  return answers.result();
}

Result<> collect_collections(Query query) { return for_each_collection(query, add_collection); }

Result<> collect_indexes(Query query) { return for_each_collection(query, add_indexes); }

Result<> collect_shards(Query query) {
  if (query.server.role != Role::mongos) return {};
  TRY(const auto counts,
      query.client.list(
          "config",
          "{\"aggregate\": \"collections\", \"pipeline\": [{\"$lookup\": {\"from\": \"chunks\", "
          "\"localField\": \"uuid\", \"foreignField\": \"uuid\", \"as\": \"chunks\"}}, "
          "{\"$unwind\": \"$chunks\"}, {\"$group\": {\"_id\": {\"ns\": \"$_id\", "
          "\"shard\": \"$chunks.shard\"}, \"count\": {\"$sum\": 1}}}], \"cursor\": {}}"));
  for (const Document& count : counts) {
    const std::string_view place = count.at("_id.ns").text;
    const size_t dot = std::min(place.find('.'), place.size() - 1);
    query.out.add_own(gauge, "mongodb_shards_collection_chunks_count",
                      "Number of chunks of a collection on a shard",
                      {{"database", place.substr(0, dot)},
                       {"collection", place.substr(dot + 1)},
                       {"shard", count.at("_id.shard").text}},
                      count["count"].number);
  }
  return {};
}

Result<> collect_percona_backup(Query query) {
  const auto configuration = query.client.list("admin", "{\"find\": \"pbmConfig\", \"limit\": 1}");
  const bool is_there = configuration && !configuration->empty();
  query.out.add_own(gauge, "mongodb_pbm_cluster_backup_configured",
                    "PBM backups are configured for the cluster", {}, is_there ? 1 : 0);
  if (!is_there) return {};
  query.out.add_own(gauge, "mongodb_pbm_cluster_pitr_backup_enabled",
                    "PBM PITR backups are enabled for the cluster", {},
                    configuration->front().at("pitr.enabled").number);
  TRY(const auto backups,
      query.client.list("admin",
                        "{\"find\": \"pbmBackups\", \"sort\": {\"start_ts\": -1}, "
                        "\"limit\": 100}"));
  for (const Document& backup : backups) {
    const Metrics::Pairs labels = {{"opid", backup["opid"].text},
                                   {"status", backup["status"].text},
                                   {"name", backup["name"].text}};
    query.out.add_own(gauge, "mongodb_pbm_backup_size_bytes", "Size of PBM backup", labels,
                      backup["size"].number);
    query.out.add_own(gauge, "mongodb_pbm_backup_duration_seconds", "Duration of PBM backup",
                      labels, backup["last_transition_ts"].number - backup["start_ts"].number);
  }
  return {};
}

}  // namespace alloy::prometheus::exporter_mongodb

// Collects metrics of a MongoDB server itself and its replica set.
#include <fmt/format.h>

#include "components/prometheus/exporter/mongodb/collectors.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_mongodb {
namespace {

using enum MetricKind;

constexpr double milliseconds = 1e-3;

void add_older_member(const Document& member, double primary_date, std::string_view set,
                      Naming& out) {
  struct Time {
    std::string_view key;
    std::string_view name;
    std::string_view help;
  };
  constexpr Time times[] = {
      {"electionDate", "election_date", "The timestamp the node was elected as replica leader"},
      {"lastHeartbeat", "last_heartbeat",
       "The lastHeartbeat value provides an ISODate formatted date and time of the transmission "
       "time of last heartbeat received from this member."},
      {"lastHeartbeatRecv", "last_heartbeat_recv",
       "The lastHeartbeatRecv value provides an ISODate formatted date and time that the last "
       "heartbeat was received from this member."}};
  const bool is_self = member["self"].number != 0;
  const Metrics::Pairs labels = {{"name", member["name"].text},
                                 {"self", is_self ? "1" : "0"},
                                 {"set", set},
                                 {"state", member["stateStr"].text}};
  const auto add = [&](std::string_view name, std::string_view help, double value) {
    out.add_own(gauge, fmt::format("mongodb_mongod_replset_{}", name), help, labels, value);
  };
  if (is_self) add("my_name", "The replica state name of the current member.", 1);
  for (const Time& time : times)
    add(fmt::format("member_{}", time.name), time.help, member[time.key].number * milliseconds);
  add("member_config_version", "The configVersion value is the replica set configuration version.",
      member["configVersion"].number);
  if (member["stateStr"].text == "SECONDARY" && primary_date > 0)
    add("member_replication_lag", "The replication lag that this member has with the primary.",
        (primary_date - member["optimeDate"].number) * milliseconds);
}

Result<double> read_oplog_time(Client& client, int direction) {
  TRY(const auto entries,
      client.list("local", fmt::format("{{\"find\": \"oplog.rs\", \"sort\": {{\"$natural\": {}}}, "
                                       "\"limit\": 1, \"singleBatch\": true, "
                                       "\"projection\": {{\"ts\": 1}}}}",
                                       direction)));
  return entries.empty() ? 0 : entries.front()["ts"].number;
}

Result<> add_older_replicas(const Document& status, Query& query) {
  const std::string& set = status["set"].text;
  double primary_date = 0;
  for (const auto& [index, member] : status["members"].members)
    if (member["stateStr"].text == "PRIMARY") primary_date = member["optimeDate"].number;
  for (const auto& [index, member] : status["members"].members)
    add_older_member(member, primary_date, set, query.out);
  query.out.add_own(gauge, "mongodb_mongod_replset_my_state",
                    "An integer between 0 and 10 that represents the replica state of the "
                    "current member",
                    {{"set", set}}, status["myState"].number);
  query.out.add_own(gauge, "mongodb_mongod_replset_number_of_members",
                    "The number of replica set members.", {{"set", set}},
                    static_cast<double>(status["members"].members.size()));
  if (query.server.role != Role::mongod) return {};
  TRY(const double oldest, read_oplog_time(query.client, 1));
  TRY(const double newest, read_oplog_time(query.client, -1));
  query.out.add_own(gauge, "mongodb_mongod_replset_oplog_tail_timestamp",
                    "The timestamp of the oldest change in the oplog", {}, oldest);
  query.out.add_own(gauge, "mongodb_mongod_replset_oplog_head_timestamp",
                    "The timestamp of the newest change in the oplog", {}, newest);
  return {};
}

// Since MongoDB 8.0 the parts are in blocks: "common", "shard" and others.
Document without_blocks(const Document& data) {
  if (!data["common"]) return data;
  Document merged{.kind = Document::Kind::object};
  for (const auto& [block, parts] : data.members)
    for (const Member& part : parts.members)
      if (!merged[part.name]) merged.members.push_back(part);
  return merged;
}

}  // namespace

Result<Server> identify(Client& client) {
  TRY(const Document hello, client.run("admin", "{\"hello\": 1}"));
  Server server{.replica_set = hello["setName"].text};
  std::string cluster;
  std::string role;
  std::string state;
  if (hello["msg"].text == "isdbgrid") {
    server.role = Role::mongos;
    role = "mongos";
    const auto version = client.list("config", "{\"find\": \"version\", \"limit\": 1}");
    if (version && !version->empty()) cluster = version->front()["clusterId"].text;
  } else {
    if (hello["arbiterOnly"].number != 0) server.role = Role::arbiter;
    // Data that the user may not read stays empty.
    const auto options = client.run("admin", "{\"getCmdLineOpts\": 1}");
    if (options) role = options->at("parsed.sharding.clusterRole").text;
    if (!server.replica_set.empty()) {
      const auto set = client.run("admin", "{\"replSetGetConfig\": 1}");
      if (set) cluster = set->at("config.settings.replicaSetId").text;
      const auto status = client.run("admin", "{\"replSetGetStatus\": 1}");
      if (status) state = fmt::format("{}", (*status)["myState"].integer);
    }
  }
  server.labels = {
      {"cl_id", cluster}, {"cl_role", role}, {"rs_nm", server.replica_set}, {"rs_state", state}};
  return server;
}

Result<> collect_version(Query query) {
  TRY(const Document build, query.client.run("admin", "{\"buildInfo\": 1}"));
  std::string_view edition = "Community";
  for (const auto& [index, module] : build["modules"].members)
    if (module.text == "enterprise") edition = "Enterprise";
  const bool is_percona = static_cast<bool>(build["psmdbVersion"]);
  query.out.add_own(gauge, "mongodb_version_info", "The server version",
                    {{"mongodb", build["version"].text},
                     {"edition", edition},
                     {"vendor", is_percona ? "Percona" : "MongoDB"}},
                    1);
  return {};
}

Result<> collect_feature_version(Query query) {
  if (query.server.role == Role::mongos) return {};  // Only the shards have a feature version.
  TRY(const Document answer,
      query.client.run("admin", "{\"getParameter\": 1, \"featureCompatibilityVersion\": 1}"));
  const std::string& version = answer.at("featureCompatibilityVersion.version").text;
  query.out.add_own(gauge, "mongodb_fcv_feature_compatibility_version",
                    "Feature compatibility version", {{"version", version}},
                    parse_double(version).value_or(0));
  return {};
}

Result<> collect_diagnostics(Query query) {
  // The server's own diagnostic data contains everything, except on servers without data.
  if (query.server.role == Role::mongod) {
    const auto diagnostics = query.client.run("admin", "{\"getDiagnosticData\": 1}");
    const Document data = diagnostics ? without_blocks((*diagnostics)["data"]) : Document();
    if (data["serverStatus"]) {
      query.out.add(data, "");
      add_computed(data["serverStatus"], query.out);
      return {};
    }
  }
  TRY(const Document status, query.client.run("admin", "{\"serverStatus\": 1}"));
  query.out.add(status, "serverStatus");
  add_computed(status, query.out);
  return {};
}

Result<> collect_replicas(Query query) {
  if (query.server.replica_set.empty()) return {};
  TRY(const Document status, query.client.run("admin", "{\"replSetGetStatus\": 1}"));
  query.out.add(status, "");
  if (!query.out.with_older_names()) return {};
  return add_older_replicas(status, query);
}

Result<> collect_configuration(Query query) {
  if (query.server.replica_set.empty()) return {};
  TRY(const Document answer, query.client.run("admin", "{\"replSetGetConfig\": 1}"));
  query.out.add(answer["config"], "rs_cfg");
  return {};
}

Result<> collect_operations(Query query) {
  const auto slow =
      std::chrono::duration_cast<std::chrono::microseconds>(query.options.slow_operation);
  TRY(const auto operations,
      query.client.list(
          "admin",
          fmt::format(
              "{{\"aggregate\": 1, \"pipeline\": [{{\"$currentOp\": {{\"allUsers\": true}}}}, "
              "{{\"$match\": {{\"active\": true, \"microsecs_running\": {{\"$gte\": {}}}, "
              "\"op\": {{\"$nin\": [\"\", \"none\"]}}, \"ns\": {{\"$ne\": \"\"}}}}}}], "
              "\"cursor\": {{}}}}",
              slow.count())));
  for (const Document& operation : operations) {
    const std::string_view place = operation["ns"].text;
    const size_t dot = place.find('.');
    if (dot == place.npos) continue;
    std::vector<LabelView> labels(query.out.labels().begin(), query.out.labels().end());
    const Document& number = operation["opid"];
    const std::string id = number.text.empty() ? fmt::format("{}", number.integer) : number.text;
    for (const LabelView label : {LabelView("database", place.substr(0, dot)),
                                  LabelView("collection", place.substr(dot + 1)),
                                  LabelView("ns", place), LabelView("op", operation["op"].text),
                                  LabelView("opid", id), LabelView("desc", operation["desc"].text)})
      labels.push_back(label);
    query.out.out().add(gauge, "mongodb_currentop_query_uptime",
                        " mongodb_currentop_query_uptime currentop_query", labels,
                        operation["microsecs_running"].number);
  }
  return {};
}

Result<> collect_top(Query query) {
  if (query.server.role != Role::mongod) return {};
  TRY(const Document answer, query.client.run("admin", "{\"top\": 1}"));
  for (const auto& [place, usage] : answer["totals"].members) {
    const size_t dot = place.find('.');
    if (dot == place.npos || usage.kind != Document::Kind::object) continue;
    query.out.add(usage, "top",
                  {{"database", place.substr(0, dot)}, {"collection", place.substr(dot + 1)}});
  }
  return {};
}

}  // namespace alloy::prometheus::exporter_mongodb

#include "components/prometheus/exporter/elasticsearch/answers.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "components/prometheus/exporter/elasticsearch/index_fields.h"
#include "components/prometheus/exporter/elasticsearch/node_fields.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_elasticsearch {
namespace {

constexpr std::string_view prefix = "elasticsearch_";

constexpr auto health_fields = std::to_array<Field>({
    {"active_primary_shards", "active_primary_shards", gauge,
     "The number of primary shards in your cluster. This is an aggregate total across all "
     "indices."},
    {"active_shards", "active_shards", gauge,
     "Aggregate total of all shards across all indices, which includes replica shards."},
    {"delayed_unassigned_shards", "delayed_unassigned_shards", gauge,
     "Shards delayed to reduce reallocation overhead"},
    {"initializing_shards", "initializing_shards", gauge,
     "Count of shards that are being freshly created."},
    {"number_of_data_nodes", "number_of_data_nodes", gauge, "Number of data nodes in the cluster."},
    {"number_of_in_flight_fetch", "number_of_in_flight_fetch", gauge,
     "The number of ongoing shard info requests."},
    {"number_of_nodes", "number_of_nodes", gauge, "Number of nodes in the cluster."},
    {"number_of_pending_tasks", "number_of_pending_tasks", gauge,
     "Cluster level changes which have not yet been executed"},
    {"relocating_shards", "relocating_shards", gauge,
     "The number of shards that are currently moving from one node to another node."},
    {"task_max_waiting_in_queue_millis", "task_max_waiting_in_queue_millis", gauge,
     "Tasks max time waiting in queue."},
    {"unassigned_shards", "unassigned_shards", gauge,
     "The number of shards that exist in the cluster state, but cannot be found in the cluster "
     "itself."},
});
JsonNode find(JsonNode node, std::string_view path) {
  for (const std::string_view key : split(path, '.')) node = node[key];
  return node;
}

// Settings are texts, also where they are numbers. What is missing counts as 0.
double number_of(JsonNode node) {
  const std::string text = node.scalar_text();
  if (text == "true") return 1;
  return parse_double(text).value_or(0);
}

void add_fields(JsonNode node, std::span<const Field> fields, std::string_view group,
                LabelViews labels, Metrics& out) {
  for (const Field& field : fields) {
    double value = number_of(find(node, field.path));
    if (field.path.contains("_millis") && !field.name.ends_with("_millis")) value /= 1000;
    if (field.name.ends_with("_timestamp")) value = std::floor(value);
    out.add(field.kind, fmt::format("{}{}{}", prefix, group, field.name), field.help, labels,
            value);
  }
}

void add(MetricKind kind, std::string_view name, std::string_view help, LabelViews labels,
         double value, Metrics& out) {
  out.add(kind, fmt::format("{}{}", prefix, name), help, labels, value);
}

std::vector<LabelView> with(LabelViews labels, std::initializer_list<LabelView> more) {
  std::vector<LabelView> all(labels.begin(), labels.end());
  all.insert(all.end(), more.begin(), more.end());
  return all;
}

void add_caches(JsonNode node, LabelViews labels, Metrics& out) {
  const auto hit = with(labels, {{"cache", "hit"}});
  const auto miss = with(labels, {{"cache", "miss"}});
  const JsonNode indices = node["indices"];
  const JsonNode query = indices["query_cache"];
  const JsonNode request = indices["request_cache"];
  add(counter, "indices_query_cache_count", "Query cache count", hit, number_of(query["hit_count"]),
      out);
  add(counter, "indices_query_miss_count", "Query miss count", miss, number_of(query["miss_count"]),
      out);
  add(counter, "indices_request_cache_count", "Request cache count", hit,
      number_of(request["hit_count"]), out);
  add(counter, "indices_request_miss_count", "Request miss count", miss,
      number_of(request["miss_count"]), out);
}

void add_java(JsonNode java, LabelViews labels, Metrics& out) {
  const JsonNode memory = java["mem"];
  for (const std::string_view area : {"heap", "non-heap"}) {
    const std::string key = area == "heap" ? "heap" : "non_heap";
    const auto all = with(labels, {{"area", area}});
    add(gauge, "jvm_memory_used_bytes", "JVM memory currently used by area", all,
        number_of(memory[key + "_used_in_bytes"]), out);
    add(gauge, "jvm_memory_committed_bytes", "JVM memory currently committed by area", all,
        number_of(memory[key + "_committed_in_bytes"]), out);
  }
  add(gauge, "jvm_memory_max_bytes", "JVM memory max", with(labels, {{"area", "heap"}}),
      number_of(memory["heap_max_in_bytes"]), out);
  for (const auto& [name, pool] : memory["pools"].members())
    add_fields(pool, pool_fields, "jvm_memory_pool_", with(labels, {{"pool", name}}), out);
  for (const std::string_view type : {"direct", "mapped"})
    add(gauge, "jvm_buffer_pool_used_bytes", "JVM buffer currently used",
        with(labels, {{"type", type}}), number_of(java["buffer_pools"][type]["used_in_bytes"]),
        out);
  // The label has no meaning here, but dashboards know the series with it.
  add(gauge, "jvm_uptime_seconds", "JVM process uptime in seconds",
      with(labels, {{"type", "mapped"}}), number_of(java["uptime_in_millis"]) / 1000, out);
  for (const auto& [name, collector] : find(java, "gc.collectors").members())
    add_fields(collector, collection_fields, "jvm_gc_collection_seconds_",
               with(labels, {{"gc", name}}), out);
}

void add_disks(JsonNode node, LabelViews labels, Metrics& out) {
  for (const JsonNode disk : find(node, "fs.data").elements())
    add_fields(disk, disk_fields, "filesystem_data_",
               with(labels, {{"mount", disk["mount"].text()}, {"path", disk["path"].text()}}), out);
  for (const JsonNode device : find(node, "fs.io_stats.devices").elements())
    add_fields(device, device_fields, "filesystem_io_stats_device_",
               with(labels, {{"device", device["device_name"].text()}}), out);
}

// Nodes report their roles; before version 5 they do so in their attributes. A node without an HTTP
// server isn't a client node.
std::map<std::string_view, bool> roles_of(JsonNode node) {
  std::map<std::string_view, bool> roles = {
      {"client", true}, {"data", false}, {"ingest", false}, {"master", false}};
  const auto told = node["roles"].texts();
  for (const std::string_view role : told)
    if (roles.contains(role)) roles[role] = true;
  if (told.empty())
    for (const auto& [name, value] : node["attributes"].members())
      if (roles.contains(name)) roles[name] = value.text() != "false";
  if (node["http"].members().empty()) roles["client"] = false;
  return roles;
}

std::string_view yes_or_no(bool value) { return value ? "true" : "false"; }

void add_node(JsonNode node, std::string_view cluster, Metrics& out) {
  const auto roles = roles_of(node);
  const LabelView labels[] = {{"cluster", cluster},
                              {"host", node["host"].text()},
                              {"name", node["name"].text()},
                              {"es_master_node", yes_or_no(roles.at("master"))},
                              {"es_data_node", yes_or_no(roles.at("data"))},
                              {"es_ingest_node", yes_or_no(roles.at("ingest"))},
                              {"es_client_node", yes_or_no(roles.at("client"))}};
  for (const auto& [role, is_on] : roles)
    if (is_on) add(gauge, "nodes_roles", "Node roles", with({labels, 3}, {{"role", role}}), 1, out);
  add_fields(node, node_fields, "", labels, out);
  add_caches(node, labels, out);
  add_java(node["jvm"], labels, out);
  add_disks(node, labels, out);
  for (const auto& [name, breaker] : node["breakers"].members())
    add_fields(breaker, breaker_fields, "breakers_", with(labels, {{"breaker", name}}), out);
  for (const auto& [name, pool] : node["thread_pool"].members())
    add_fields(pool, thread_fields, "", with(labels, {{"type", name}}), out);
}

}  // namespace

void add_health(JsonNode answer, Metrics& out) {
  const std::string_view cluster = answer["cluster_name"].text();
  const LabelView labels[] = {{"cluster", cluster}};
  add_fields(answer, health_fields, "cluster_health_", labels, out);
  const std::string_view status = answer["status"].text();
  for (const std::string_view color : {"green", "yellow", "red"})
    add(gauge, "cluster_health_status", "Whether all primary and replica shards are allocated.",
        with(labels, {{"color", color}}), status == color ? 1 : 0, out);
}

void add_nodes(JsonNode answer, Metrics& out) {
  const std::string_view cluster = answer["cluster_name"].text();
  for (const auto& [id, node] : answer["nodes"].members())
    if (!out.is_refused()) add_node(node, cluster, out);
}

void add_indices(JsonNode answer, std::string_view cluster, Metrics& out) {
  for (const auto& [index, statistics] : answer["indices"].members()) {
    const LabelView labels[] = {{"index", index}, {"cluster", cluster}};
    add_fields(statistics, index_fields, "", labels, out);
    for (const auto& [number, copies] : statistics["shards"].members()) {
      for (const JsonNode shard : copies.elements()) {
        const JsonNode routing = shard["routing"];
        const auto all = with(labels, {{"shard", number},
                                       {"node", routing["node"].text()},
                                       {"primary", yes_or_no(routing["primary"].boolean())}});
        add(gauge, "indices_shards_docs", "Count of documents on this shard", all,
            number_of(find(shard, "docs.count")), out);
        add(gauge, "indices_shards_docs_deleted", "Count of deleted documents on this shard", all,
            number_of(find(shard, "docs.deleted")), out);
        add(gauge, "indices_shards_store_size_in_bytes", "Store size of this shard", all,
            number_of(find(shard, "store.size_in_bytes")), out);
      }
    }
  }
}

void add_aliases(JsonNode answer, std::string_view cluster, Metrics& out) {
  for (const auto& [index, entry] : answer.members())
    for (const auto& [alias, settings] : entry["aliases"].members())
      out.gauge("elasticsearch_indices_aliases", "Record aliases associated with an index",
                {{"index", index}, {"alias", alias}, {"cluster", cluster}}, 1);
}

void add_index_settings(JsonNode answer, Metrics& out) {
  double read_only = 0;
  for (const auto& [index, entry] : answer.members()) {
    const JsonNode settings = find(entry, "settings.index");
    if (find(settings, "blocks.read_only_allow_delete").text() == "true") ++read_only;
    const auto limit = parse_double(find(settings, "mapping.total_fields.limit").text());
    out.gauge("elasticsearch_indices_settings_total_fields",
              "index mapping setting for total_fields", {{"index", index}},
              limit.value_or(1000));  // The server's default.
  }
  out.gauge("elasticsearch_indices_settings_stats_read_only_indices",
            "Current number of read only indices within cluster", {}, read_only);
}

void add_cluster_settings(JsonNode answer, Metrics& out) {
  const auto setting = [&](std::string_view path) {
    for (const std::string_view kind : {"transient", "persistent", "defaults"})
      if (const JsonNode found = find(answer[kind], path)) return found;
    return JsonNode();
  };
  out.gauge("elasticsearch_clustersettings_stats_max_shards_per_node",
            "Current maximum number of shards per node setting.", {},
            number_of(setting("cluster.max_shards_per_node")));
  constexpr std::array<std::string_view, 4> modes = {"all", "primaries", "new_primaries", "none"};
  const std::string mode = setting("cluster.routing.allocation.enable").scalar_text();
  const auto found = std::ranges::find(modes, mode);
  out.gauge("elasticsearch_clustersettings_stats_shard_allocation_enabled",
            "Current mode of cluster wide shard routing allocation settings.", {},
            found == modes.end() ? 0 : static_cast<double>(found - modes.begin()));
}

void add_data_streams(JsonNode answer, Metrics& out) {
  for (const JsonNode stream : answer["data_streams"].elements()) {
    const std::string_view name = stream["data_stream"].text();
    out.counter("elasticsearch_data_stream_backing_indices_total", "Number of backing indices",
                {{"data_stream", name}}, number_of(stream["backing_indices"]));
    out.counter("elasticsearch_data_stream_store_size_bytes", "Store size of data stream",
                {{"data_stream", name}}, number_of(stream["store_size_bytes"]));
  }
}

void add_lifecycle(JsonNode statistics, JsonNode status, Metrics& out) {
  constexpr auto totals = std::to_array<Field>({
      {"retention_runs", "retention_runs_total", counter, "Total retention runs"},
      {"retention_failed", "retention_failed_total", counter, "Total failed retention runs"},
      {"retention_timed_out", "retention_timed_out_total", counter,
       "Total timed out retention runs"},
      {"retention_deletion_time_millis", "retention_deletion_time_seconds", gauge,
       "Retention run deletion time"},
      {"total_snapshots_taken", "total_snapshots_taken_total", counter, "Total snapshots taken"},
      {"total_snapshots_failed", "total_snapshots_failed_total", counter, "Total snapshots failed"},
      {"total_snapshots_deleted", "total_snapshots_deleted_total", counter,
       "Total snapshots deleted"},
      {"total_snapshot_deletion_failures", "total_snapshot_deletion_failures_total", counter,
       "Total snapshot deletion failures"},
  });
  constexpr auto by_policy = std::to_array<Field>({
      {"snapshots_taken", "snapshots_taken_total", counter, "Total snapshots taken"},
      {"snapshots_failed", "snapshots_failed_total", counter, "Total snapshots failed"},
      {"snapshots_deleted", "snapshots_deleted_total", counter, "Total snapshots deleted"},
      {"snapshot_deletion_failures", "snapshot_deletion_failures_total", counter,
       "Total snapshot deletion failures"},
  });
  add_fields(statistics, totals, "slm_stats_", {}, out);
  for (const JsonNode policy : statistics["policy_stats"].elements()) {
    const LabelView labels[] = {{"policy", policy["policy"].text()}};
    add_fields(policy, by_policy, "slm_stats_", labels, out);
  }
  for (const std::string_view mode : {"RUNNING", "STOPPING", "STOPPED"})
    out.gauge("elasticsearch_slm_stats_operation_mode", "Operating status of SLM",
              {{"operation_mode", mode}}, status["operation_mode"].text() == mode ? 1 : 0);
}

void add_snapshots(JsonNode answer, std::string_view repository, Metrics& out) {
  constexpr auto of_last = std::to_array<Field>({
      {"start_time_in_millis", "start_time_timestamp", gauge, "Last snapshot start timestamp"},
      {"end_time_in_millis", "end_time_timestamp", gauge, "Last snapshot end timestamp"},
      {"shards.failed", "failed_shards", gauge, "Last snapshot failed shards"},
      {"shards.successful", "successful_shards", gauge, "Last snapshot successful shards"},
      {"shards.total", "total_shards", gauge, "Last snapshot total shards"},
  });
  const auto snapshots = answer["snapshots"].elements();
  const Metrics::Pairs labels = {{"repository", repository}};
  out.gauge("elasticsearch_snapshot_stats_number_of_snapshots",
            "Number of snapshots in a repository", labels, static_cast<double>(snapshots.size()));
  double oldest = 0;
  double latest = 0;
  for (const JsonNode snapshot : snapshots) {
    const double start = std::floor(number_of(snapshot["start_time_in_millis"]) / 1000);
    if (oldest == 0) oldest = start;
    const std::string_view state = snapshot["state"].text();
    if (state == "SUCCESS" || state == "PARTIAL") latest = std::max(latest, start);
  }
  out.gauge("elasticsearch_snapshot_stats_oldest_snapshot_timestamp",
            "Timestamp of the oldest snapshot", labels, oldest);
  out.gauge("elasticsearch_snapshot_stats_latest_snapshot_timestamp_seconds",
            "Timestamp of the latest SUCCESS or PARTIAL snapshot", labels, latest);
  if (snapshots.empty()) return;
  const JsonNode last = snapshots.back();
  const LabelView all[] = {{"repository", repository},
                           {"state", last["state"].text()},
                           {"version", last["version"].text()}};
  add_fields(last, of_last, "snapshot_stats_snapshot_", all, out);
  add(gauge, "snapshot_stats_snapshot_number_of_indices", "Number of indices in the last snapshot",
      all, static_cast<double>(last["indices"].elements().size()), out);
  add(gauge, "snapshot_stats_snapshot_number_of_failures", "Last snapshot number of failures", all,
      static_cast<double>(last["failures"].elements().size()), out);
}

}  // namespace alloy::prometheus::exporter_elasticsearch

#include "components/otelcol/receiver/redis/info_metrics.h"

#include "base/text.h"
#include "text/number_text.h"

namespace alloy::otelcol::receiver_redis {
namespace {

// The fields that are a metric without attributes.
constexpr std::pair<std::string_view, std::string_view> plain_fields[] = {
    {"blocked_clients", "redis.clients.blocked"},
    {"client_recent_max_input_buffer", "redis.clients.max_input_buffer"},
    {"client_recent_max_output_buffer", "redis.clients.max_output_buffer"},
    {"cluster_current_epoch", "redis.cluster.uptime"},
    {"cluster_enabled", "redis.cluster.cluster_enabled"},
    {"cluster_known_nodes", "redis.cluster.known_nodes"},
    {"cluster_my_epoch", "redis.cluster.node.uptime"},
    {"cluster_size", "redis.cluster.node.count"},
    {"cluster_slots_assigned", "redis.cluster.slots_assigned"},
    {"cluster_slots_fail", "redis.cluster.slots_fail"},
    {"cluster_slots_ok", "redis.cluster.slots_ok"},
    {"cluster_slots_pfail", "redis.cluster.slots_pfail"},
    {"cluster_stats_messages_received", "redis.cluster.stats_messages_received"},
    {"cluster_stats_messages_sent", "redis.cluster.stats_messages_sent"},
    {"connected_clients", "redis.clients.connected"},
    {"connected_slaves", "redis.slaves.connected"},
    {"evicted_keys", "redis.keys.evicted"},
    {"expired_keys", "redis.keys.expired"},
    {"instantaneous_ops_per_sec", "redis.commands"},
    {"keyspace_hits", "redis.keyspace.hits"},
    {"keyspace_misses", "redis.keyspace.misses"},
    {"latest_fork_usec", "redis.latest_fork"},
    {"master_repl_offset", "redis.replication.offset"},
    {"maxmemory", "redis.maxmemory"},
    {"mem_fragmentation_ratio", "redis.memory.fragmentation_ratio"},
    {"pubsub_clients", "redis.pubsub.connection.count"},
    {"rdb_changes_since_last_save", "redis.rdb.changes_since_last_save"},
    {"rejected_connections", "redis.connections.rejected"},
    {"repl_backlog_first_byte_offset", "redis.replication.backlog_first_byte_offset"},
    {"sentinel_masters", "redis.sentinel.masters"},
    {"sentinel_running_scripts", "redis.sentinel.running_scripts"},
    {"sentinel_scripts_queue_length", "redis.sentinel.scripts_queue_length"},
    {"sentinel_simulate_failure_flags", "redis.sentinel.simulate_failure_flags"},
    {"sentinel_tilt_since_seconds", "redis.sentinel.tilt_since_seconds"},
    {"sentinel_total_tilt", "redis.sentinel.total_tilt"},
    {"slave_repl_offset", "redis.replication.replica_offset"},
    {"total_cluster_links_buffer_limit_exceeded",
     "redis.cluster.links_buffer_limit_exceeded.count"},
    {"total_commands_processed", "redis.commands.processed"},
    {"total_connections_received", "redis.connections.received"},
    {"total_net_input_bytes", "redis.net.input"},
    {"total_net_output_bytes", "redis.net.output"},
    {"tracking_total_keys", "redis.tracking_total_keys"},
    {"uptime_in_seconds", "redis.uptime"},
    {"used_memory", "redis.memory.used"},
    {"used_memory_lua", "redis.memory.lua"},
    {"used_memory_overhead", "redis.memory.used_memory_overhead"},
    {"used_memory_peak", "redis.memory.peak"},
    {"used_memory_rss", "redis.memory.rss"},
    {"used_memory_startup", "redis.memory.used_memory_startup"},
};

std::string_view field_of(const redis::Info& info, std::string_view name) {
  const auto found = info.find(name);
  return found == info.end() ? std::string_view() : found->second;
}

// Returns a value of a list such as "keys=1,expires=0".
std::string_view part_of(std::string_view list, std::string_view name) {
  for (const std::string_view part : split(list, ',')) {
    const size_t equals = part.find('=');
    if (equals != std::string_view::npos && part.substr(0, equals) == name)
      return part.substr(equals + 1);
  }
  return {};
}

void add_number(std::string_view metric, std::string_view text, SwitchedMetricsBuilder& builder,
                SwitchedMetricsBuilder::Attributes attributes = {}) {
  if (const auto whole = parse_integer(text)) return builder.add(metric, *whole, attributes);
  if (const auto real = parse_double(text)) builder.add(metric, *real, attributes);
}

// Some fields exist once for each database or command.
void add_list(std::string_view name, std::string_view list, SwitchedMetricsBuilder& builder) {
  const auto take_prefix = [&name](std::string_view prefix) {
    const bool has_prefix = name.starts_with(prefix);
    if (has_prefix) name.remove_prefix(prefix.size());
    return has_prefix;
  };
  if (take_prefix("cmdstat_")) {
    add_number("redis.cmd.calls", part_of(list, "calls"), builder, {{"cmd", name}});
    add_number("redis.cmd.usec", part_of(list, "usec"), builder, {{"cmd", name}});
  } else if (take_prefix("latency_percentiles_usec_")) {
    for (const std::string_view percentile : {"p50", "p99", "p99.9"}) {
      if (const auto microseconds = parse_double(part_of(list, percentile)))
        builder.add("redis.cmd.latency", *microseconds / 1e6,
                    {{"cmd", name}, {"percentile", percentile}});
    }
  } else if (take_prefix("db") && parse_integer(name)) {
    add_number("redis.db.keys", part_of(list, "keys"), builder, {{"db", name}});
    add_number("redis.db.expires", part_of(list, "expires"), builder, {{"db", name}});
    add_number("redis.db.avg_ttl", part_of(list, "avg_ttl"), builder, {{"db", name}});
  }
}

void add_states(const redis::Info& info, SwitchedMetricsBuilder& builder) {
  if (const std::string_view role = field_of(info, "role"); !role.empty())
    builder.add("redis.role", 1, {{"role", role == "master" ? "primary" : "replica"}});
  // Valkey has renamed the field.
  const std::string_view mode =
      field_of(info, info.contains("redis_mode") ? "redis_mode" : "server_mode");
  if (!mode.empty()) builder.add("redis.mode", 1, {{"mode", mode}});
  if (const std::string_view state = field_of(info, "cluster_state"); !state.empty())
    builder.add("redis.cluster.state", state == "ok" ? 1 : 0, {{"cluster_state", state}});
}

}  // namespace

void add_info_metrics(const redis::Info& info, SwitchedMetricsBuilder& builder) {
  for (const auto& [name, metric] : plain_fields) add_number(metric, field_of(info, name), builder);
  for (const std::string state :
       {"sys", "sys_children", "sys_main_thread", "user", "user_children", "user_main_thread"})
    add_number("redis.cpu.time", field_of(info, "used_cpu_" + state), builder, {{"state", state}});
  add_number("redis.pubsub.channel.status", field_of(info, "pubsub_channels"), builder,
             {{"redis.pubsub.channel.state", "active"}});
  add_number("redis.pubsub.channel.status", field_of(info, "pubsubshard_channels"), builder,
             {{"redis.pubsub.channel.state", "shard"}});
  add_number("redis.pubsub.pattern.status", field_of(info, "pubsub_patterns"), builder,
             {{"redis.pubsub.pattern.state", "active"}});
  add_states(info, builder);
  for (const auto& [name, list] : info) add_list(name, list, builder);
}

}  // namespace alloy::otelcol::receiver_redis

#include "components/prometheus/exporter/redis/info.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/text.h"
#include "components/prometheus/exporter/redis/fields.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_redis {
namespace {

// Parses pairs such as "calls=1,usec=2", which `separator` divides.
Info read_pairs(std::string_view text, char separator) {
  Info pairs;
  for (const std::string_view pair : split(text, separator)) {
    const size_t equals = pair.find('=');
    if (equals != pair.npos) pairs.emplace(trim(pair.substr(0, equals)), pair.substr(equals + 1));
  }
  return pairs;
}

std::string_view get(const Info& info, std::string_view name) {
  const auto found = info.find(name);
  return found == info.end() ? std::string_view() : std::string_view(found->second);
}

std::optional<double> read_value(std::string_view text) {
  if (text == "ok" || text == "true") return 1;
  if (text == "err" || text == "fail" || text == "false") return 0;
  return parse_double(text);
}

double number(const Info& info, std::string_view name) {
  return read_value(get(info, name)).value_or(0);
}

void add_commands(const Info& info, Namer& out) {
  for (const auto& [key, value] : info) {
    if (key.starts_with("cmdstat_")) {
      const std::string_view command = std::string_view(key).substr(8);
      const Info counts = read_pairs(value, ',');
      out.counter("commands_total", "Total number of calls per command", {{"cmd", command}},
                  number(counts, "calls"));
      out.counter("commands_duration_seconds_total",
                  "Total amount of time in seconds spent per command", {{"cmd", command}},
                  number(counts, "usec") / 1e6);
      if (counts.contains("rejected_calls"))
        out.counter("commands_rejected_calls_total",
                    "Total number of errors within command execution per command",
                    {{"cmd", command}}, number(counts, "rejected_calls"));
      if (counts.contains("failed_calls"))
        out.counter("commands_failed_calls_total",
                    "Total number of errors prior command execution per command",
                    {{"cmd", command}}, number(counts, "failed_calls"));
    } else if (key.starts_with("errorstat_")) {
      out.counter("errors_total", "Total number of errors per error type",
                  {{"err", std::string_view(key).substr(10)}},
                  number(read_pairs(value, ','), "count"));
    } else if (key.starts_with("latency_percentiles_usec_")) {
      const std::string_view command = std::string_view(key).substr(25);
      std::map<double, double> quantiles;
      for (const auto& [rank, latency] : read_pairs(value, ','))
        if (const auto percent = parse_double(std::string_view(rank).substr(1)))
          quantiles[*percent] = parse_double(latency).value_or(0);
      const Info counts = read_pairs(get(info, fmt::format("cmdstat_{}", command)), ',');
      const LabelView labels[] = {{"cmd", command}};
      out.out().summary(out.full_name("latency_percentiles_usec"),
                        "A summary of latency percentile distribution per command", labels,
                        quantiles, number(counts, "usec"),
                        static_cast<uint64_t>(std::max(number(counts, "calls"), 0.0)));
    }
  }
}

void add_databases(const Info& info, Namer& out) {
  for (const auto& [name, value] : info) {
    if (!name.starts_with("db") || !value.starts_with("keys=")) continue;
    const Info counts = read_pairs(value, ',');
    out.gauge("db_keys", "Total number of keys by DB", {{"db", name}}, number(counts, "keys"));
    out.gauge("db_keys_expiring", "Total number of expiring keys by DB", {{"db", name}},
              number(counts, "expires"));
    if (counts.contains("avg_ttl"))
      out.gauge("db_avg_ttl_seconds", "Avg TTL in seconds", {{"db", name}},
                number(counts, "avg_ttl") / 1000);
    if (counts.contains("cached_keys"))
      out.gauge("db_keys_cached", "Total number of cached keys by DB", {{"db", name}},
                number(counts, "cached_keys"));
  }
}

// KeyDB can replicate from several masters: master_host, master_1_host and so on.
void add_masters(const Info& info, Namer& out) {
  constexpr std::string_view suffix = "_link_status";
  for (const auto& [key, value] : info) {
    if (!key.starts_with("master") || !key.ends_with(suffix)) continue;
    const std::string master = key.substr(0, key.size() - suffix.size());
    const std::string_view host = get(info, master + "_host");
    const std::string_view port = get(info, master + "_port");
    const Metrics::Pairs labels = {{"master_host", host}, {"master_port", port}};
    out.gauge("master_link_up", "Master link status on Redis slave", labels, value == "up" ? 1 : 0);
    out.gauge("master_last_io_seconds_ago", "Master last io seconds ago", labels,
              number(info, master + "_last_io_seconds_ago"));
    out.gauge("master_sync_in_progress", "Master sync in progress", labels,
              number(info, master + "_sync_in_progress"));
  }
}

void add_replication(const Info& info, Namer& out) {
  for (const auto& [key, value] : info) {
    if (!key.starts_with("slave") || !value.starts_with("ip=")) continue;
    const Info replica = read_pairs(value, ',');
    const Metrics::Pairs labels = {{"slave_ip", get(replica, "ip")},
                                   {"slave_port", get(replica, "port")},
                                   {"slave_state", get(replica, "state")}};
    out.gauge("connected_slave_offset_bytes", "Offset of connected slave", labels,
              number(replica, "offset"));
    if (replica.contains("lag"))
      out.gauge("connected_slave_lag_seconds", "Lag of connected slave", labels,
                number(replica, "lag"));
  }
  if (get(info, "role") != "slave") return;
  const std::string_view host = get(info, "master_host");
  const std::string_view port = get(info, "master_port");
  const Metrics::Pairs labels = {{"master_host", host}, {"master_port", port}};
  out.gauge(
      "slave_info", "Information about the Redis slave",
      {{"master_host", host}, {"master_port", port}, {"read_only", get(info, "slave_read_only")}},
      1);
  add_masters(info, out);
  out.gauge("slave_repl_offset", "Slave replication offset", labels,
            number(info, "slave_repl_offset"));
}

void add_instance(const Info& info, double now, Namer& out) {
  std::vector<LabelView> labels;
  for (const std::string_view name :
       {"role", "redis_version", "redis_build_id", "redis_mode", "os", "maxmemory_policy",
        "tcp_port", "run_id", "process_id", "master_replid"})
    labels.emplace_back(name, get(info, name));
  for (const std::string_view name : {"valkey_version", "valkey_release_stage"})
    if (info.contains(name)) labels.emplace_back(name, get(info, name));
  out.add(MetricKind::gauge, "instance_info", "", labels, 1);
  if (const auto fork = parse_double(get(info, "latest_fork_usec")))
    out.gauge("latest_fork_seconds", *fork / 1e6);
  if (const auto uptime = parse_double(get(info, "uptime_in_seconds")))
    out.gauge("start_time_seconds", "Start time of the Redis instance since unix epoch in seconds.",
              {}, now - *uptime);
}

}  // namespace

void Namer::add(MetricKind kind, std::string_view name, std::string_view help, LabelViews labels,
                double value) {
  const std::string usual = help.empty() ? fmt::format("{} metric", name) : "";
  out_.add(kind, full_name(name), help.empty() ? std::string_view(usual) : help, labels, value);
}

void add_info(const Info& info, const InfoOptions& options, Namer out) {
  add_instance(info, options.now, out);
  for (const auto& [name, metric] : info_gauges) {
    if (name == "total_system_memory" && !options.with_system_metrics) continue;
    if (const auto value = read_value(get(info, name))) out.gauge(metric, *value);
  }
  for (const auto& [name, metric] : info_counters)
    if (const auto value = read_value(get(info, name))) out.counter(metric, "", {}, *value);
  add_cluster_info(info, out);
  add_commands(info, out);
  add_databases(info, out);
  add_replication(info, out);
}

void add_cluster_info(const Info& info, Namer out) {
  for (const auto& [key, text] : info) {
    if (!key.starts_with("cluster_")) continue;
    const auto known = std::ranges::find(info_gauges, key, &Field::name);
    if (const auto value = read_value(text))
      out.gauge(known == info_gauges.end() ? std::string_view(key) : known->metric, *value);
  }
}

void add_tile38(const Reply& reply, Namer out) {
  for (size_t i = 0; i + 1 < reply.items.size(); i += 2) {
    std::string name(reply.at(i));
    if (!name.starts_with("tile38_")) name.insert(0, "tile38_");
    const auto known = std::ranges::find(tile38_gauges, name, &Field::name);
    const auto value = read_value(reply.at(i + 1));
    if (known != tile38_gauges.end() && value) out.gauge(known->metric, *value);
  }
}

int add_configuration(const Reply& reply, Namer out) {
  for (const std::string_view name :
       {"io-threads", "maxclients", "maxmemory", "repl-backlog-size"}) {
    const Reply* value = reply.find(name);
    if (value == nullptr || !value->number()) continue;
    std::string metric = fmt::format("config_{}", name);
    std::ranges::replace(metric, '-', '_');
    out.gauge(metric, *value->number());
  }
  // Each client class has four words: its name, hard limit, soft limit and soft limit's seconds.
  if (const Reply* limits = reply.find("client-output-buffer-limit")) {
    const auto words = split(limits->text, ' ');
    for (size_t i = 0; i + 3 < words.size(); i += 4) {
      const auto add = [&](std::string_view limit, std::string_view word) {
        out.gauge("config_client_output_buffer_limit_bytes",
                  "The configured buffer limits per class", {{"class", words[i]}, {"limit", limit}},
                  parse_double(word).value_or(0));
      };
      add("hard", words[i + 1]);
      add("soft", words[i + 2]);
      out.gauge("config_client_output_buffer_limit_overcome_seconds",
                "How long for buffer limits per class to be exceeded before replicas are dropped",
                {{"class", words[i]}, {"limit", "soft"}}, parse_double(words[i + 3]).value_or(0));
    }
  }
  const Reply* databases = reply.find("databases");
  return databases == nullptr ? 0 : static_cast<int>(databases->number().value_or(0));
}

void add_latency(const Reply& latest, Namer out) {
  for (const Reply& event : latest.items) {
    if (event.items.size() < 3) continue;
    out.gauge("latency_spike_last", "When the latency spike last occurred",
              {{"event_name", event.at(0)}}, event.items[1].number().value_or(0));
    out.gauge("latency_spike_duration_seconds", "Length of the last latency spike in seconds",
              {{"event_name", event.at(0)}}, event.items[2].number().value_or(0) / 1000);
  }
}

namespace {

// A command with subcommands, such as CONFIG, has a line for each.
double microseconds_of(const Info& info, std::string_view command) {
  double sum = 0;
  const std::string key = fmt::format("cmdstat_{}", command);
  for (auto entry = info.lower_bound(key); entry != info.end() && entry->first.starts_with(key);
       ++entry)
    if (entry->first.size() == key.size() || entry->first[key.size()] == '|')
      sum += number(read_pairs(entry->second, ','), "usec");
  return sum;
}

}  // namespace

void add_latency_histogram(const Reply& histogram, const Info& info, Namer out) {
  std::set<std::string_view> commands;
  for (size_t i = 0; i + 1 < histogram.items.size(); i += 2) {
    const std::string& command = histogram.items[i].text;
    if (!commands.insert(command).second) continue;
    const Reply& numbers = histogram.items[i + 1];
    const Reply* calls = numbers.find("calls");
    const Reply* buckets = numbers.find("histogram_usec");
    if (calls == nullptr || buckets == nullptr) continue;
    Metrics::HistogramValues values;
    values.count = static_cast<uint64_t>(std::max(calls->number().value_or(0), 0.0));
    values.sum = microseconds_of(info, command);
    for (size_t k = 0; k + 1 < buckets->items.size(); k += 2)
      values.buckets[buckets->items[k].number().value_or(0)] =
          static_cast<uint64_t>(std::max(buckets->items[k + 1].number().value_or(0), 0.0));
    const LabelView labels[] = {{"cmd", command}};
    out.out().histogram(out.full_name("commands_latencies_usec"),
                        "A histogram of latencies per command", labels, values);
  }
}

void add_clients(std::string_view text, bool with_port, double now, Namer out) {
  for (const std::string_view line : split(text, '\n')) {
    const Info client = read_pairs(trim(line), ' ');
    if (!client.contains("addr")) continue;
    const std::string_view address = get(client, "addr");
    const size_t colon = address.rfind(':');
    std::vector<LabelView> labels = {{"id", get(client, "id")},
                                     {"name", get(client, "name")},
                                     {"flags", get(client, "flags")},
                                     {"db", get(client, "db")},
                                     {"host", address.substr(0, colon)}};
    for (const std::string_view name : {"user", "resp"})  // Older servers lack these fields.
      if (!get(client, name).empty()) labels.emplace_back(name, get(client, name));
    if (with_port && colon != address.npos) labels.emplace_back("port", address.substr(colon + 1));
    out.add(MetricKind::gauge, "connected_client_info", "", labels, 1);
    const Metrics::Pairs who = {{"id", get(client, "id")}, {"name", get(client, "name")}};
    out.gauge("connected_client_created_at_timestamp", "", who, now - number(client, "age"));
    out.gauge("connected_client_idle_since_timestamp", "", who, now - number(client, "idle"));
    for (const auto& [name, metric] : client_gauges)
      if (const auto value = parse_double(get(client, name)))
        out.gauge(fmt::format("connected_client_{}", metric), "", who, *value);
  }
}

}  // namespace alloy::prometheus::exporter_redis

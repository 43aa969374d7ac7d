#include "components/prometheus/exporter/redis/sentinel.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "text/number_text.h"

namespace alloy::prometheus::exporter_redis {
namespace {

struct Total {
  std::string_view name;
  std::string_view help;
};

constexpr auto totals = std::to_array<Total>({
    {"sentinel_masters", "The number of masters this sentinel is watching"},
    {"sentinel_tilt", "Sentinel is in TILT mode"},
    {"sentinel_running_scripts", "Number of scripts in execution right now"},
    {"sentinel_scripts_queue_length", "Queue of user scripts to execute"},
    {"sentinel_simulate_failure_flags", "Failures simulations"},
});

struct Setting {
  std::string_view name;
  std::string_view metric;
  std::string_view help;
};

constexpr auto settings = std::to_array<Setting>({
    {"quorum", "setting_ckquorum", "Show the current ckquorum config for each master"},
    {"failover-timeout", "setting_failover_timeout",
     "Show the current failover-timeout config for each master"},
    {"parallel-syncs", "setting_parallel_syncs",
     "Show the current parallel-syncs config for each master"},
    {"down-after-milliseconds", "setting_down_after_milliseconds",
     "Show the current down-after-milliseconds config for each master"},
    {"config-epoch", "config_epoch",
     "The configuration epoch of the master (increments on each failover)"},
});

std::string_view text_of(const Reply& names_and_values, std::string_view name) {
  const Reply* value = names_and_values.find(name);
  return value == nullptr ? std::string_view() : std::string_view(value->text);
}

double number_of(const Reply& names_and_values, std::string_view name) {
  return parse_double(text_of(names_and_values, name)).value_or(0);
}

// Counts the servers that are neither subjectively nor objectively down.
double count_up(const Reply& servers) {
  return static_cast<double>(std::ranges::count_if(servers.items, [](const Reply& server) {
    const std::string_view flags = text_of(server, "flags");
    return server.find("flags") != nullptr && !flags.contains("o_down") &&
           !flags.contains("s_down");
  }));
}

}  // namespace

void add_sentinel_info(const Info& info, Namer out) {
  for (const auto& [name, help] : totals) {
    const auto found = info.find(name);
    if (found != info.end()) out.gauge(name, help, {}, parse_double(found->second).value_or(0));
  }
  // The lines look like "master0:name=main,status=ok,address=127.0.0.1:6379,slaves=1,sentinels=3".
  for (const auto& [key, value] : info) {
    if (!key.starts_with("master") || !value.starts_with("name=")) continue;
    Info master;
    for (const std::string_view pair : split(value, ',')) {
      const size_t equals = pair.find('=');
      if (equals != pair.npos) master.emplace(pair.substr(0, equals), pair.substr(equals + 1));
    }
    const Metrics::Pairs labels = {{"master_name", master["name"]},
                                   {"master_address", master["address"]}};
    const std::string_view status = master["status"];
    out.gauge("sentinel_master_status", "Master status on Sentinel",
              {{"master_name", master["name"]},
               {"master_address", master["address"]},
               {"master_status", status}},
              status == "ok" ? 1 : 0);
    out.gauge("sentinel_master_slaves", "The number of slaves of the master", labels,
              parse_double(master["slaves"]).value_or(0));
    out.gauge("sentinel_master_sentinels", "The number of sentinels monitoring this master", labels,
              parse_double(master["sentinels"]).value_or(0));
  }
}

void add_master(const WatchedMaster& watched, Namer out) {
  const Reply& master = watched.master;
  const std::string address = fmt::format("{}:{}", text_of(master, "ip"), text_of(master, "port"));
  const Metrics::Pairs labels = {{"master_name", text_of(master, "name")},
                                 {"master_address", address}};
  for (const Setting& setting : settings)
    out.gauge(fmt::format("sentinel_master_{}", setting.metric), setting.help, labels,
              number_of(master, setting.name));
  out.gauge("sentinel_master_last_ok_ping_reply_seconds",
            "Elapsed time in seconds since the last successful ping reply from the master", labels,
            number_of(master, "last-ok-ping-reply") / 1000);
  out.gauge("sentinel_master_ok_sentinels", "The number of okay sentinels monitoring this master",
            labels,
            count_up(watched.sentinels) + 1);  // The answering Sentinel doesn't list itself.
  out.gauge("sentinel_master_ok_slaves", "The number of okay slaves of the master", labels,
            count_up(watched.replicas));
}

Task<Result<>> read_masters(redis::Client* client, Namer out) {
  std::vector<std::string> command{"SENTINEL", "MASTERS"};
  CO_TRY(const Reply masters, co_await client->ask(std::move(command)));
  for (const Reply& master : masters.items) {
    const std::string name(text_of(master, "name"));
    if (name.empty()) continue;
    command = {"SENTINEL", "CKQUORUM", name};
    const auto quorum = co_await client->ask(std::move(command));
    out.gauge("sentinel_master_ckquorum_status", "Master ckquorum status",
              {{"master_name", name},
               {"message", quorum ? std::string_view(quorum->text) : quorum.error().message()}},
              quorum ? 1 : 0);
    WatchedMaster watched{.master = master, .sentinels = {}, .replicas = {}};
    command = {"SENTINEL", "SENTINELS", name};
    CO_TRY(watched.sentinels, co_await client->ask(std::move(command)));
    command = {"SENTINEL", "SLAVES", name};
    CO_TRY(watched.replicas, co_await client->ask(std::move(command)));
    add_master(watched, out);
  }
  co_return Result<>();
}

}  // namespace alloy::prometheus::exporter_redis

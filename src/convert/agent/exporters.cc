#include "convert/agent/exporters.h"

#include <algorithm>
#include <array>
#include <string>

#include "base/text.h"
#include "convert/yaml_text.h"

namespace alloy::convert::agent {
namespace {

constexpr Place cadvisor[] = {
    {"containerd", "containerd_host"}, {"docker", "docker_host"}, {"docker_tls", "use_docker_tls"}};
constexpr Place dnsmasq[] = {{"dnsmasq_address", "address"}, {"leases_path", "leases_file"}};
constexpr Place memcached[] = {{"memcached_address", "address"}};
constexpr Place mysql[] = {
    {"info_schema_processlist_min_time", "info_schema.processlist/min_time"},
    {"info_schema_processlist_processes_by_user", "info_schema.processlist/processes_by_user"},
    {"info_schema_processlist_processes_by_host", "info_schema.processlist/processes_by_host"},
    {"info_schema_tables_databases", "info_schema.tables/databases"},
    {"perf_schema_eventsstatements_limit", "perf_schema.eventsstatements/limit"},
    {"perf_schema_eventsstatements_time_limit", "perf_schema.eventsstatements/time_limit"},
    {"perf_schema_eventsstatements_digtext_text_limit", "perf_schema.eventsstatements/text_limit"},
    {"perf_schema_eventsstatements_exclude_schemas",
     "perf_schema.eventsstatements/exclude_schemas"},
    {"perf_schema_file_instances_filter", "perf_schema.file_instances/filter"},
    {"perf_schema_file_instances_remove_prefix", "perf_schema.file_instances/remove_prefix"},
    {"perf_schema_memory_events_remove_prefix", "perf_schema.memory_events/remove_prefix"},
    {"heartbeat_database", "heartbeat/database"},
    {"heartbeat_table", "heartbeat/table"},
    {"heartbeat_utc", "heartbeat/utc"},
    {"mysql_user_privileges", "mysql.user/privileges"}};
constexpr Place oracle[] = {{"databases", "database"},
                            {"max_idle_connections", "max_idle_conns"},
                            {"max_open_connections", "max_open_conns"}};
constexpr Place postgres[] = {{"autodiscover_databases", "autodiscovery/enabled"},
                              {"include_databases", "autodiscovery/database_allowlist"},
                              {"exclude_databases", "autodiscovery/database_denylist"},
                              {"query_path", "custom_queries_config_path"}};
constexpr Place process[] = {{"process_names", "matcher"}};
constexpr Place node[] = {
    {"arp_device_exclude", "arp/device_exclude"},
    {"arp_device_include", "arp/device_include"},
    {"arp_netlink", "arp/netlink"},
    {"enable_bcache_priority_stats", "bcache/priority_stats"},
    {"cpu_bugs_include", "cpu/bugs_include"},
    {"enable_cpu_guest_seconds_metric", "cpu/guest"},
    {"enable_cpu_info_metric", "cpu/info"},
    {"cpu_flags_include", "cpu/flags_include"},
    {"diskstats_device_exclude", "disk/device_exclude"},
    {"diskstats_ignored_devices", "disk/device_exclude"},
    {"diskstats_device_include", "disk/device_include"},
    {"ethtool_device_exclude", "ethtool/device_exclude"},
    {"ethtool_device_include", "ethtool/device_include"},
    {"ethtool_metrics_include", "ethtool/metrics_include"},
    {"filesystem_fs_types_exclude", "filesystem/fs_types_exclude"},
    {"filesystem_ignored_fs_types", "filesystem/fs_types_exclude"},
    {"filesystem_mount_points_exclude", "filesystem/mount_points_exclude"},
    {"filesystem_ignored_mount_points", "filesystem/mount_points_exclude"},
    {"filesystem_mount_timeout", "filesystem/mount_timeout"},
    {"hwmon_chip_include", "hwmon/chip_include"},
    {"hwmon_chip_exclude", "hwmon/chip_exclude"},
    {"ipvs_backend_labels", "ipvs/backend_labels"},
    {"ntp_ip_ttl", "ntp/ip_ttl"},
    {"ntp_local_offset_tolerance", "ntp/local_offset_tolerance"},
    {"ntp_max_distance", "ntp/max_distance"},
    {"ntp_protocol_version", "ntp/protocol_version"},
    {"ntp_server", "ntp/server"},
    {"ntp_server_is_local", "ntp/server_is_local"},
    {"netclass_ignore_invalid_speed_device", "netclass/ignore_invalid_speed_device"},
    {"netclass_ignored_devices", "netclass/ignored_devices"},
    {"netdev_address_info", "netdev/address_info"},
    {"netdev_device_exclude", "netdev/device_exclude"},
    {"netdev_device_blacklist", "netdev/device_exclude"},
    {"netdev_device_include", "netdev/device_include"},
    {"netdev_device_whitelist", "netdev/device_include"},
    {"netstat_fields", "netstat/fields"},
    {"perf_cpus", "perf/cpus"},
    {"perf_tracepoint", "perf/tracepoint"},
    {"perf_disable_hardware_profilers", "perf/disable_hardware_profilers"},
    {"perf_disable_software_profilers", "perf/disable_software_profilers"},
    {"perf_disable_cache_profilers", "perf/disable_cache_profilers"},
    {"perf_hardware_profilers", "perf/hardware_profilers"},
    {"perf_software_profilers", "perf/software_profilers"},
    {"perf_cache_profilers", "perf/cache_profilers"},
    {"powersupply_ignored_supplies", "powersupply/ignored_supplies"},
    {"runit_service_dir", "runit/service_dir"},
    {"supervisord_url", "supervisord/url"},
    {"sysctl_include", "sysctl/include"},
    {"sysctl_include_info", "sysctl/include_info"},
    {"systemd_enable_restarts_metrics", "systemd/enable_restarts"},
    {"systemd_enable_start_time_metrics", "systemd/start_time"},
    {"systemd_enable_task_metrics", "systemd/task_metrics"},
    {"systemd_unit_exclude", "systemd/unit_exclude"},
    {"systemd_unit_blacklist", "systemd/unit_exclude"},
    {"systemd_unit_include", "systemd/unit_include"},
    {"systemd_unit_whitelist", "systemd/unit_include"},
    {"tapestats_ignored_devices", "tapestats/ignored_devices"},
    {"textfile_directory", "textfile/directory"},
    {"vmstat_fields", "vmstat/fields"}};
constexpr Place blackbox[] = {{"blackbox_targets", "targets"}, {"blackbox_config", "config"}};
constexpr Place snmp[] = {
    {"snmp_targets", "targets"}, {"walk_params", "walk_param"}, {"snmp_config", "config"}};

// Converts a list of {key: a, value: b} to the map {a: b}.
void make_map(Settings settings, std::string_view name, std::string_view key) {
  YamlNode* list = settings.find(name);
  if (list == nullptr || !list->is_list()) return;
  YamlNode map;
  map.kind = YamlNode::Kind::map;
  for (const YamlNode& item : list->items)
    map.members.push_back(
        {std::string(item.text_of(key)), item.line, text_node(std::string(item.text_of("value")))});
  settings.set(name, std::move(map));
}

void reshape_cloudwatch_job(Settings job) {
  job.rename("name", "");
  job.rename("roles", "role");
  job.rename("metrics", "metric");
  make_map(job, "custom_tags", "key");
  make_map(job, "search_tags", "key");
  make_map(job, "dimensions", "name");
  job.at("custom_tags");
}

void reshape_cloudwatch(Settings settings) {
  if (const YamlNode* discovery = settings.find("discovery")) {
    const YamlNode given = *discovery;
    settings.remove("discovery");
    if (const YamlNode* tags = given.find("exported_tags"))
      settings.set("discovery_exported_tags", *tags);
    if (const YamlNode* jobs = given.find("jobs")) settings.set("discovery", *jobs);
  }
  for (const std::string_view name : {"discovery", "static", "custom_namespace"})
    settings.each(name, reshape_cloudwatch_job);
  settings.each("discovery", [](Settings job) { job.at("search_tags"); });
  settings.at("decoupled_scraping");
  settings.remove("aws_sdk_version_v2");
  settings.set_default("fips_disabled", "false");
}

// Turns an inline YAML setting, such as the modules, into the string that our exporter expects.
void make_text(Settings settings, std::string_view name) {
  if (const YamlNode* given = settings.find(name); given != nullptr && !given->is_scalar())
    settings.set(name, text_node(to_yaml(*given)));
}

void reshape_blackbox(Settings settings) {
  make_text(settings, "config");
  settings.set_default("probe_timeout_offset", "0s");
}

void reshape_snmp(Settings settings) {
  make_text(settings, "config");
  settings.each("targets", [](Settings target) {
    for (const std::string_view name : {"auth", "walk_params", "snmp_context", "module"})
      target.set_default(name, "");
    target.lift("labels");
  });
  settings.list_by_name("walk_param", "");
}

void reshape_statsd(Settings settings) { settings.remove("mapping_config"); }

void reshape_mongodb(Settings settings) {
  settings.set_default("direct_connect", "true");
  settings.set_default("discovering_mode", "true");
}

// The agent's Windows exporter takes each list as one string with commas.
void reshape_windows(Settings settings) {
  const auto make_list = [](Settings block, std::string_view name) {
    YamlNode* given = block.find(name);
    if (given != nullptr && given->is_list()) return;
    YamlNode list;
    list.kind = YamlNode::Kind::list;
    if (given != nullptr && !given->text.empty())
      for (const std::string_view item : split(given->text, ','))
        list.items.push_back(text_node(std::string(item)));
    block.set(name, std::move(list));
  };
  make_list(settings, "enabled_collectors");
  settings.rename("text_file", "textfile");
  settings.at("textfile").rename("text_file_directory", "directories");
  make_list(settings.at("textfile"), "directories");
  make_list(settings.at("dfsr"), "source_enabled");
  settings.at("dfsr").rename("source_enabled", "sources_enabled");
  make_list(settings.at("mssql"), "enabled_classes");
  for (const std::string_view name : {"exchange", "logical_disk", "smb", "smb_client", "tcp",
                                      "mscluster", "netframework", "dns", "net", "time"})
    make_list(settings.at(name), "enabled_list");
  settings.if_given("service", [](Settings service) { service.remove("where_clause"); });
}

constexpr std::array table = {
    Exporter{.name = "agent", .component = "self", .may_repeat = false},
    Exporter{.name = "apache_http", .component = "apache"},
    Exporter{.name = "blackbox",
             .component = "blackbox",
             .may_repeat = false,
             .places = blackbox,
             .reshape = reshape_blackbox},
    Exporter{.name = "snmp",
             .component = "snmp",
             .may_repeat = false,
             .places = snmp,
             .reshape = reshape_snmp},
    Exporter{.name = "azure_exporter", .next_name = "azure", .component = "azure"},
    Exporter{.name = "cadvisor", .component = "cadvisor", .may_repeat = false, .places = cadvisor},
    Exporter{.name = "cloudwatch_exporter",
             .next_name = "cloudwatch",
             .component = "cloudwatch",
             .reshape = reshape_cloudwatch},
    Exporter{.name = "consul_exporter", .next_name = "consul", .component = "consul"},
    Exporter{.name = "dnsmasq_exporter",
             .next_name = "dnsmasq",
             .component = "dnsmasq",
             .places = dnsmasq},
    Exporter{.name = "elasticsearch_exporter",
             .next_name = "elasticsearch",
             .component = "elasticsearch"},
    Exporter{.name = "github_exporter", .next_name = "github", .component = "github"},
    Exporter{.name = "kafka_exporter", .next_name = "kafka", .component = "kafka"},
    Exporter{.name = "memcached_exporter",
             .next_name = "memcached",
             .component = "memcached",
             .places = memcached},
    Exporter{
        .name = "mysqld_exporter", .next_name = "mysql", .component = "mysql", .places = mysql},
    Exporter{.name = "node_exporter", .component = "unix", .may_repeat = false, .places = node},
    Exporter{.name = "oracledb", .component = "oracledb", .places = oracle},
    Exporter{.name = "postgres_exporter",
             .next_name = "postgres",
             .component = "postgres",
             .places = postgres},
    Exporter{.name = "process_exporter",
             .next_name = "process",
             .component = "process",
             .may_repeat = false,
             .places = process},
    Exporter{.name = "redis_exporter", .next_name = "redis", .component = "redis"},
    Exporter{.name = "snowflake", .component = "snowflake"},
    Exporter{.name = "squid", .component = "squid"},
    Exporter{.name = "statsd_exporter",
             .next_name = "statsd",
             .component = "statsd",
             .may_repeat = false,
             .reshape = reshape_statsd},
    Exporter{.name = "windows_exporter",
             .next_name = "windows",
             .component = "windows",
             .may_repeat = false,
             .reshape = reshape_windows},
    Exporter{.name = "gcp_exporter", .next_name = "gcp", .component = "gcp"},
    Exporter{.name = "mssql", .component = "mssql"},
    Exporter{.name = "mongodb_exporter",
             .next_name = "mongodb",
             .component = "mongodb",
             .reshape = reshape_mongodb},
};

// These exporters come last among the newer integrations. All others keep the order of the table.
constexpr std::string_view last_of_next[] = {
    "agent", "apache_http", "blackbox", "snmp", "gcp_exporter", "mssql", "mongodb_exporter"};

}  // namespace

std::span<const Exporter> exporters() { return table; }

std::span<const std::string_view> next_order() {
  static const auto order = [] {
    std::array<std::string_view, table.size()> names;
    auto next = names.begin();
    for (const Exporter& exporter : table)
      if (std::ranges::find(last_of_next, exporter.name) == std::end(last_of_next))
        *next++ = exporter.name;
    std::ranges::copy(last_of_next, next);
    return names;
  }();
  return order;
}

void reshape(const Exporter& exporter, YamlNode& node_of_settings) {
  Settings settings(node_of_settings);
  for (const Place& place : exporter.places) {
    const YamlNode* given = settings.find(place.source);
    if (given == nullptr) continue;
    YamlNode value = *given;
    settings.remove(place.source);
    const size_t slash = place.ours.find('/');
    if (slash == std::string_view::npos)
      settings.set(place.ours, std::move(value));
    else
      settings.at(place.ours.substr(0, slash)).set(place.ours.substr(slash + 1), std::move(value));
  }
  if (exporter.reshape != nullptr) exporter.reshape(settings);
}

}  // namespace alloy::convert::agent

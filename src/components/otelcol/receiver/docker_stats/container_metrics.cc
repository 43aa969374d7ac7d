#include "components/otelcol/receiver/docker_stats/container_metrics.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/ascii.h"
#include "base/text.h"
#include "components/otelcol/receiver/docker_stats/catalog.h"
#include "components/shared/kubernetes/times.h"
#include "text/number_text.h"

namespace alloy::otelcol::receiver_docker_stats {
namespace {

// The engine omits many numbers that are 0. The largest unsigned one means "no limit"; it doesn't
// fit into a point and is left out.
void add_count(std::string_view metric, JsonNode number, SwitchedMetricsBuilder& builder,
               SwitchedMetricsBuilder::Attributes attributes = {}) {
  const auto count = number ? parse_integer(number.scalar_text()) : 0;
  if (count) builder.add(metric, *count, attributes);
}

void describe(JsonNode description, const CopiedNames& copied, SwitchedMetricsBuilder& builder) {
  const JsonNode config = description["Config"];
  std::string_view name = description["Name"].text();
  if (name.starts_with('/')) name.remove_prefix(1);
  builder.begin_resource(
      {{"container.runtime", "docker"},
       {"container.hostname", config["Hostname"].text()},
       {"container.id", description["Id"].text()},
       {"container.image.name", config["Image"].text()},
       {"container.name", name},
       {"container.image.id", description["Image"].text()},
       {"container.command_line", fmt::format("{}", fmt::join(config["Cmd"].texts(), " "))}});
  const auto copy = [&](const auto& names, std::string_view key, std::string_view value) {
    const auto wanted = names.find(std::string(key));
    if (wanted != names.end() && !value.empty())
      builder.add_unlisted_to_resource({wanted->second, value});
  };
  for (const std::string_view entry : config["Env"].texts()) {
    if (const size_t equals = entry.find('='); equals != std::string_view::npos)
      copy(copied.variables, entry.substr(0, equals), entry.substr(equals + 1));
  }
  for (const auto& [key, value] : config["Labels"].members())
    copy(copied.labels, key, value.text());
}

void add_cpu(JsonNode stats, SwitchedMetricsBuilder& builder) {
  const JsonNode cpu = stats["cpu_stats"];
  const JsonNode usage = cpu["cpu_usage"];
  add_count("container.cpu.usage.system", cpu["system_cpu_usage"], builder);
  add_count("container.cpu.usage.total", usage["total_usage"], builder);
  add_count("container.cpu.usage.kernelmode", usage["usage_in_kernelmode"], builder);
  add_count("container.cpu.usage.usermode", usage["usage_in_usermode"], builder);
  add_count("container.cpu.logical.count", cpu["online_cpus"], builder);
  for (const std::string name : {"periods", "throttled_periods", "throttled_time"})
    add_count("container.cpu.throttling_data." + name, cpu["throttling_data"][name], builder);
  const std::vector<JsonNode> cores = usage["percpu_usage"].elements();
  for (size_t i = 0; i < cores.size(); ++i)
    add_count("container.cpu.usage.percpu", cores[i], builder, {{"core", fmt::format("cpu{}", i)}});
  // This is the formula of the Engine API's documentation.
  const JsonNode before = stats["precpu_stats"];
  const double used = usage["total_usage"].number() - before["cpu_usage"]["total_usage"].number();
  const double elapsed = cpu["system_cpu_usage"].number() - before["system_cpu_usage"].number();
  const double online = cpu["online_cpus"].number();
  const double cpus = online > 0 ? online : static_cast<double>(cores.size());
  builder.add("container.cpu.utilization",
              used > 0 && elapsed > 0 ? used / elapsed * cpus * 100 : 0);
}

// Returns the number of CPUs in a list such as "0-3,8".
double size_of_cpu_set(std::string_view list) {
  double count = 0;
  for (const std::string_view range : split(list, ',')) {
    const size_t dash = range.find('-');
    const auto first = parse_double(range.substr(0, dash));
    const auto last = dash == std::string_view::npos ? first : parse_double(range.substr(dash + 1));
    if (first && last && *last >= *first) count += *last - *first + 1;
  }
  return count;
}

// Returns 0 if there is no limit.
double cpu_limit_of(JsonNode host) {
  if (host["NanoCpus"].number() > 0) return host["NanoCpus"].number() / 1e9;
  if (!host["CpusetCpus"].text().empty()) return size_of_cpu_set(host["CpusetCpus"].text());
  constexpr double period_usual = 100'000;
  const double period = host["CpuPeriod"].number();
  return std::max(host["CpuQuota"].number(), 0.0) / (period > 0 ? period : period_usual);
}

void add_memory(JsonNode memory, SwitchedMetricsBuilder& builder) {
  const JsonNode details = memory["stats"];
  // As `docker stats` does, we subtract what the kernel can take back at once. The first name is
  // that of cgroup v1.
  const double inactive =
      details[details["total_inactive_file"] ? "total_inactive_file" : "inactive_file"].number();
  const double usage = memory["usage"].number();
  const double used = inactive < usage ? usage - inactive : usage;
  const double limit = memory["limit"].number();
  builder.add("container.memory.usage.total", used);
  builder.add("container.memory.percent", limit > 0 ? used / limit * 100 : 0);
  add_count("container.memory.usage.limit", memory["limit"], builder);
  add_count("container.memory.usage.max", memory["max_usage"], builder);
  add_count("container.memory.fails", memory["failcnt"], builder);
  // The other metrics have the names of the lines in the cgroup's memory.stat.
  for (const auto& [line, number] : details.members()) {
    const std::string metric = fmt::format("container.memory.{}", line);
    if (catalog.find(metric) != nullptr) add_count(metric, number, builder);
  }
}

void add_block_devices(JsonNode devices, SwitchedMetricsBuilder& builder) {
  for (const std::string_view name :
       {"io_merged", "io_queued", "io_service_bytes", "io_service_time", "io_serviced", "io_time",
        "io_wait_time", "sectors"}) {
    const std::string metric = fmt::format("container.blockio.{}_recursive", name);
    const std::string member = fmt::format("{}_recursive", name == "io_queued" ? "io_queue" : name);
    for (const JsonNode entry : devices[member].elements()) {
      add_count(metric, entry["value"], builder,
                {{"device_major", entry["major"].scalar_text()},
                 {"device_minor", entry["minor"].scalar_text()},
                 {"operation", ascii::lower(entry["op"].text())}});
    }
  }
}

void add_networks(JsonNode networks, SwitchedMetricsBuilder& builder) {
  for (const auto& [interface, counts] : networks.members()) {
    for (const std::string name : {"rx_bytes", "rx_dropped", "rx_errors", "rx_packets", "tx_bytes",
                                   "tx_dropped", "tx_errors", "tx_packets"})
      add_count("container.network.io.usage." + name, counts[name], builder,
                {{"interface", interface}});
  }
}

}  // namespace

void add_container(const ContainerAnswers& answers, const CopiedNames& copied, WallTime now,
                   SwitchedMetricsBuilder& builder) {
  const auto& [description, stats] = answers;
  describe(description, copied, builder);
  // The counters of a container begin anew with each of its starts.
  const auto started = kubernetes::parse_time(description["State"]["StartedAt"].text());
  const WallTime start = started > 0 ? WallTime(std::chrono::nanoseconds(*started)) : now;
  builder.set_start(std::min(start, now));
  if (start < now)
    builder.add("container.uptime", std::chrono::duration<double>(now - start).count());
  add_count("container.restarts", description["RestartCount"], builder);
  add_count("container.cpu.shares", description["HostConfig"]["CpuShares"], builder);
  if (const double limit = cpu_limit_of(description["HostConfig"]); limit > 0)
    builder.add("container.cpu.limit", limit);
  add_cpu(stats, builder);
  add_memory(stats["memory_stats"], builder);
  add_block_devices(stats["blkio_stats"], builder);
  add_networks(stats["networks"], builder);
  if (const JsonNode count = stats["pids_stats"]["current"])
    add_count("container.pids.count", count, builder);
  if (const JsonNode limit = stats["pids_stats"]["limit"])
    add_count("container.pids.limit", limit, builder);
}

}  // namespace alloy::otelcol::receiver_docker_stats

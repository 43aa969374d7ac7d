// Reads the kernel's counters for a control group: CPU, memory, pressure.
#include <algorithm>
#include <array>
#include <cmath>
#include <filesystem>
#include <unistd.h>

#include <fmt/format.h>

#include "components/prometheus/exporter/cadvisor/readers.h"

namespace alloy::prometheus::exporter_cadvisor {
namespace {

using Table = std::map<std::string, double, std::less<>>;

double value_of(const Table& table, std::string_view name) {
  const auto found = table.find(name);
  return found == table.end() ? 0 : found->second;
}

void add_cpu_times(const Group& group, double user, double system, Metrics& out) {
  out.add(MetricKind::counter, "container_cpu_user_seconds_total",
          "Cumulative user cpu time consumed in seconds.", group.labels, user);
  out.add(MetricKind::counter, "container_cpu_system_seconds_total",
          "Cumulative system cpu time consumed in seconds.", group.labels, system);
}

void add_cpu_usage(const Group& group, std::string_view cpu, double seconds, Metrics& out) {
  out.add(MetricKind::counter, "container_cpu_usage_seconds_total",
          "Cumulative cpu time consumed in seconds.", group.with({{"cpu", cpu}}), seconds);
}

// Only groups with a quota are ever held back.
void add_throttling(const Group& group, const Table& table, double throttled, Metrics& out) {
  if (value_of(table, "nr_periods") == 0) return;
  out.add(MetricKind::counter, "container_cpu_cfs_periods_total",
          "Number of elapsed enforcement period intervals.", group.labels,
          value_of(table, "nr_periods"));
  out.add(MetricKind::counter, "container_cpu_cfs_throttled_periods_total",
          "Number of throttled period intervals.", group.labels, value_of(table, "nr_throttled"));
  out.add(MetricKind::counter, "container_cpu_cfs_throttled_seconds_total",
          "Total time duration the container has been throttled.", group.labels, throttled);
}

void add_cpu(const Group& group, Metrics& out) {
  const GroupFiles& files = group.files;
  const Table table = files.table("cpu", group.name, "cpu.stat");
  if (files.is_unified()) {
    if (table.empty()) return;
    add_cpu_times(group, value_of(table, "user_usec") / 1e6, value_of(table, "system_usec") / 1e6,
                  out);
    add_cpu_usage(group, "total", value_of(table, "usage_usec") / 1e6, out);
    add_throttling(group, table, value_of(table, "throttled_usec") / 1e6, out);
    return;
  }
  const Table times = files.table("cpuacct", group.name, "cpuacct.stat");
  const auto usage = files.number("cpuacct", group.name, "cpuacct.usage");
  if (times.empty() || !usage) return;
  const auto ticks = static_cast<double>(sysconf(_SC_CLK_TCK));
  add_cpu_times(group, value_of(times, "user") / ticks, value_of(times, "system") / ticks, out);
  const auto by_cpu = files.text("cpuacct", group.name, "cpuacct.usage_percpu");
  if (group.set.has(Kind::per_cpu) && by_cpu) {
    size_t number = 0;
    for (const std::string_view word : words_of(*by_cpu)) {
      const double value = to_number(word).value_or(0);
      const std::string cpu = fmt::format("cpu{:02}", number++);
      if (value > 0) add_cpu_usage(group, cpu, value / 1e9, out);
    }
  } else {
    add_cpu_usage(group, "total", *usage / 1e9, out);
  }
  add_throttling(group, table, value_of(table, "throttled_time") / 1e9, out);
}

// Reads /proc/meminfo, in bytes.
Table read_memory_information() {
  Table table;
  each_line(read_text("/proc/meminfo").value_or(""),
            [&](const std::vector<std::string_view>& words) {
              if (words.size() >= 2)
                table.emplace(words[0].substr(0, words[0].size() - 1),
                              to_number(words[1]).value_or(0) * 1024);
            });
  return table;
}

struct Memory {
  double usage = 0, peak = 0, cache = 0, resident = 0, swap = 0, mapped = 0, kernel = 0;
  double active_file = 0, inactive_file = 0, failures = 0;
  double faults = 0, major_faults = 0, all_faults = 0, all_major_faults = 0;
};

std::optional<Memory> read_memory_unified(const Group& group) {
  const GroupFiles& files = group.files;
  const Table table = files.table("memory", group.name, "memory.stat");
  if (table.empty()) return std::nullopt;
  Memory memory{.cache = value_of(table, "file"),
                .resident = value_of(table, "anon"),
                .mapped = value_of(table, "file_mapped"),
                .kernel = value_of(table, "kernel"),
                .active_file = value_of(table, "active_file"),
                .inactive_file = value_of(table, "inactive_file"),
                .faults = value_of(table, "pgfault"),
                .major_faults = value_of(table, "pgmajfault")};
  memory.all_faults = memory.faults;  // These counts include the child groups.
  memory.all_major_faults = memory.major_faults;
  if (group.is_root()) {  // The root group has no memory files.
    const Table machine = read_memory_information();
    memory.usage = memory.resident + memory.cache;  // This is how cgroup v1 defines usage.
    memory.swap = value_of(machine, "SwapTotal") - value_of(machine, "SwapFree");
    return memory;
  }
  memory.usage = files.number("memory", group.name, "memory.current").value_or(0);
  memory.peak = files.number("memory", group.name, "memory.peak").value_or(0);
  memory.swap = files.number("memory", group.name, "memory.swap.current").value_or(0);
  memory.failures = value_of(files.table("memory", group.name, "memory.events"), "max");
  return memory;
}

std::optional<Memory> read_memory_first(const Group& group) {
  const GroupFiles& files = group.files;
  const Table table = files.table("memory", group.name, "memory.stat");
  const auto usage = files.number("memory", group.name, "memory.usage_in_bytes");
  if (table.empty() || !usage) return std::nullopt;
  const auto number = [&](std::string_view file) {
    return files.number("memory", group.name, file).value_or(0);
  };
  // Tells whether the values include those of inner groups.
  const bool is_hierarchical = number("memory.use_hierarchy") == 1;
  const auto value = [&](std::string_view name) {
    return value_of(table, is_hierarchical ? fmt::format("total_{}", name) : std::string(name));
  };
  return Memory{.usage = *usage,
                .peak = number("memory.max_usage_in_bytes"),
                .cache = value("cache"),
                .resident = value("rss"),
                .swap = value("swap"),
                .mapped = value("mapped_file"),
                .kernel = number("memory.kmem.usage_in_bytes"),
                .active_file = value_of(table, "total_active_file"),
                .inactive_file = value_of(table, "total_inactive_file"),
                .failures = number("memory.failcnt"),
                .faults = value_of(table, "pgfault"),
                .major_faults = value_of(table, "pgmajfault"),
                .all_faults = value_of(table, "total_pgfault"),
                .all_major_faults = value_of(table, "total_pgmajfault")};
}

void add_memory(const Group& group, Metrics& out) {
  const auto memory =
      group.files.is_unified() ? read_memory_unified(group) : read_memory_first(group);
  if (!memory) return;
  const auto gauge = [&](std::string_view name, std::string_view help, double value) {
    out.add(MetricKind::gauge, name, help, group.labels, value);
  };
  gauge("container_memory_usage_bytes",
        "Current memory usage in bytes, including all memory regardless of when it was accessed",
        memory->usage);
  gauge("container_memory_working_set_bytes", "Current working set in bytes.",
        std::max(memory->usage - memory->inactive_file, 0.0));
  gauge("container_memory_max_usage_bytes", "Maximum memory usage recorded in bytes", memory->peak);
  gauge("container_memory_cache", "Number of bytes of page cache memory.", memory->cache);
  gauge("container_memory_rss", "Size of RSS in bytes.", memory->resident);
  gauge("container_memory_swap", "Container swap usage in bytes.", memory->swap);
  gauge("container_memory_mapped_file", "Size of memory mapped files in bytes.", memory->mapped);
  gauge("container_memory_kernel_usage", "Size of kernel memory allocated in bytes.",
        memory->kernel);
  gauge("container_memory_total_active_file_bytes", "Current total active file in bytes.",
        memory->active_file);
  gauge("container_memory_total_inactive_file_bytes", "Current total inactive file in bytes.",
        memory->inactive_file);
  out.add(MetricKind::counter, "container_memory_failcnt", "Number of memory usage hits limits",
          group.labels, memory->failures);
  const std::array<std::tuple<std::string_view, std::string_view, double>, 4> faults = {
      {{"pgfault", "container", memory->faults},
       {"pgmajfault", "container", memory->major_faults},
       {"pgfault", "hierarchy", memory->all_faults},
       {"pgmajfault", "hierarchy", memory->all_major_faults}}};
  for (const auto& [type, scope, value] : faults)
    out.add(MetricKind::counter, "container_memory_failures_total",
            "Cumulative count of memory allocation failures.",
            group.with({{"failure_type", type}, {"scope", scope}}), value);
}

void add_out_of_memory(const Group& group, Metrics& out) {
  const bool is_unified = group.files.is_unified();
  const Table table =
      group.files.table("memory", group.name, is_unified ? "memory.events" : "memory.oom_control");
  out.add(MetricKind::counter, "container_oom_events_total",
          "Count of out of memory events observed for the container", group.labels,
          value_of(table, "oom_kill"));
}

// Adds the time that work has waited for resources (PSI). With cgroup v1, it is only known for the
// whole machine.
void add_pressure(const Group& group, Metrics& out) {
  struct Resource {
    std::string_view name;
    std::string_view cause;
  };
  constexpr std::array<Resource, 3> resources = {
      {{"cpu", "CPU"}, {"io", "IO"}, {"memory", "memory"}}};
  for (const auto& [name, cause] : resources) {
    const auto text = group.is_root() ? read_text(fmt::format("/proc/pressure/{}", name))
                      : group.files.is_unified()
                          ? group.files.text("", group.name, fmt::format("{}.pressure", name))
                          : std::nullopt;
    if (!text) continue;
    // The lines look like "some avg10=0.00 avg60=0.00 avg300=0.00 total=12345".
    each_line(*text, [&](const std::vector<std::string_view>& words) {
      const size_t equals = words.back().find('=');
      const double total = equals == std::string_view::npos
                               ? 0
                               : to_number(words.back().substr(equals + 1)).value_or(0) / 1e6;
      const bool is_some = words[0] == "some";
      out.add(MetricKind::counter,
              fmt::format("container_pressure_{}_{}_seconds_total", name,
                          is_some ? "waiting" : "stalled"),
              is_some ? fmt::format("Total time duration tasks in the container have waited due to "
                                    "{} congestion.",
                                    cause)
                      : fmt::format("Total time duration no tasks in the container could make "
                                    "progress due to {} congestion.",
                                    cause),
              group.labels, total);
    });
  }
}

// Lines are "anon=5 N0=3 N1=2" in cgroup v1, and "anon N0=3 N1=2", in bytes, in cgroup v2.
void add_numa(const Group& group, Metrics& out) {
  const auto text = group.files.text("memory", group.name, "memory.numa_stat");
  const double unit = group.files.is_unified() ? static_cast<double>(sysconf(_SC_PAGESIZE)) : 1;
  each_line(text.value_or(""), [&](const std::vector<std::string_view>& words) {
    std::string_view type = words[0].substr(0, words[0].find('='));
    const bool is_hierarchical = type.starts_with("hierarchical_");
    if (is_hierarchical) type.remove_prefix(std::string_view("hierarchical_").size());
    if (type != "total" && type != "file" && type != "anon" && type != "unevictable") return;
    for (size_t i = 1; i < words.size(); ++i) {
      const size_t equals = words[i].find('=');
      if (!words[i].starts_with('N') || equals == std::string_view::npos) continue;
      out.add(MetricKind::gauge, "container_memory_numa_pages",
              "Number of used pages per NUMA node",
              group.with({{"node", words[i].substr(1, equals - 1)},
                          {"scope", is_hierarchical ? "hierarchy" : "container"},
                          {"type", type}}),
              to_number(words[i].substr(equals + 1)).value_or(0) / unit);
    }
  });
}

void add_huge_pages(const Group& group, Metrics& out) {
  const bool is_unified = group.files.is_unified();
  const std::string folder = group.files.path("hugetlb", group.name, "");
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folder, error)) {
    // The files have names like hugetlb.2MB.usage_in_bytes or hugetlb.2MB.current.
    const std::string file = entry.path().filename();
    const size_t dot = file.find('.', 8);
    if (!file.starts_with("hugetlb.") || dot == file.npos) continue;
    const std::string_view what = std::string_view(file).substr(dot + 1);
    const std::string size = file.substr(8, dot - 8);
    const auto add = [&](MetricKind kind, std::string_view name, std::string_view help) {
      out.add(kind, name, help, group.with({{"pagesize", size}}),
              read_number(entry.path()).value_or(0));
    };
    if (what == (is_unified ? "current" : "usage_in_bytes"))
      add(MetricKind::gauge, "container_hugetlb_usage_bytes", "Current hugepage usage in bytes");
    if (what == "max_usage_in_bytes")
      add(MetricKind::gauge, "container_hugetlb_max_usage_bytes",
          "Maximum hugepage usage recorded in bytes");
    if (what == "failcnt")
      add(MetricKind::counter, "container_hugetlb_failcnt", "Number of hugepage usage hits limits");
  }
}

}  // namespace

void add_resources(const Group& group, Metrics& out) {
  const MetricSet& set = group.set;
  if (set.has(Kind::cpu)) add_cpu(group, out);
  if (set.has(Kind::memory)) add_memory(group, out);
  if (set.has(Kind::out_of_memory)) add_out_of_memory(group, out);
  if (set.has(Kind::pressure)) add_pressure(group, out);
  if (set.has(Kind::numa)) add_numa(group, out);
  if (set.has(Kind::huge_pages)) add_huge_pages(group, out);
  if (set.has(Kind::cpuset) && !group.files.is_unified())
    out.add(MetricKind::gauge, "container_memory_migrate", "Memory migrate status.", group.labels,
            group.files.number("cpuset", group.name, "cpuset.memory_migrate").value_or(0));
}

void add_limits(const Group& group, Metrics& out) {
  const GroupFiles& files = group.files;
  const auto gauge = [&](std::string_view name, std::string_view help, double value) {
    out.add(MetricKind::gauge, name, help, group.labels, value);
  };
  double shares = 0;  // Reported even if the group has no CPU files.
  double period = 0;
  std::optional<double> quota;
  if (files.is_unified()) {
    const auto text = files.text("cpu", group.name, "cpu.max");
    if (const auto words = words_of(text.value_or("")); words.size() == 2) {
      quota = to_number(words[0]);
      period = to_number(words[1]).value_or(period);
    }
    // Weights go from 1 to 10,000 where shares go from 2 to 262,144.
    if (const auto weight = files.number("cpu", group.name, "cpu.weight"))
      shares = 2 + (*weight - 1) * 262'142 / 9'999;
  } else {
    shares = files.number("cpu", group.name, "cpu.shares").value_or(shares);
    period = files.number("cpu", group.name, "cpu.cfs_period_us").value_or(period);
    quota = files.number("cpu", group.name, "cpu.cfs_quota_us");
  }
  gauge("container_spec_cpu_period", "CPU period of the container.", period);
  if (quota && *quota > 0) gauge("container_spec_cpu_quota", "CPU quota of the container.", *quota);
  gauge("container_spec_cpu_shares", "CPU share of the container.", std::floor(shares));

  const Table machine = read_memory_information();
  const auto limit = [&](std::string_view unified, std::string_view first) {
    const double value =
        files.number("memory", group.name, files.is_unified() ? unified : first).value_or(0);
    // cgroup v1 expresses "no limit" as a number larger than any memory.
    return value > 1e18 ? 0 : value;
  };
  gauge("container_spec_memory_limit_bytes", "Memory limit for the container.",
        group.is_root() ? value_of(machine, "MemTotal")
                        : limit("memory.max", "memory.limit_in_bytes"));
  gauge("container_spec_memory_reservation_limit_bytes",
        "Memory reservation limit for the container.",
        limit("memory.min", "memory.soft_limit_in_bytes"));
  gauge("container_spec_memory_swap_limit_bytes", "Memory swap limit for the container.",
        group.is_root() ? value_of(machine, "SwapTotal")
                        : limit("memory.swap.max", "memory.memsw.limit_in_bytes"));
}

}  // namespace alloy::prometheus::exporter_cadvisor

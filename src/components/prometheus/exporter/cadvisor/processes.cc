// The processes of a container: their number, threads, files and sockets.
#include <array>
#include <filesystem>

#include <fmt/format.h>

#include "components/prometheus/exporter/cadvisor/readers.h"
#include "text/go_strings.h"

namespace alloy::prometheus::exporter_cadvisor {
namespace {

std::string in_process(std::string_view process, std::string_view file) {
  return fmt::format("{}/proc/{}/{}", machine_root(), process, file);
}

// Returns the process state, such as 'R'. It follows the name, which may have blanks and brackets.
char state_of(std::string_view process) {
  const std::string text = read_text(in_process(process, "stat")).value_or("");
  const size_t end = text.rfind(')');
  return end == text.npos || end + 2 >= text.size() ? '\0' : text[end + 2];
}

void add_states(const Group& group, const std::vector<std::string>& processes, Metrics& out) {
  std::map<std::string_view, double> states = {
      {"iowaiting", 0}, {"running", 0}, {"sleeping", 0}, {"stopped", 0}, {"uninterruptible", 0}};
  for (const std::string& process : processes) {
    const char state = state_of(process);
    if (state == 'R') ++states["running"];
    if (state == 'S' || state == 'I') ++states["sleeping"];
    if (state == 'T' || state == 't') ++states["stopped"];
    if (state == 'D') ++states["uninterruptible"];
  }
  for (const auto& [state, count] : states)
    out.add(MetricKind::gauge, "container_tasks_state", "Number of tasks in given state",
            group.with({{"state", state}}), count);
  out.add(MetricKind::gauge, "container_cpu_load_average_10s",
          "Value of container cpu load average over the last 10 seconds.", group.labels,
          states["running"] * 1000);
  out.add(MetricKind::gauge, "container_cpu_load_d_average_10s",
          "Value of container cpu load.d average over the last 10 seconds.", group.labels,
          states["uninterruptible"] * 1000);
}

void add_files(const Group& group, const std::vector<std::string>& processes, Metrics& out) {
  double files = 0;
  double sockets = 0;
  for (const std::string& process : processes) {
    std::error_code error;
    for (const auto& entry :
         std::filesystem::directory_iterator(in_process(process, "fd"), error)) {
      std::error_code ignored;
      ++files;
      if (std::filesystem::read_symlink(entry.path(), ignored).native().starts_with("socket:"))
        ++sockets;
    }
  }
  const auto gauge = [&](std::string_view name, std::string_view help, double value) {
    out.add(MetricKind::gauge, name, help, group.labels, value);
  };
  gauge("container_processes", "Number of processes running inside the container.",
        static_cast<double>(processes.size()));
  gauge("container_file_descriptors", "Number of open file descriptors for the container.", files);
  gauge("container_sockets", "Number of open sockets for the container.", sockets);
  gauge("container_threads", "Number of threads running inside the container",
        group.files.number("pids", group.name, "pids.current").value_or(0));
  gauge("container_threads_max",
        "Maximum number of threads allowed inside the container, infinity if value is zero",
        group.files.number("pids", group.name, "pids.max").value_or(0));
  if (processes.empty()) return;
  // The line looks like "Max open files  65536  65536  files".
  each_line(read_text(in_process(processes.front(), "limits")).value_or(""),
            [&](const std::vector<std::string_view>& words) {
              if (words.size() < 4 || words[0] != "Max" || words[1] != "open") return;
              out.add(MetricKind::gauge, "container_ulimits_soft",
                      "Soft ulimit values for the container root process. Unlimited if -1, except "
                      "priority and nice",
                      group.with({{"ulimit", "max_open_files"}}), to_number(words[3]).value_or(-1));
            });
}

// Adds the time spent running, the time spent waiting for a CPU, and the number of time slices.
void add_scheduling(const Group& group, const std::vector<std::string>& processes, Metrics& out) {
  std::array<double, 3> sums{};
  for (const std::string& process : processes) {
    const std::string text = read_text(in_process(process, "schedstat")).value_or("");
    const auto words = words_of(text);
    for (size_t i = 0; i < std::min(words.size(), sums.size()); ++i)
      sums[i] += to_number(words[i]).value_or(0);
  }
  out.add(MetricKind::counter, "container_cpu_schedstat_run_seconds_total",
          "Time duration the processes of the container have run on the CPU.", group.labels,
          sums[0] / 1e9);
  out.add(MetricKind::counter, "container_cpu_schedstat_runqueue_seconds_total",
          "Time duration processes of the container have been waiting on a runqueue.", group.labels,
          sums[1] / 1e9);
  out.add(MetricKind::counter, "container_cpu_schedstat_run_periods_total",
          "Number of times processes of the cgroup have run on the cpu", group.labels, sums[2]);
}

void add_referenced(const Group& group, const std::vector<std::string>& processes, Metrics& out) {
  double kilobytes = 0;
  for (const std::string& process : processes)
    each_line(read_text(in_process(process, "smaps_rollup")).value_or(""),
              [&](const std::vector<std::string_view>& words) {
                if (words.size() > 1 && words[0] == "Referenced:")
                  kilobytes += to_number(words[1]).value_or(0);
              });
  out.add(MetricKind::gauge, "container_referenced_bytes",
          "Container referenced bytes during last measurements cycle", group.labels,
          kilobytes * 1024);
}

struct Interface {
  std::string_view name;
  std::string_view help;
  size_t field;  // The column in /proc/net/dev, after the name.
};

constexpr auto interface_metrics = std::to_array<Interface>({
    {"container_network_receive_bytes_total", "Cumulative count of bytes received", 0},
    {"container_network_receive_packets_total", "Cumulative count of packets received", 1},
    {"container_network_receive_errors_total",
     "Cumulative count of errors encountered while receiving", 2},
    {"container_network_receive_packets_dropped_total",
     "Cumulative count of packets dropped while receiving", 3},
    {"container_network_transmit_bytes_total", "Cumulative count of bytes transmitted", 8},
    {"container_network_transmit_packets_total", "Cumulative count of packets transmitted", 9},
    {"container_network_transmit_errors_total",
     "Cumulative count of errors encountered while transmitting", 10},
    {"container_network_transmit_packets_dropped_total",
     "Cumulative count of packets dropped while transmitting", 11},
});

void add_interfaces(const Group& group, const std::string& process, Metrics& out) {
  const std::string text = read_text(in_process(process, "net/dev")).value_or("");
  std::string_view rest = text;
  while (!rest.empty()) {
    const size_t end = std::min(rest.find('\n'), rest.size());
    const std::string_view line = rest.substr(0, end);
    rest.remove_prefix(std::min(end + 1, rest.size()));
    const size_t colon = line.find(':');
    if (colon == line.npos) continue;
    const std::string_view name = words_of(line.substr(0, colon)).at(0);
    if (name == "lo" || name.starts_with("veth") || name.starts_with("docker")) continue;
    const auto values = words_of(line.substr(colon + 1));
    for (const Interface& metric : interface_metrics)
      if (metric.field < values.size())
        out.add(MetricKind::counter, metric.name, metric.help, group.with({{"interface", name}}),
                to_number(values[metric.field]).value_or(0));
  }
}

// The TCP states in the order of the kernel's numbers, which begin at 1.
constexpr std::array<std::string_view, 11> tcp_states = {
    "established", "synsent",   "synrecv", "finwait1", "finwait2", "timewait",
    "close",       "closewait", "lastack", "listen",   "closing"};

void add_tcp(const Group& group, const std::string& process, std::string_view version,
             Metrics& out) {
  std::array<double, tcp_states.size()> counts{};
  each_line(read_text(in_process(process, fmt::format("net/tcp{}", version))).value_or(""),
            [&](const std::vector<std::string_view>& words) {
              size_t state = 0;
              if (words.size() > 3 && words[3].size() == 2)
                std::from_chars(words[3].begin(), words[3].end(), state, 16);
              if (state > 0 && state <= counts.size()) ++counts[state - 1];
            });
  for (size_t i = 0; i < counts.size(); ++i)
    out.add(MetricKind::gauge, fmt::format("container_network_tcp{}_usage_total", version),
            fmt::format("tcp{} connection usage statistic for container", version),
            group.with({{"tcp_state", tcp_states[i]}}), counts[i]);
}

void add_udp(const Group& group, const std::string& process, std::string_view version,
             Metrics& out) {
  std::map<std::string_view, double> sums = {
      {"dropped", 0}, {"listen", 0}, {"rxqueued", 0}, {"txqueued", 0}};
  each_line(read_text(in_process(process, fmt::format("net/udp{}", version))).value_or(""),
            [&](const std::vector<std::string_view>& words) {
              if (words.size() < 13 || words[0] == "sl") return;
              uint64_t sent = 0;
              uint64_t received = 0;
              const size_t colon = std::min(words[4].find(':'), words[4].size() - 1);
              std::from_chars(words[4].begin(), words[4].begin() + colon, sent, 16);
              std::from_chars(words[4].begin() + colon + 1, words[4].end(), received, 16);
              ++sums["listen"];
              sums["txqueued"] += static_cast<double>(sent);
              sums["rxqueued"] += static_cast<double>(received);
              sums["dropped"] += to_number(words.back()).value_or(0);
            });
  for (const auto& [state, value] : sums)
    out.add(MetricKind::gauge, fmt::format("container_network_udp{}_usage_total", version),
            fmt::format("udp{} connection usage statistic for container", version),
            group.with({{"udp_state", state}}), value);
}

// Reads pairs of lines with names and values, such as "TcpExt: A B" and "TcpExt: 1 2".
void add_tcp_counters(const Group& group, const std::string& process, std::string_view file,
                      std::string_view prefix, Metrics& out) {
  const std::string text = read_text(in_process(process, file)).value_or("");
  std::vector<std::string_view> names;
  each_line(text, [&](const std::vector<std::string_view>& words) {
    if (words[0] != prefix) return;
    if (names.empty()) {
      names = words;
      return;
    }
    for (size_t i = 1; i < std::min(names.size(), words.size()); ++i)
      out.add(MetricKind::gauge, "container_network_advance_tcp_stats_total",
              "advance tcp connections statistic for container",
              group.with({{"tcp_state", to_lower(names[i])}}), to_number(words[i]).value_or(0));
  });
}

}  // namespace

void add_processes(const Group& group, Metrics& out) {
  const MetricSet& set = group.set;
  const auto processes = group.files.processes(group.name);
  if (set.has(Kind::cpu_load)) add_states(group, processes, out);
  if (set.has(Kind::process)) add_files(group, processes, out);
  if (set.has(Kind::scheduler)) add_scheduling(group, processes, out);
  if (set.has(Kind::referenced_memory)) add_referenced(group, processes, out);
}

void add_network(const Group& group, const std::string& process, Metrics& out) {
  const MetricSet& set = group.set;
  if (set.has(Kind::network)) add_interfaces(group, process, out);
  for (const std::string_view version : {"", "6"}) {
    if (set.has(Kind::tcp)) add_tcp(group, process, version, out);
    if (set.has(Kind::udp)) add_udp(group, process, version, out);
  }
  if (!set.has(Kind::advanced_tcp)) return;
  add_tcp_counters(group, process, "net/snmp", "Tcp:", out);
  add_tcp_counters(group, process, "net/netstat", "TcpExt:", out);
}

}  // namespace alloy::prometheus::exporter_cadvisor

// The two scrapers that go through the folders of processes in /proc.
#include <charconv>
#include <filesystem>

#include "base/text.h"
#include "components/otelcol/receiver/hostmetrics/host.h"

namespace alloy::otelcol::receiver_hostmetrics {
namespace {

// The content of /proc/PID/stat.
struct ProcessStat {
  std::string id;
  std::string name;
  char state = '?';
  std::vector<double> numbers;

  // `field` is the field's number in /proc/pid/stat, as listed in proc(5).
  double at(size_t field) const { return field - 3 < numbers.size() ? numbers[field - 3] : 0; }
};

// Processes that end meanwhile are left out.
std::vector<ProcessStat> read_processes(const kernel::Paths& paths) {
  std::vector<ProcessStat> processes;
  for (const std::string& id : kernel::entries(paths.proc)) {
    if (!kernel::to_count(id)) continue;
    const std::string text = kernel::read_attribute_or_empty(paths.in_proc(id + "/stat"));
    // The name may itself contain blanks and parentheses.
    const size_t open = text.find('(');
    const size_t close = text.rfind(')');
    if (close == std::string::npos || open > close) continue;
    const auto columns = kernel::words(std::string_view(text).substr(close + 1));
    if (columns.empty()) continue;
    ProcessStat process{id, text.substr(open + 1, close - open - 1), columns[0][0], {}};
    for (const std::string_view column : columns)
      process.numbers.push_back(kernel::to_double_or_zero(column));
    processes.push_back(std::move(process));
  }
  return processes;
}

std::string_view status_of(char state) {
  constexpr std::pair<char, std::string_view> names[] = {
      {'R', "running"}, {'D', "blocked"}, {'S', "sleeping"}, {'I', "idle"},
      {'T', "stopped"}, {'t', "stopped"}, {'Z', "zombies"}};
  for (const auto& [letter, name] : names)
    if (letter == state) return name;
  return "unknown";
}

std::map<double, std::string> read_user_names(const kernel::Paths& paths) {
  std::map<double, std::string> names;
  kernel::for_each_line(
      kernel::read_text(paths.in_root("etc/passwd")).value_or(""), [&](std::string_view line) {
        const auto columns = split(line, ':');
        const auto id = columns.size() > 2 ? kernel::to_count(columns[2]) : std::nullopt;
        if (id) names.emplace(static_cast<double>(*id), columns[0]);
      });
  return names;
}

// The kernel keeps 15 bytes of a name. The command may have the rest.
std::string whole_name_of(const ProcessStat& stat, const kernel::Paths& paths) {
  constexpr size_t kept_bytes = 15;
  if (stat.name.size() != kept_bytes) return stat.name;
  std::string command = kernel::read_text(paths.in_proc(stat.id + "/cmdline")).value_or("");
  command = command.substr(0, command.find('\0'));
  command = command.substr(command.rfind('/') + 1);
  return command.starts_with(stat.name) ? command : stat.name;
}

// One process with the files that say more about it. Those of other users may be unreadable.
class ProcessReader {
 public:
  ProcessReader(const Host& host, const ProcessStat& stat)
      : stat_(stat),
        folder_(host.paths.in_proc(stat.id + "/")),
        status_(NamedNumbers::read(folder_ + "status").value_or(NamedNumbers())) {}

  void describe(std::string_view name, const std::map<double, std::string>& users,
                SwitchedMetricsBuilder& builder) const {
    std::error_code unreadable;
    std::string line = kernel::read_text(folder_ + "cmdline").value_or("");
    builder.begin_resource(
        {{"process.pid", kernel::to_integer(stat_.id).value_or(0)},
         {"process.parent_pid", static_cast<int64_t>(std::clamp(stat_.at(4), 0.0, 1e9))},
         {"process.executable.name", name},
         {"process.executable.path",
          std::filesystem::read_symlink(folder_ + "exe", unreadable).string()},
         {"process.command", line.substr(0, line.find('\0'))}});
    std::ranges::replace(line, '\0', ' ');
    builder.add_to_resource("process.command_line", trim(line));
    if (const auto user = users.find(status_.at("Uid")); user != users.end() && status_.has("Uid"))
      builder.add_to_resource("process.owner", user->second);
    if (builder.wants_resource_attribute("process.cgroup"))
      builder.add_to_resource("process.cgroup",
                              kernel::read_attribute_or_empty(folder_ + "cgroup"));
  }

  void add_counts(double memory_bytes, SwitchedMetricsBuilder& builder) const {
    builder.add("process.memory.usage", status_.at("VmRSS"));
    builder.add("process.memory.virtual", stat_.at(23));
    // Unlike the other utilizations, the Collector has this one in percent.
    if (memory_bytes > 0)
      builder.add("process.memory.utilization", status_.at("VmRSS") / memory_bytes * 100);
    builder.add("process.threads", stat_.at(20));
    builder.add("process.paging.faults", stat_.at(10), {{"type", "minor"}});
    builder.add("process.paging.faults", stat_.at(12), {{"type", "major"}});
    if (builder.wants("process.signals_pending"))
      builder.add("process.signals_pending", pending_signals());
    builder.add("process.context_switches", status_.at("voluntary_ctxt_switches"),
                {{"type", "voluntary"}});
    builder.add("process.context_switches", status_.at("nonvoluntary_ctxt_switches"),
                {{"type", "involuntary"}});
    if (builder.wants("process.open_file_descriptors")) {
      const size_t open = kernel::entries(folder_ + "fd").size();
      if (open > 0) builder.add("process.open_file_descriptors", static_cast<double>(open));
    }
    if (const auto io = NamedNumbers::read(folder_ + "io")) {
      builder.add("process.disk.io", io->at("rchar"), {{"direction", "read"}});
      builder.add("process.disk.io", io->at("wchar"), {{"direction", "write"}});
      builder.add("process.disk.operations", io->at("syscr"), {{"direction", "read"}});
      builder.add("process.disk.operations", io->at("syscw"), {{"direction", "write"}});
    }
  }

 private:
  // The Collector reports the mask of the signals, and not their number.
  double pending_signals() const {
    constexpr std::string_view name = "\nShdPnd:\t";
    const std::string status = kernel::read_text(folder_ + "status").value_or("");
    uint64_t mask = 0;
    if (const size_t at = status.find(name); at != std::string::npos)
      std::from_chars(status.data() + at + name.size(), status.data() + status.size(), mask, 16);
    return static_cast<double>(mask);
  }

  const ProcessStat& stat_;
  const std::string folder_;
  const NamedNumbers status_;
};

double seconds_between(WallTime earlier, WallTime later) {
  return std::chrono::duration<double>(later - earlier).count();
}

}  // namespace

Result<> scrape_process_counts(const Host& host, SwitchedMetricsBuilder& builder) {
  std::map<std::string_view, double> counts;
  for (const ProcessStat& process : read_processes(host.paths)) ++counts[status_of(process.state)];
  // As in the Collector, "running" and "blocked" are the kernel's counts, which include threads.
  counts["running"] = host.stat.at("procs_running");
  counts["blocked"] = host.stat.at("procs_blocked");
  for (const auto& [status, count] : counts)
    builder.add("system.processes.count", count, {{"status", status}});
  builder.add("system.processes.created", host.stat.at("processes"));
  return {};
}

Result<> scrape_each_process(const Host& host, const ProcessArguments& arguments,
                             ProcessTimes& last, SwitchedMetricsBuilder& builder) {
  constexpr std::array<std::pair<std::string_view, size_t>, 3> time_fields = {
      {{"user", 14}, {"system", 15}, {"wait", 42}}};
  const auto users = read_user_names(host.paths);
  const auto memory = NamedNumbers::read(host.paths.in_proc("meminfo")).value_or(NamedNumbers());
  const WallTime now = host.origin.now;
  const double cpu_seconds = seconds_between(last.time, now) * host.cpu_count();
  ProcessTimes times{.time = now, .by_id_and_start = {}};
  for (const ProcessStat& stat : read_processes(host.paths)) {
    const Duration start = 10ms * static_cast<int64_t>(std::clamp(stat.at(22), 0.0, 1e11));
    const Duration age = std::max<Duration>(host.uptime - start, 0s);
    const std::string name = whole_name_of(stat, host.paths);
    if (age < arguments.scrape_process_delay || !arguments.choice.chooses(name)) continue;
    const ProcessReader process(host, stat);
    process.describe(name, users, builder);
    builder.set_start(host.origin.start + start);
    process.add_counts(memory.at("MemTotal"), builder);
    builder.add("process.uptime", std::chrono::duration<double>(age).count());
    const auto before = last.by_id_and_start.find({stat.id, start});
    auto& spent = times.by_id_and_start[{stat.id, start}];
    for (size_t i = 0; i < spent.size(); ++i) {
      const auto& [state, field] = time_fields[i];
      spent[i] = stat.at(field) / ticks_per_second;
      builder.add("process.cpu.time", spent[i], {{"state", state}});
      if (before == last.by_id_and_start.end() || cpu_seconds <= 0) continue;
      builder.add("process.cpu.utilization", (spent[i] - before->second[i]) / cpu_seconds,
                  {{"state", state}});
    }
  }
  last = std::move(times);
  return {};
}

}  // namespace alloy::otelcol::receiver_hostmetrics

// The machine itself: its cores, its memory, its kernel.
#include <filesystem>
#include <set>
#include <sys/utsname.h>

#include <fmt/format.h>

#include "base/text.h"
#include "components/prometheus/exporter/cadvisor/readers.h"

namespace alloy::prometheus::exporter_cadvisor {
namespace {

constexpr const char* cpu_folder = "/sys/devices/system/cpu";
constexpr const char* node_folder = "/sys/devices/system/node";

std::string attribute(const std::string& path) {
  return std::string(trim(read_text(path).value_or("")));
}

// The entries "<prefix>0", "<prefix>1" of a folder, by their numbers.
std::map<int, std::string> numbered(const std::string& folder, std::string_view prefix) {
  std::map<int, std::string> found;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folder, error)) {
    const std::string name = entry.path().filename();
    if (!name.starts_with(prefix) || name.size() == prefix.size() ||
        name.find_first_not_of("0123456789", prefix.size()) != name.npos)
      continue;
    found.emplace(std::stoi(name.substr(prefix.size())), entry.path());
  }
  return found;
}

class Machine {
 public:
  explicit Machine(Metrics& out) : out_(out) {
    if (uuid_.empty()) uuid_ = machine_;
    labels_ = {{"boot_id", boot_}, {"machine_id", machine_}, {"system_uuid", uuid_}};
  }

  void add_processors();
  void add_memory();
  void add_persistent_memory();
  void add_topology();
  void add_version();

 private:
  void gauge(std::string_view name, std::string_view help, std::initializer_list<LabelView> more,
             double value) {
    std::vector<LabelView> labels = labels_;
    labels.insert(labels.end(), more.begin(), more.end());
    out_.add(MetricKind::gauge, name, help, labels, value);
  }
  void add_node(const std::string& node, const std::string& folder);
  void add_caches(const std::string& node, const std::string& core, const std::string& cpu,
                  std::set<std::string>& seen);

  Metrics& out_;
  const std::string boot_ = attribute("/proc/sys/kernel/random/boot_id");
  const std::string machine_ = attribute(machine_root() + "/etc/machine-id");
  std::string uuid_ = attribute("/sys/class/dmi/id/product_uuid");
  std::vector<LabelView> labels_;
};

void Machine::add_processors() {
  const auto cpus = find_processors(cpu_folder);
  std::set<std::string> sockets;
  std::set<std::pair<std::string, std::string>> cores;
  for (const auto& [number, folder] : cpus) {
    const std::string socket = attribute(folder + "/topology/physical_package_id");
    sockets.insert(socket);
    cores.emplace(socket, attribute(folder + "/topology/core_id"));
  }
  gauge("machine_cpu_cores", "Number of logical CPU cores.", {}, static_cast<double>(cpus.size()));
  gauge("machine_cpu_physical_cores", "Number of physical CPU cores.", {},
        static_cast<double>(cores.size()));
  gauge("machine_cpu_sockets", "Number of CPU sockets.", {}, static_cast<double>(sockets.size()));
}

void Machine::add_memory() {
  each_line(
      read_text("/proc/meminfo").value_or(""), [&](const std::vector<std::string_view>& words) {
        if (words.size() < 2) return;
        const double bytes = to_number(words[1]).value_or(0) * 1024;
        if (words[0] == "MemTotal:")
          gauge("machine_memory_bytes", "Amount of memory installed on the machine.", {}, bytes);
        if (words[0] == "SwapTotal:")
          gauge("machine_swap_bytes", "Amount of swap memory available on the machine.", {}, bytes);
      });
}

void Machine::add_persistent_memory() {
  double bytes = 0;
  for (const auto& [number, folder] : numbered("/sys/bus/nd/devices", "region"))
    bytes += read_number(folder + "/size").value_or(0);
  constexpr std::string_view help =
      "NVM capacity value labeled by NVM mode (memory mode or app direct mode).";
  // The kernel doesn't report which part is used as ordinary memory, nor the power budget.
  gauge("machine_nvm_capacity", help, {{"mode", "app_direct_mode"}}, bytes);
  gauge("machine_nvm_capacity", help, {{"mode", "memory_mode"}}, 0);
  gauge("machine_nvm_avg_power_budget_watts", "NVM power budget.", {}, 0);
}

void Machine::add_caches(const std::string& node, const std::string& core, const std::string& cpu,
                         std::set<std::string>& seen) {
  for (const auto& [number, folder] : numbered(cpu + "/cache", "index")) {
    const std::string level = attribute(folder + "/level");
    const std::string type = attribute(folder + "/type");
    const std::string shared = attribute(folder + "/shared_cpu_list");
    if (!seen.insert(fmt::format("{} {} {}", level, type, shared)).second) continue;
    std::string size = attribute(folder + "/size");  // A size such as "32K".
    const double unit = size.ends_with('M') ? 1 << 20 : size.ends_with('K') ? 1 << 10 : 1;
    if (unit > 1) size.pop_back();
    // The L3 cache belongs to the NUMA node, not to a core.
    gauge("machine_cpu_cache_capacity_bytes",
          "Cache size in bytes assigned to NUMA node and CPU core.",
          {{"core_id", level == "3" ? "" : core},
           {"level", level},
           {"node_id", node},
           {"type", type}},
          to_number(size).value_or(0) * unit);
  }
}

void Machine::add_node(const std::string& node, const std::string& folder) {
  each_line(read_text(folder + "/meminfo").value_or(""),
            // Lines are like "Node 0 MemTotal: 123 kB".
            [&](const std::vector<std::string_view>& words) {
              if (words.size() > 3 && words[2] == "MemTotal:")
                gauge("machine_node_memory_capacity_bytes",
                      "Amount of memory assigned to NUMA node.", {{"node_id", node}},
                      to_number(words[3]).value_or(0) * 1024);
            });
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folder + "/hugepages", error)) {
    const std::string name = entry.path().filename();  // The name is like "hugepages-2048kB".
    const size_t dash = name.find('-');
    if (dash == name.npos || !name.ends_with("kB")) continue;
    const std::string size = name.substr(dash + 1, name.size() - dash - 3);
    gauge("machine_node_hugepages_count", "Numer of hugepages assigned to NUMA node.",
          {{"node_id", node}, {"page_size", size}},
          read_number(entry.path().native() + "/nr_hugepages").value_or(0));
  }
  const std::string distances = attribute(folder + "/distance");
  size_t target = 0;
  for (const std::string_view distance : words_of(distances))
    gauge("machine_node_distance", "Distance between NUMA node and target NUMA node.",
          {{"node_id", node}, {"target_node_id", std::to_string(target++)}},
          to_number(distance).value_or(0));
  std::map<std::string, std::vector<int>> threads;  // CPU numbers by core id.
  std::set<std::string> caches;
  for (const auto& [number, cpu] : find_processors(folder)) {
    const std::string core = attribute(cpu + "/topology/core_id");
    threads[core].push_back(number);
    add_caches(node, core, cpu, caches);
  }
  for (const auto& [core, numbers] : threads)
    for (const int number : numbers)
      gauge("machine_thread_siblings_count", "Number of CPU thread siblings.",
            {{"core_id", core}, {"node_id", node}, {"thread_id", std::to_string(number)}},
            static_cast<double>(numbers.size()));
}

void Machine::add_topology() {
  for (const auto& [number, folder] : numbered(node_folder, "node"))
    add_node(std::to_string(number), folder);
}

void Machine::add_version() {
  utsname system = {};
  uname(&system);
  std::string name = "Unknown";
  const std::string text = read_text("/etc/os-release").value_or("");
  constexpr std::string_view key = "PRETTY_NAME=";
  for (const std::string_view line : split(text, '\n'))
    if (line.starts_with(key)) name = trim(line.substr(key.size()), "\"' ");
  out_.gauge("cadvisor_version_info",
             "A metric with a constant '1' value labeled by kernel version, OS version, docker "
             "version, cadvisor version & cadvisor revision.",
             {{"kernelVersion", system.release},
              {"osVersion", name},
              {"dockerVersion", "Unknown"},
              {"cadvisorVersion", ""},
              {"cadvisorRevision", ""}},
             1);
}

}  // namespace

std::map<int, std::string> find_processors(const std::string& folder) {
  auto found = numbered(folder, "cpu");
  std::erase_if(found,
                [](const auto& entry) { return attribute(entry.second + "/online") == "0"; });
  return found;
}

void add_machine(const MetricSet& set, Metrics& out) {
  Machine machine(out);
  machine.add_version();
  machine.add_processors();
  machine.add_memory();
  machine.add_persistent_memory();
  if (set.has(Kind::cpu_topology)) machine.add_topology();
  out.gauge("machine_scrape_error",
            "1 if there was an error while getting machine metrics, 0 otherwise.", {}, 0);
}

}  // namespace alloy::prometheus::exporter_cadvisor

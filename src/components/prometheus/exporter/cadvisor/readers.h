// The functions that read a control group, its processes and the machine.
#pragma once

#include <map>
#include <string>
#include <sys/types.h>
#include <vector>

#include "components/prometheus/exporter/cadvisor/groups.h"
#include "components/prometheus/exporter/cadvisor/metric_set.h"
#include "components/shared/exporter/metrics.h"

namespace alloy::prometheus::exporter_cadvisor {

struct Group {
  const GroupFiles& files;
  const MetricSet& set;
  std::string name;               // For example, "/system.slice".
  std::vector<LabelView> labels;  // The labels of all series of this cgroup.

  bool is_root() const { return name == "/"; }
  std::vector<LabelView> with(std::initializer_list<LabelView> more) const {
    std::vector<LabelView> all = labels;
    all.insert(all.end(), more.begin(), more.end());
    return all;
  }
};

// Processor time, memory, pressure and limits.
void add_resources(const Group& group, Metrics& out);
void add_limits(const Group& group, Metrics& out);
// Reads and writes of disks.
void add_disk_traffic(const Group& group, Metrics& out);
// Adds metrics on the open files, threads, states and wait times of a cgroup's processes.
void add_processes(const Group& group, Metrics& out);
// Adds the network statistics as seen by the given process.
void add_network(const Group& group, const std::string& process, Metrics& out);

// Reads /proc/diskstats once and finds the operations of single disks in it.
class DiskTable {
 public:
  explicit DiskTable(std::string_view text);
  // Returns the statistics of a disk, or null. The device number finds disks with several names:
  // "/dev/mapper/vg-root" is "dm-0" in /proc/diskstats.
  const std::vector<double>* find(const std::string& device, dev_t number) const;

 private:
  // Keyed by both device name and number.
  std::map<std::string, std::vector<double>, std::less<>> disks_;
};

// The machine's file systems, which count as the root group's.
void add_file_systems(const Group& root, std::string_view mounts, Metrics& out);
// The folders of the processors that are switched on, by number. The others have no topology.
std::map<int, std::string> find_processors(const std::string& folder);
void add_machine(const MetricSet& set, Metrics& out);

}  // namespace alloy::prometheus::exporter_cadvisor

// The scrapers, which read the files of the kernel. All of them block.
#pragma once

#include <array>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/receiver/hostmetrics/arguments.h"
#include "components/otelcol/shared/receiving/switched_metrics_builder.h"
#include "components/shared/kernel/mounts.h"

namespace alloy::otelcol::receiver_hostmetrics {

// The kernel reports times in hundredths of a second on all architectures that we support.
inline constexpr double ticks_per_second = 100;

// The lines of a file that each have a name and numbers, such as /proc/stat or /proc/meminfo.
class NamedNumbers {
 public:
  static Result<NamedNumbers> read(const std::string& path);

  // Returns 0 for a number that is missing. Those in kB are returned in bytes.
  double at(std::string_view name, size_t index = 0) const;
  bool has(std::string_view name) const { return lines_.contains(name); }
  // Returns "cpu0", "cpu1" and so on for the prefix "cpu".
  std::vector<std::string> numbered(std::string_view prefix) const;

 private:
  std::map<std::string, std::vector<double>, std::less<>> lines_;
};

// All scrapers of one scrape share these values.
struct Host {
  const kernel::Paths& paths;
  const NamedNumbers& stat;  // The content of /proc/stat.
  // Sums start at the boot as it was first seen, since `btime` moves whenever the clock is set.
  SwitchedMetricsBuilder::Origin origin;
  Duration uptime;

  double cpu_count() const { return static_cast<double>(stat.numbered("cpu").size()); }
};

// Utilization is computed from the change since the last scrape, so callers keep these CPU times.
using CpuTimes = std::map<std::string, std::array<double, 8>>;
struct ProcessTimes {
  WallTime time;
  std::map<std::pair<std::string, Duration>, std::array<double, 3>> by_id_and_start;
};

Result<> scrape_cpu(const Host& host, CpuTimes& last, SwitchedMetricsBuilder& builder);
Result<> scrape_load(const Host& host, const LoadArguments& arguments,
                     SwitchedMetricsBuilder& builder);
Result<> scrape_memory(const Host& host, SwitchedMetricsBuilder& builder);
Result<> scrape_paging(const Host& host, SwitchedMetricsBuilder& builder);
Result<> scrape_disks(const Host& host, const DiskArguments& arguments,
                      SwitchedMetricsBuilder& builder);
Result<> scrape_filesystems(const Host& host, const FilesystemArguments& arguments,
                            kernel::UsageReader& reader, SwitchedMetricsBuilder& builder);
Result<> scrape_network(const Host& host, const NetworkArguments& arguments,
                        SwitchedMetricsBuilder& builder);
Result<> scrape_nfs(const Host& host, SwitchedMetricsBuilder& builder);

Result<> scrape_process_counts(const Host& host, SwitchedMetricsBuilder& builder);
// Adds a resource for each process.
Result<> scrape_each_process(const Host& host, const ProcessArguments& arguments,
                             ProcessTimes& last, SwitchedMetricsBuilder& builder);

}  // namespace alloy::otelcol::receiver_hostmetrics

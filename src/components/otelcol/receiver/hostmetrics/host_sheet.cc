#include "components/otelcol/receiver/hostmetrics/host_sheet.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"

namespace alloy::otelcol::receiver_hostmetrics {
namespace {

struct HostMetric {
  enum class Values : uint8_t { whole, real };
  enum class Default : uint8_t { off, on };
  std::string_view scraper;
  MetricKind kind;
  Values values;
  Default by_default;
};

using enum MetricKind::Type;
using enum HostMetric::Values;
using enum HostMetric::Default;

// Names, units, types and defaults are those of the Collector 0.158.
constexpr HostMetric host_metrics[] = {
    {"cpu", {"system.cpu.frequency", "Frequency of the CPU.", "Hz", gauge}, real, off},
    {"cpu", {"system.cpu.logical.count", "Number of logical CPUs.", "{cpu}", sum}, whole, on},
    {"cpu", {"system.cpu.physical.count", "Number of cores.", "{cpu}", sum}, whole, off},
    {"cpu", {"system.cpu.time", "Time that CPUs spent in a state.", "s", counter}, real, on},
    {"cpu",
     {"system.cpu.utilization", "Share of a state in the time since the last scrape.", "1", gauge},
     real,
     off},
    {"disk", {"system.disk.io", "Bytes read or written.", "By", counter}, whole, on},
    {"disk", {"system.disk.io_time", "Time in which the disk was busy.", "s", counter}, real, on},
    {"disk",
     {"system.disk.merged", "Operations that were merged with others.", "{operations}", counter},
     whole,
     on},
    {"disk", {"system.disk.operation_time", "Time that operations took.", "s", counter}, real, on},
    {"disk",
     {"system.disk.operations", "Completed operations.", "{operations}", counter},
     whole,
     on},
    {"disk",
     {"system.disk.pending_operations", "Operations in progress.", "{operations}", sum},
     whole,
     on},
    {"disk",
     {"system.disk.weighted_io_time", "Busy time, multiplied by the length of the queue.", "s",
      counter},
     real,
     on},
    {"filesystem",
     {"system.filesystem.inodes.usage", "Inodes by state.", "{inodes}", sum},
     whole,
     on},
    {"filesystem", {"system.filesystem.usage", "Bytes by state.", "By", sum}, whole, on},
    {"filesystem",
     {"system.filesystem.utilization", "Used share of the available bytes.", "1", gauge},
     real,
     off},
    {"load", {"system.cpu.load_average.15m", "Load over 15 minutes.", "{thread}", gauge}, real, on},
    {"load", {"system.cpu.load_average.1m", "Load over a minute.", "{thread}", gauge}, real, on},
    {"load", {"system.cpu.load_average.5m", "Load over 5 minutes.", "{thread}", gauge}, real, on},
    {"memory",
     {"system.linux.memory.available", "Memory that is available without swapping.", "By", sum},
     whole,
     off},
    {"memory",
     {"system.linux.memory.dirty", "Memory that waits to be written.", "By", sum},
     whole,
     off},
    {"memory", {"system.memory.limit", "Size of the memory.", "By", sum}, whole, off},
    {"memory",
     {"system.memory.linux.hugepages.limit", "Number of huge pages.", "{page}", sum},
     whole,
     off},
    {"memory",
     {"system.memory.linux.hugepages.page_size", "Size of a huge page.", "By", sum},
     whole,
     off},
    {"memory",
     {"system.memory.linux.hugepages.reserved", "Reserved huge pages.", "{page}", sum},
     whole,
     off},
    {"memory",
     {"system.memory.linux.hugepages.surplus", "Huge pages beyond the pool.", "{page}", sum},
     whole,
     off},
    {"memory",
     {"system.memory.linux.hugepages.usage", "Huge pages by state.", "{page}", sum},
     whole,
     off},
    {"memory",
     {"system.memory.linux.hugepages.utilization", "Share of huge pages by state.", "1", gauge},
     real,
     off},
    {"memory", {"system.memory.linux.shared", "Shared memory, with tmpfs.", "By", sum}, whole, off},
    {"memory", {"system.memory.page_size", "Size of a page.", "By", gauge}, whole, off},
    {"memory", {"system.memory.usage", "Memory by state.", "By", sum}, whole, on},
    {"memory", {"system.memory.utilization", "Share of memory by state.", "1", gauge}, real, off},
    {"network",
     {"system.network.connections", "Connections by state.", "{connections}", sum},
     whole,
     on},
    {"network",
     {"system.network.conntrack.count", "Tracked connections.", "{entries}", sum},
     whole,
     off},
    {"network",
     {"system.network.conntrack.max", "Limit of tracked connections.", "{entries}", sum},
     whole,
     off},
    {"network", {"system.network.dropped", "Dropped packets.", "{packets}", counter}, whole, on},
    {"network",
     {"system.network.errors", "Errors of the interface.", "{errors}", counter},
     whole,
     on},
    {"network", {"system.network.io", "Bytes sent or received.", "By", counter}, whole, on},
    {"network",
     {"system.network.packets", "Packets sent or received.", "{packets}", counter},
     whole,
     on},
    {"paging", {"system.paging.faults", "Page faults.", "{faults}", counter}, whole, on},
    {"paging",
     {"system.paging.operations", "Paging operations.", "{operations}", counter},
     whole,
     on},
    {"paging", {"system.paging.usage", "Swap space by state.", "By", sum}, whole, on},
    {"paging",
     {"system.paging.utilization", "Share of swap space by state.", "1", gauge},
     real,
     off},
    {"processes",
     {"system.processes.count", "Processes by status.", "{processes}", sum},
     whole,
     on},
    {"processes",
     {"system.processes.created", "Processes that were created.", "{processes}", counter},
     whole,
     on},
    {"process", {"process.context_switches", "Context switches.", "{count}", counter}, whole, off},
    {"process", {"process.cpu.time", "CPU time by state.", "s", counter}, real, on},
    {"process",
     {"process.cpu.utilization", "Share of all CPUs since the last scrape.", "1", gauge},
     real,
     off},
    {"process",
     {"process.disk.io", "Bytes read from or written to disks.", "By", counter},
     whole,
     on},
    {"process",
     {"process.disk.operations", "Calls that read or write.", "{operations}", counter},
     whole,
     off},
    {"process", {"process.memory.usage", "Resident memory.", "By", sum}, whole, on},
    {"process",
     {"process.memory.utilization", "Resident share of all memory.", "1", gauge},
     real,
     off},
    {"process", {"process.memory.virtual", "Virtual memory.", "By", sum}, whole, on},
    {"process",
     {"process.open_file_descriptors", "Open file descriptors.", "{count}", sum},
     whole,
     off},
    {"process", {"process.paging.faults", "Page faults.", "{faults}", counter}, whole, off},
    {"process",
     {"process.signals_pending", "Signals that are queued for the owner.", "{signals}", sum},
     whole,
     off},
    {"process", {"process.threads", "Number of threads.", "{threads}", sum}, whole, off},
    {"process", {"process.uptime", "Age of the process.", "s", gauge}, real, off},
    {"system", {"system.uptime", "Time since the boot.", "s", gauge}, real, on},
};

const HostMetric* find_metric(std::string_view name) {
  const auto* found =
      std::ranges::find(host_metrics, name, [](const HostMetric& each) { return each.kind.name; });
  return found == std::end(host_metrics) ? nullptr : found;
}

}  // namespace

Result<> check_switches(std::string_view scraper, const Switches& switches) {
  for (const auto& [name, given] : switches) {
    const HostMetric* metric = find_metric(name);
    if (metric == nullptr || metric->scraper != scraper)
      return fail(fmt::format("the scraper {} has no metric {}", scraper, quote(name)),
                  ErrorKind::invalid);
    const bool has_choice = name == "system.cpu.time" || name == "system.cpu.utilization";
    const bool is_by_state = contains(given.attributes, "state") &&
                             given.attributes.size() == (contains(given.attributes, "cpu") ? 2 : 1);
    if (given.attributes.empty() || (has_choice && is_by_state)) continue;
    return fail(fmt::format("{}: attributes can only be [state] or [cpu, state], for the time and "
                            "utilization of CPUs",
                            name),
                ErrorKind::invalid);
  }
  return {};
}

HostSheet::HostSheet(const Origin& origin, const Switches& switches)
    : scope_(fmt::format("github.com/open-telemetry/opentelemetry-collector-contrib/receiver/"
                         "hostmetricsreceiver/internal/scraper/{}scraper",
                         origin.scraper)),
      switches_(switches),
      sheet_({.scope = scope_, .version = origin.version, .start = origin.start}, origin.now) {}

bool HostSheet::wants(std::string_view name) const {
  const HostMetric* metric = find_metric(name);
  ASSERT(metric != nullptr);
  const auto given = switches_.find(std::string(name));
  return given == switches_.end() ? metric->by_default == on : given->second.enabled;
}

bool HostSheet::keeps(std::string_view name, std::string_view attribute) const {
  const auto given = switches_.find(std::string(name));
  return given != switches_.end() && contains(given->second.attributes, attribute);
}

void HostSheet::add(std::string_view name, double value, Attributes attributes) {
  if (!wants(name)) return;
  const HostMetric& metric = *find_metric(name);
  if (metric.values == real) return sheet_.add(metric.kind, value, attributes);
  // A counter of the kernel that has wrapped around can exceed what OTLP's integers hold.
  constexpr double whole_max = 9e18;
  if (value >= -whole_max && value <= whole_max)
    sheet_.add(metric.kind, static_cast<int64_t>(value), attributes);
}

}  // namespace alloy::otelcol::receiver_hostmetrics

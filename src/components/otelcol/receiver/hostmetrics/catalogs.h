// The metrics of each scraper, with the names, units, types and defaults of the Collector 0.158.
#pragma once

#include "components/otelcol/shared/receiving/switches.h"

namespace alloy::otelcol::receiver_hostmetrics {

using enum MetricKind::Type;
using enum MetricKind::Values;
using enum ByDefault;

inline constexpr std::string_view schema_url = "https://opentelemetry.io/schemas/1.9.0";

inline constexpr MetricKind cpu_metrics[] = {
    {"system.cpu.frequency", "Frequency of the CPU.", "Hz", gauge, real, off, "cpu"},
    {"system.cpu.logical.count", "Number of logical CPUs.", "{cpu}", sum, whole, on},
    {"system.cpu.physical.count", "Number of cores.", "{cpu}", sum, whole, off},
    {"system.cpu.time", "Time that CPUs spent in a state.", "s", counter, real, on, "cpu? state"},
    {"system.cpu.utilization", "Share of a state in the time since the last scrape.", "1", gauge,
     real, off, "cpu? state"},
};
inline constexpr MetricCatalog cpu_catalog = {
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/hostmetricsreceiver/"
    "internal/scraper/cpuscraper",
    cpu_metrics,
    {},
    schema_url};

inline constexpr MetricKind disk_metrics[] = {
    {"system.disk.io", "Bytes read or written.", "By", counter, whole, on, "device direction"},
    {"system.disk.io_time", "Time in which the disk was busy.", "s", counter, real, on, "device"},
    {"system.disk.merged", "Operations that were merged with others.", "{operations}", counter,
     whole, on, "device direction"},
    {"system.disk.operation_time", "Time that operations took.", "s", counter, real, on,
     "device direction"},
    {"system.disk.operations", "Completed operations.", "{operations}", counter, whole, on,
     "device direction"},
    {"system.disk.pending_operations", "Operations in progress.", "{operations}", sum, whole, on,
     "device"},
    {"system.disk.weighted_io_time", "Busy time, multiplied by the length of the queue.", "s",
     counter, real, on, "device"},
};
inline constexpr MetricCatalog disk_catalog = {
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/hostmetricsreceiver/"
    "internal/scraper/diskscraper",
    disk_metrics,
    {},
    schema_url};

inline constexpr MetricKind filesystem_metrics[] = {
    {"system.filesystem.inodes.usage", "Inodes by state.", "{inodes}", sum, whole, on,
     "device mode mountpoint type state"},
    {"system.filesystem.usage", "Bytes by state.", "By", sum, whole, on,
     "device mode mountpoint type state"},
    {"system.filesystem.utilization", "Used share of the available bytes.", "1", gauge, real, off,
     "device mode mountpoint type"},
};
inline constexpr MetricCatalog filesystem_catalog = {
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/hostmetricsreceiver/"
    "internal/scraper/filesystemscraper",
    filesystem_metrics,
    {},
    schema_url};

inline constexpr MetricKind load_metrics[] = {
    {"system.cpu.load_average.15m", "Load over 15 minutes.", "{thread}", gauge, real, on},
    {"system.cpu.load_average.1m", "Load over a minute.", "{thread}", gauge, real, on},
    {"system.cpu.load_average.5m", "Load over 5 minutes.", "{thread}", gauge, real, on},
};
inline constexpr MetricCatalog load_catalog = {
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/hostmetricsreceiver/"
    "internal/scraper/loadscraper",
    load_metrics,
    {},
    schema_url};

inline constexpr MetricKind memory_metrics[] = {
    {"system.linux.memory.available", "Memory that is available without swapping.", "By", sum,
     whole, off},
    {"system.linux.memory.dirty", "Memory that waits to be written.", "By", sum, whole, off},
    {"system.memory.limit", "Size of the memory.", "By", sum, whole, off},
    {"system.memory.linux.hugepages.limit", "Number of huge pages.", "{page}", sum, whole, off},
    {"system.memory.linux.hugepages.page_size", "Size of a huge page.", "By", sum, whole, off},
    {"system.memory.linux.hugepages.reserved", "Reserved huge pages.", "{page}", sum, whole, off},
    {"system.memory.linux.hugepages.surplus", "Huge pages beyond the pool.", "{page}", sum, whole,
     off},
    {"system.memory.linux.hugepages.usage", "Huge pages by state.", "{page}", sum, whole, off,
     "system.memory.linux.hugepages.state"},
    {"system.memory.linux.hugepages.utilization", "Share of huge pages by state.", "1", gauge, real,
     off, "system.memory.linux.hugepages.state"},
    {"system.memory.linux.shared", "Shared memory, with tmpfs.", "By", sum, whole, off},
    {"system.memory.page_size", "Size of a page.", "By", gauge, whole, off},
    {"system.memory.usage", "Memory by state.", "By", sum, whole, on, "state"},
    {"system.memory.utilization", "Share of memory by state.", "1", gauge, real, off, "state"},
};
inline constexpr MetricCatalog memory_catalog = {
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/hostmetricsreceiver/"
    "internal/scraper/memoryscraper",
    memory_metrics,
    {},
    schema_url};

inline constexpr MetricKind network_metrics[] = {
    {"system.network.connections", "Connections by state.", "{connections}", sum, whole, on,
     "protocol state"},
    {"system.network.conntrack.count", "Tracked connections.", "{entries}", sum, whole, off},
    {"system.network.conntrack.max", "Limit of tracked connections.", "{entries}", sum, whole, off},
    {"system.network.dropped", "Dropped packets.", "{packets}", counter, whole, on,
     "device direction"},
    {"system.network.errors", "Errors of the interface.", "{errors}", counter, whole, on,
     "device direction"},
    {"system.network.io", "Bytes sent or received.", "By", counter, whole, on, "device direction"},
    {"system.network.packets", "Packets sent or received.", "{packets}", counter, whole, on,
     "device direction"},
};
inline constexpr MetricCatalog network_catalog = {
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/hostmetricsreceiver/"
    "internal/scraper/networkscraper",
    network_metrics,
    {},
    schema_url};

inline constexpr MetricKind nfs_metrics[] = {
    {"nfs.client.net.count", "Packets of the client.", "{record}", counter, whole, on,
     "network.transport"},
    {"nfs.client.net.tcp.connection.accepted", "TCP connections of the client.", "{connection}",
     counter, whole, on},
    {"nfs.client.operation.count", "Operations of the client.", "{operation}", counter, whole, on,
     "onc_rpc.version nfs.operation.name"},
    {"nfs.client.procedure.count", "Procedures that the client called.", "{procedure}", counter,
     whole, on, "onc_rpc.version onc_rpc.procedure.name"},
    {"nfs.client.rpc.authrefresh.count", "Renewals of credentials.", "{authrefresh}", counter,
     whole, on},
    {"nfs.client.rpc.count", "Calls of the client.", "{request}", counter, whole, on},
    {"nfs.client.rpc.retransmit.count", "Calls that were sent again.", "{retransmit}", counter,
     whole, on},
    {"nfs.server.fh.stale.count", "Stale file handles.", "{fh}", counter, whole, on},
    {"nfs.server.io", "Bytes read or written.", "By", counter, whole, on, "network.io.direction"},
    {"nfs.server.net.count", "Packets of the server.", "{request}", counter, whole, on,
     "network.transport"},
    {"nfs.server.net.tcp.connection.accepted", "TCP connections of the server.", "{connection}",
     counter, whole, on},
    {"nfs.server.operation.count", "Operations of the server.", "{operation}", counter, whole, on,
     "onc_rpc.version nfs.operation.name"},
    {"nfs.server.procedure.count", "Procedures that the server ran.", "{procedure}", counter, whole,
     on, "onc_rpc.version onc_rpc.procedure.name"},
    {"nfs.server.repcache.requests", "Lookups in the cache of replies.", "{request}", counter,
     whole, on, "nfs.server.repcache.status"},
    {"nfs.server.rpc.count", "Calls that the server refused.", "{request}", counter, whole, on,
     "error.type"},
    {"nfs.server.thread.count", "Threads of the server.", "{thread}", sum, whole, on},
};
inline constexpr MetricCatalog nfs_catalog = {
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/hostmetricsreceiver/"
    "internal/scraper/nfsscraper",
    nfs_metrics,
    {},
    schema_url};

inline constexpr MetricKind paging_metrics[] = {
    {"system.paging.faults", "Page faults.", "{faults}", counter, whole, on, "type"},
    {"system.paging.operations", "Paging operations.", "{operations}", counter, whole, on,
     "direction type"},
    {"system.paging.usage", "Swap space by state.", "By", sum, whole, on, "device state"},
    {"system.paging.utilization", "Share of swap space by state.", "1", gauge, real, off,
     "device state"},
};
inline constexpr MetricCatalog paging_catalog = {
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/hostmetricsreceiver/"
    "internal/scraper/pagingscraper",
    paging_metrics,
    {},
    schema_url};

inline constexpr MetricKind processes_metrics[] = {
    {"system.processes.count", "Processes by status.", "{processes}", sum, whole, on, "status"},
    {"system.processes.created", "Processes that were created.", "{processes}", counter, whole, on},
};
inline constexpr MetricCatalog processes_catalog = {
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/hostmetricsreceiver/"
    "internal/scraper/processesscraper",
    processes_metrics,
    {},
    schema_url};

inline constexpr MetricKind process_metrics[] = {
    {"process.context_switches", "Context switches.", "{count}", counter, whole, off, "type"},
    {"process.cpu.time", "CPU time by state.", "s", counter, real, on, "state"},
    {"process.cpu.utilization", "Share of all CPUs since the last scrape.", "1", gauge, real, off,
     "state"},
    {"process.disk.io", "Bytes read from or written to disks.", "By", counter, whole, on,
     "direction"},
    {"process.disk.operations", "Calls that read or write.", "{operations}", counter, whole, off,
     "direction"},
    {"process.handles", "Only Windows has handles.", "{count}", sum, whole, off},
    {"process.memory.usage", "Resident memory.", "By", sum, whole, on},
    {"process.memory.utilization", "Resident percent of all memory.", "1", gauge, real, off},
    {"process.memory.virtual", "Virtual memory.", "By", sum, whole, on},
    {"process.open_file_descriptors", "Open file descriptors.", "{count}", sum, whole, off},
    {"process.paging.faults", "Page faults.", "{faults}", counter, whole, off, "type"},
    {"process.signals_pending", "Signals that are queued for the owner.", "{signals}", sum, whole,
     off},
    {"process.threads", "Number of threads.", "{threads}", sum, whole, off},
    {"process.uptime", "Age of the process.", "s", gauge, real, off},
};
inline constexpr ResourceAttributeKind process_attributes[] = {
    {"process.cgroup", off},         {"process.command", on},
    {"process.command_line", on},    {"process.executable.name", on},
    {"process.executable.path", on}, {"process.owner", on},
    {"process.parent_pid", on},      {"process.pid", on}};
inline constexpr MetricCatalog process_catalog = {
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/hostmetricsreceiver/"
    "internal/scraper/processscraper",
    process_metrics, process_attributes, schema_url};

inline constexpr MetricKind system_metrics[] = {
    {"system.uptime", "Time since the boot.", "s", gauge, real, on},
};
inline constexpr MetricCatalog system_catalog = {
    "github.com/open-telemetry/opentelemetry-collector-contrib/receiver/hostmetricsreceiver/"
    "internal/scraper/systemscraper",
    system_metrics,
    {},
    schema_url};

}  // namespace alloy::otelcol::receiver_hostmetrics

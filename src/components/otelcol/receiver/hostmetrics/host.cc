#include "components/otelcol/receiver/hostmetrics/host.h"

#include <algorithm>
#include <numeric>
#include <set>
#include <unistd.h>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy::otelcol::receiver_hostmetrics {
namespace {

using kernel::for_each_line;
using kernel::read_text;
using kernel::to_double_or_zero;
using kernel::words;

// The CPU states in the order of /proc/stat.
constexpr std::array<std::string_view, 8> cpu_states = {"user", "nice",      "system",  "idle",
                                                        "wait", "interrupt", "softirq", "steal"};

void add_by_state(std::string_view name, const CpuTimes& values, SwitchedMetricsBuilder& builder) {
  for (const auto& [cpu, states] : values)
    for (size_t i = 0; i < cpu_states.size(); ++i)
      builder.add(name, states[i], {{"cpu", cpu}, {"state", cpu_states[i]}});
}

Result<> scrape_cpu_info(const Host& host, SwitchedMetricsBuilder& builder) {
  TRY(const std::string text, read_text(host.paths.in_proc("cpuinfo")));
  std::string cpu;
  std::string_view package;
  std::set<std::pair<std::string_view, std::string_view>> cores;
  for_each_line(text, [&](std::string_view line) {
    const size_t colon = line.find(':');
    if (colon == std::string_view::npos) return;
    const std::string_view key = trim(line.substr(0, colon));
    const std::string_view value = trim(line.substr(colon + 1));
    if (key == "processor") cpu = fmt::format("cpu{}", value);
    if (key == "physical id") package = value;
    if (key == "core id") cores.emplace(package, value);
    if (key == "cpu MHz")
      builder.add("system.cpu.frequency", to_double_or_zero(value) * 1e6, {{"cpu", cpu}});
  });
  // On ARM, /proc/cpuinfo lists no cores, and each core has one thread.
  builder.add("system.cpu.physical.count",
              cores.empty() ? host.cpu_count() : static_cast<double>(cores.size()));
  return {};
}

void add_huge_pages(const NamedNumbers& memory, SwitchedMetricsBuilder& builder) {
  const double total = memory.at("HugePages_Total");
  const double unused = memory.at("HugePages_Free");
  builder.add("system.memory.linux.hugepages.limit", total);
  builder.add("system.memory.linux.hugepages.page_size", memory.at("Hugepagesize"));
  builder.add("system.memory.linux.hugepages.reserved", memory.at("HugePages_Rsvd"));
  builder.add("system.memory.linux.hugepages.surplus", memory.at("HugePages_Surp"));
  constexpr std::string_view key = "system.memory.linux.hugepages.state";
  for (const auto& [state, pages] :
       {std::pair{"free", unused}, std::pair{"used", total - unused}}) {
    builder.add("system.memory.linux.hugepages.usage", pages, {{key, state}});
    if (total > 0)
      builder.add("system.memory.linux.hugepages.utilization", pages / total, {{key, state}});
  }
}

// The names are in the order of the kernel's counters. A dash stands for an unused counter.
constexpr std::string_view nfs3_procedures =
    "NULL GETATTR SETATTR LOOKUP ACCESS READLINK READ WRITE CREATE MKDIR SYMLINK MKNOD REMOVE "
    "RMDIR RENAME LINK READDIR READDIRPLUS FSSTAT FSINFO PATHCONF COMMIT";
constexpr std::string_view nfs4_client_operations =
    "NULL READ WRITE COMMIT OPEN OPEN_CONFIRM OPEN_NOATTR OPEN_DOWNGRADE CLOSE SETATTR FSINFO "
    "RENEW SETCLIENTID SETCLIENTID_CONFIRM LOCK LOCKT LOCKU ACCESS GETATTR LOOKUP LOOKUP_ROOT "
    "REMOVE RENAME LINK SYMLINK CREATE PATHCONF STATFS READLINK READDIR SERVER_CAPS DELEGRETURN "
    "GETACL SETACL FS_LOCATIONS RELEASE_LOCKOWNER SECINFO FSID_PRESENT EXCHANGE_ID CREATE_SESSION"
    " DESTROY_SESSION SEQUENCE GET_LEASE_TIME RECLAIM_COMPLETE GETDEVICEINFO LAYOUTGET "
    "LAYOUTCOMMIT LAYOUTRETURN SECINFO_NO_NAME TEST_STATEID FREE_STATEID GETDEVICELIST "
    "BIND_CONN_TO_SESSION DESTROY_CLIENTID SEEK ALLOCATE DEALLOCATE LAYOUTSTATS CLONE COPY "
    "OFFLOAD_CANCEL COPY_NOTIFY LOOKUPP LAYOUTERROR GETXATTR SETXATTR LISTXATTRS REMOVEXATTR "
    "READ_PLUS";
constexpr std::string_view nfs4_server_operations =
    "- - - ACCESS CLOSE COMMIT CREATE DELEGPURGE DELEGRETURN GETATTR GETFH LINK LOCK LOCKT LOCKU "
    "LOOKUP LOOKUPP NVERIFY OPEN OPENATTR OPEN_CONFIRM OPEN_DOWNGRADE PUTFH PUTPUBFH PUTROOTFH "
    "READ READDIR READLINK REMOVE RENAME RENEW RESTOREFH SAVEFH SECINFO SETATTR SETCLIENTID "
    "SETCLIENTID_CONFIRM VERIFY WRITE RELEASE_LOCKOWNER BACKCHANNEL_CTL BIND_CONN_TO_SESSION "
    "EXCHANGE_ID CREATE_SESSION DESTROY_SESSION FREE_STATEID GET_DIR_DELEGATION GETDEVICEINFO "
    "GETDEVICELIST LAYOUTCOMMIT LAYOUTGET LAYOUTRETURN SECINFO_NO_NAME SEQUENCE SET_SSV "
    "TEST_STATEID WANT_DELEGATION DESTROY_CLIENTID RECLAIM_COMPLETE ALLOCATE COPY COPY_NOTIFY "
    "DEALLOCATE IO_ADVISE LAYOUTERROR LAYOUTSTATS OFFLOAD_CANCEL OFFLOAD_STATUS READ_PLUS SEEK "
    "WRITE_SAME CLONE GETXATTR SETXATTR LISTXATTRS REMOVEXATTR";

// A line of calls begins with the number of its counters.
struct NfsCalls {
  std::string_view side;
  std::string_view line;
  std::string_view metric;
  std::string_view key;
  int64_t version;
  std::string_view names;
};
constexpr NfsCalls nfs_calls[] = {
    {"client", "proc3", "nfs.client.procedure.count", "onc_rpc.procedure.name", 3, nfs3_procedures},
    {"client", "proc4", "nfs.client.operation.count", "nfs.operation.name", 4,
     nfs4_client_operations},
    {"server", "proc3", "nfs.server.procedure.count", "onc_rpc.procedure.name", 3, nfs3_procedures},
    {"server", "proc4", "nfs.server.procedure.count", "onc_rpc.procedure.name", 4, "NULL COMPOUND"},
    {"server", "proc4ops", "nfs.server.operation.count", "nfs.operation.name", 4,
     nfs4_server_operations}};

struct NfsNumber {
  std::string_view metric;
  std::string_view line;
  size_t column;
  std::string_view key = {};
  std::string_view value = {};
};
constexpr NfsNumber nfs_numbers[] = {
    {"nfs.client.net.count", "net", 1, "network.transport", "udp"},
    {"nfs.client.net.count", "net", 2, "network.transport", "tcp"},
    {"nfs.client.net.tcp.connection.accepted", "net", 3},
    {"nfs.client.rpc.count", "rpc", 0},
    {"nfs.client.rpc.retransmit.count", "rpc", 1},
    {"nfs.client.rpc.authrefresh.count", "rpc", 2},
    {"nfs.server.repcache.requests", "rc", 0, "nfs.server.repcache.status", "hit"},
    {"nfs.server.repcache.requests", "rc", 1, "nfs.server.repcache.status", "miss"},
    {"nfs.server.repcache.requests", "rc", 2, "nfs.server.repcache.status", "nocache"},
    {"nfs.server.fh.stale.count", "fh", 0},
    {"nfs.server.io", "io", 0, "network.io.direction", "receive"},
    {"nfs.server.io", "io", 1, "network.io.direction", "transmit"},
    {"nfs.server.thread.count", "th", 0},
    {"nfs.server.net.count", "net", 1, "network.transport", "udp"},
    {"nfs.server.net.count", "net", 2, "network.transport", "tcp"},
    {"nfs.server.net.tcp.connection.accepted", "net", 3},
    {"nfs.server.rpc.count", "rpc", 2, "error.type", "format"},
    {"nfs.server.rpc.count", "rpc", 3, "error.type", "auth"},
    {"nfs.server.rpc.count", "rpc", 4, "error.type", "client"}};

void add_nfs(std::string_view side, const NamedNumbers& file, SwitchedMetricsBuilder& builder) {
  for (const auto& [metric, line, column, key, value] : nfs_numbers) {
    if (!metric.starts_with(fmt::format("nfs.{}", side)) || !file.has(line)) continue;
    if (key.empty()) {
      builder.add(metric, file.at(line, column));
    } else {
      builder.add(metric, file.at(line, column), {{key, value}});
    }
  }
  for (const NfsCalls& calls : nfs_calls) {
    if (calls.side != side) continue;
    const auto names = words(calls.names);
    for (size_t i = 0; i < names.size() && static_cast<double>(i) < file.at(calls.line); ++i)
      if (names[i] != "-")
        builder.add(calls.metric, file.at(calls.line, i + 1),
                    {{"onc_rpc.version", calls.version}, {calls.key, names[i]}});
  }
}

// Returns the types of file systems that are on a device.
Result<std::set<std::string>> read_device_types(const Host& host) {
  TRY(const std::string text, read_text(host.paths.in_proc("filesystems")));
  std::set<std::string> types = {"zfs"};  // The kernel lists ZFS as having no device.
  for_each_line(text, [&](std::string_view line) {
    if (!line.starts_with("nodev")) types.emplace(trim(line));
  });
  return types;
}

void add_filesystem(const kernel::Mount& mount, const kernel::Usage& usage,
                    SwitchedMetricsBuilder& builder) {
  const MetricsBuilder::Pair device("device", mount.device);
  const MetricsBuilder::Pair mode("mode", mount.is_read_only ? "ro" : "rw");
  const MetricsBuilder::Pair place("mountpoint", mount.mount_point);
  const MetricsBuilder::Pair type("type", mount.type);
  const auto add = [&](std::string_view name, std::string_view state, double value) {
    builder.add(name, value, {device, mode, place, type, {"state", state}});
  };
  const double used = usage.size_bytes - usage.free_bytes;
  add("system.filesystem.usage", "used", used);
  add("system.filesystem.usage", "free", usage.available_bytes);
  add("system.filesystem.usage", "reserved", usage.free_bytes - usage.available_bytes);
  add("system.filesystem.inodes.usage", "used", usage.files - usage.files_free);
  add("system.filesystem.inodes.usage", "free", usage.files_free);
  const double usable = used + usage.available_bytes;
  builder.add("system.filesystem.utilization", usable > 0 ? used / usable : 0,
              {device, mode, place, type});
}

void add_connections(const Host& host, SwitchedMetricsBuilder& builder) {
  // The index is the kernel's number of the state. It has no state DELETE, which is always 0.
  constexpr std::array<std::string_view, 12> states = {
      "DELETE",    "ESTABLISHED", "SYN_SENT",   "SYN_RECV", "FIN_WAIT_1", "FIN_WAIT_2",
      "TIME_WAIT", "CLOSE",       "CLOSE_WAIT", "LAST_ACK", "LISTEN",     "CLOSING"};
  std::array<double, states.size()> counts{};
  for (const std::string_view file : {"net/tcp", "net/tcp6"}) {
    for_each_line(read_text(host.paths.in_proc(file)).value_or(""), [&](std::string_view line) {
      const auto columns = words(line);
      const auto state = columns.size() > 3 ? kernel::to_hexadecimal(columns[3]) : std::nullopt;
      if (state && *state < counts.size()) ++counts[*state];
    });
  }
  for (size_t i = 0; i < states.size(); ++i)
    builder.add("system.network.connections", counts[i],
                {{"protocol", "tcp"}, {"state", states[i]}});
}

}  // namespace

Result<NamedNumbers> NamedNumbers::read(const std::string& path) {
  TRY(const std::string text, read_text(path));
  NamedNumbers table;
  for_each_line(text, [&](std::string_view line) {
    const auto columns = words(line);
    if (columns.empty()) return;
    std::vector<double>& numbers = table.lines_[std::string(trim(columns[0], ":"))];
    for (const std::string_view column : std::span(columns).subspan(1))
      numbers.push_back(to_double_or_zero(column.substr(0, column.find('/'))) *
                        (columns.back() == "kB" ? 1024 : 1));
  });
  return table;
}

double NamedNumbers::at(std::string_view name, size_t index) const {
  const auto line = lines_.find(name);
  return line == lines_.end() || index >= line->second.size() ? 0 : line->second[index];
}

std::vector<std::string> NamedNumbers::numbered(std::string_view prefix) const {
  std::vector<std::string> names;
  for (const auto& [name, numbers] : lines_)
    if (kernel::number_behind(name, prefix)) names.push_back(name);
  return names;
}

Result<> scrape_cpu(const Host& host, CpuTimes& last, SwitchedMetricsBuilder& builder) {
  CpuTimes times;
  CpuTimes shares;
  for (const std::string& cpu : host.stat.numbered("cpu")) {
    auto& now = times[cpu];
    for (size_t i = 0; i < now.size(); ++i) now[i] = host.stat.at(cpu, i) / ticks_per_second;
    if (!last.contains(cpu)) continue;
    std::array<double, cpu_states.size()> share{};
    // The time spent waiting can go backwards.
    for (size_t i = 0; i < now.size(); ++i) share[i] = std::max(now[i] - last[cpu][i], 0.0);
    const double elapsed = std::accumulate(share.begin(), share.end(), 0.0);
    if (elapsed <= 0) continue;  // Zero utilization would skew the CPUs' average.
    for (double& each : share) each /= elapsed;
    shares[cpu] = share;
  }
  add_by_state("system.cpu.time", times, builder);
  add_by_state("system.cpu.utilization", shares, builder);
  last = std::move(times);
  builder.add("system.cpu.logical.count", host.cpu_count());
  if (!builder.wants("system.cpu.frequency") && !builder.wants("system.cpu.physical.count"))
    return {};
  return scrape_cpu_info(host, builder);
}

Result<> scrape_load(const Host& host, const LoadArguments& arguments,
                     SwitchedMetricsBuilder& builder) {
  TRY(const std::string text, read_text(host.paths.in_proc("loadavg")));
  const auto columns = words(text);
  if (columns.size() < 3) return fail("loadavg has fewer than three numbers");
  const double cpus = arguments.cpu_average ? std::max(host.cpu_count(), 1.0) : 1;
  builder.add("system.cpu.load_average.1m", to_double_or_zero(columns[0]) / cpus);
  builder.add("system.cpu.load_average.5m", to_double_or_zero(columns[1]) / cpus);
  builder.add("system.cpu.load_average.15m", to_double_or_zero(columns[2]) / cpus);
  return {};
}

Result<> scrape_memory(const Host& host, SwitchedMetricsBuilder& builder) {
  TRY(const auto memory, NamedNumbers::read(host.paths.in_proc("meminfo")));
  const double total = memory.at("MemTotal");
  if (total <= 0) return fail("meminfo has no MemTotal");
  // Some sandboxes don't estimate what is available.
  const double available = memory.has("MemAvailable")
                               ? memory.at("MemAvailable")
                               : memory.at("MemFree") + memory.at("Buffers") + memory.at("Cached");
  const std::pair<std::string_view, double> states[] = {
      {"used", total - available},
      {"free", memory.at("MemFree")},
      {"buffered", memory.at("Buffers")},
      {"cached", memory.at("Cached") + memory.at("SReclaimable")},
      {"slab_reclaimable", memory.at("SReclaimable")},
      {"slab_unreclaimable", memory.at("SUnreclaim")}};
  for (const auto& [state, bytes] : states) {
    builder.add("system.memory.usage", bytes, {{"state", state}});
    builder.add("system.memory.utilization", bytes / total, {{"state", state}});
  }
  builder.add("system.memory.limit", total);
  builder.add("system.memory.page_size", ::getpagesize());
  builder.add("system.linux.memory.available", available);
  builder.add("system.linux.memory.dirty", memory.at("Dirty"));
  builder.add("system.memory.linux.shared", memory.at("Shmem"));
  add_huge_pages(memory, builder);
  return {};
}

Result<> scrape_paging(const Host& host, SwitchedMetricsBuilder& builder) {
  // A kernel without support for swapping has no such file.
  for_each_line(read_text(host.paths.in_proc("swaps")).value_or(""), [&](std::string_view line) {
    const auto columns = words(line);
    const double size = columns.size() > 3 ? to_double_or_zero(columns[2]) * 1024 : 0;
    if (size <= 0) return;
    const double used = to_double_or_zero(columns[3]) * 1024;
    for (const auto& [state, bytes] : {std::pair{"used", used}, std::pair{"free", size - used}}) {
      builder.add("system.paging.usage", bytes, {{"device", columns[0]}, {"state", state}});
      builder.add("system.paging.utilization", bytes / size,
                  {{"device", columns[0]}, {"state", state}});
    }
  });
  TRY(const auto counts, NamedNumbers::read(host.paths.in_proc("vmstat")));
  constexpr std::string_view operations = "system.paging.operations";
  builder.add(operations, counts.at("pswpin"), {{"direction", "page_in"}, {"type", "major"}});
  builder.add(operations, counts.at("pswpout"), {{"direction", "page_out"}, {"type", "major"}});
  builder.add(operations, counts.at("pgpgin"), {{"direction", "page_in"}, {"type", "minor"}});
  builder.add(operations, counts.at("pgpgout"), {{"direction", "page_out"}, {"type", "minor"}});
  builder.add("system.paging.faults", counts.at("pgmajfault"), {{"type", "major"}});
  builder.add("system.paging.faults", counts.at("pgfault") - counts.at("pgmajfault"),
              {{"type", "minor"}});
  return {};
}

Result<> scrape_disks(const Host& host, const DiskArguments& arguments,
                      SwitchedMetricsBuilder& builder) {
  TRY(const std::string text, read_text(host.paths.in_proc("diskstats")));
  for_each_line(text, [&](std::string_view line) {
    constexpr double sector_bytes = 512;
    const auto columns = words(line);
    if (columns.size() < 14 || !arguments.chooses(columns[2])) return;
    const auto number = [&](size_t column) { return to_double_or_zero(columns[column]); };
    // Like the Collector, this leaves out devices that were never used.
    if (std::count(columns.begin() + 3, columns.begin() + 14, "0") == 11) return;
    const MetricsBuilder::Pair device("device", columns[2]);
    for (const auto& [direction, first] : {std::pair{"read", 3U}, std::pair{"write", 7U}}) {
      const SwitchedMetricsBuilder::Attributes attributes = {device, {"direction", direction}};
      builder.add("system.disk.operations", number(first), attributes);
      builder.add("system.disk.merged", number(first + 1), attributes);
      builder.add("system.disk.io", number(first + 2) * sector_bytes, attributes);
      builder.add("system.disk.operation_time", number(first + 3) / 1000, attributes);
    }
    builder.add("system.disk.pending_operations", number(11), {device});
    builder.add("system.disk.io_time", number(12) / 1000, {device});
    builder.add("system.disk.weighted_io_time", number(13) / 1000, {device});
  });
  return {};
}

Result<> scrape_filesystems(const Host& host, const FilesystemArguments& arguments,
                            kernel::UsageReader& reader, SwitchedMetricsBuilder& builder) {
  TRY(const auto device_types, read_device_types(host));
  TRY(auto mounts, kernel::read_mounts(host.paths));
  std::set<std::pair<std::string, std::string>> seen;
  std::erase_if(mounts, [&](const kernel::Mount& mount) {
    return (!arguments.include_virtual_filesystems && !device_types.contains(mount.type)) ||
           !is_chosen(mount.device, arguments.include_devices, arguments.exclude_devices) ||
           !is_chosen(mount.type, arguments.include_fs_types, arguments.exclude_fs_types) ||
           !is_chosen(mount.mount_point, arguments.include_mount_points,
                      arguments.exclude_mount_points) ||
           !seen.emplace(mount.device, mount.mount_point).second;
  });
  std::vector<std::string> paths;
  paths.reserve(mounts.size());
  for (const kernel::Mount& mount : mounts) paths.push_back(host.paths.in_root(mount.mount_point));
  const std::vector<kernel::Usage> usages = reader.read(paths);
  Result<> result;
  for (size_t i = 0; i < mounts.size(); ++i) {
    if (usages[i].is_known) {
      add_filesystem(mounts[i], usages[i], builder);
    } else {
      result = fail(fmt::format("failed to read usage at {}", paths[i]));
    }
  }
  return result;
}

Result<> scrape_network(const Host& host, const NetworkArguments& arguments,
                        SwitchedMetricsBuilder& builder) {
  TRY(const std::string text, read_text(host.paths.in_proc("net/dev")));
  for_each_line(text, [&](std::string_view line) {
    const size_t colon = line.rfind(':');
    if (colon == std::string_view::npos) return;
    const std::string_view device = trim(line.substr(0, colon));
    const auto columns = words(line.substr(colon + 1));
    if (columns.size() < 12 || !arguments.chooses(device)) return;
    constexpr std::array<std::string_view, 4> names = {
        "system.network.io", "system.network.packets", "system.network.errors",
        "system.network.dropped"};
    for (const auto& [direction, first] : {std::pair{"receive", 0U}, std::pair{"transmit", 8U}})
      for (size_t i = 0; i < names.size(); ++i)
        builder.add(names[i], to_double_or_zero(columns[first + i]),
                    {{"device", device}, {"direction", direction}});
  });
  if (builder.wants("system.network.connections")) add_connections(host, builder);
  for (const std::string_view what : {"count", "max"}) {
    const std::string name = fmt::format("system.network.conntrack.{}", what);
    if (!builder.wants(name)) continue;
    TRY(const uint64_t count, kernel::require_count(host.paths.in_proc(
                                  fmt::format("sys/net/netfilter/nf_conntrack_{}", what))));
    builder.add(name, static_cast<double>(count));
  }
  return {};
}

// A file is missing while the kernel hasn't loaded that side of NFS.
Result<> scrape_nfs(const Host& host, SwitchedMetricsBuilder& builder) {
  for (const auto& [side, path] :
       {std::pair{"client", "net/rpc/nfs"}, std::pair{"server", "net/rpc/nfsd"}})
    if (const auto file = NamedNumbers::read(host.paths.in_proc(path)))
      add_nfs(side, *file, builder);
  return {};
}

}  // namespace alloy::otelcol::receiver_hostmetrics

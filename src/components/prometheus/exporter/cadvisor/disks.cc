// Reads the disk usage and the disk operations of containers.
#include <array>
#include <set>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/sysmacros.h>

#include <fmt/format.h>

#include "components/prometheus/exporter/cadvisor/readers.h"

namespace alloy::prometheus::exporter_cadvisor {
namespace {

struct DiskMetric {
  std::string_view name;
  std::string_view help;
  MetricKind kind;
  size_t field;  // The column in /proc/diskstats, counted from the device number.
  double unit;
};

constexpr auto disk_metrics = std::to_array<DiskMetric>({
    {"container_fs_reads_total", "Cumulative count of reads completed", MetricKind::counter, 3, 1},
    {"container_fs_reads_merged_total", "Cumulative count of reads merged", MetricKind::counter, 4,
     1},
    {"container_fs_sector_reads_total", "Cumulative count of sector reads completed",
     MetricKind::counter, 5, 1},
    {"container_fs_read_seconds_total", "Cumulative count of seconds spent reading",
     MetricKind::counter, 6, 1e-3},
    {"container_fs_writes_total", "Cumulative count of writes completed", MetricKind::counter, 7,
     1},
    {"container_fs_writes_merged_total", "Cumulative count of writes merged", MetricKind::counter,
     8, 1},
    {"container_fs_sector_writes_total", "Cumulative count of sector writes completed",
     MetricKind::counter, 9, 1},
    {"container_fs_write_seconds_total", "Cumulative count of seconds spent writing",
     MetricKind::counter, 10, 1e-3},
    {"container_fs_io_current", "Number of I/Os currently in progress", MetricKind::gauge, 11, 1},
    {"container_fs_io_time_seconds_total", "Cumulative count of seconds spent doing I/Os",
     MetricKind::counter, 12, 1e-3},
    {"container_fs_io_time_weighted_seconds_total", "Cumulative weighted I/O time in seconds",
     MetricKind::counter, 13, 1e-3},
});

// Maps device numbers such as "254:0" to names such as "vda".
std::map<std::string, std::string, std::less<>> device_names() {
  std::map<std::string, std::string, std::less<>> names;
  each_line(read_text("/proc/diskstats").value_or(""),
            [&](const std::vector<std::string_view>& words) {
              if (words.size() > 2)
                names.emplace(fmt::format("{}:{}", words[0], words[1]), words[2]);
            });
  return names;
}

// The operations of a group on one disk: "Read", "Write", "Total".
using Operations = std::map<std::string, double, std::less<>>;

// Parses both versions: "8:0 Read 123", or "8:0 rbytes=1 wbytes=2 rios=3 wios=4".
std::map<std::string, Operations> read_operations(const Group& group, bool is_bytes) {
  std::map<std::string, Operations> disks;
  if (!group.files.is_unified()) {
    const auto text = group.files.text(
        "blkio", group.name,
        is_bytes ? "blkio.throttle.io_service_bytes" : "blkio.throttle.io_serviced");
    each_line(text.value_or(""), [&](const std::vector<std::string_view>& words) {
      if (words.size() == 3)
        disks[std::string(words[0])].emplace(words[1], to_number(words[2]).value_or(0));
    });
    return disks;
  }
  each_line(group.files.text("io", group.name, "io.stat").value_or(""),
            [&](const std::vector<std::string_view>& words) {
              Operations& operations = disks[std::string(words[0])];
              for (const std::string_view word : words) {
                const size_t equals = word.find('=');
                if (equals == word.npos) continue;
                const std::string_view name = word.substr(0, equals);
                const double value = to_number(word.substr(equals + 1)).value_or(0);
                if (name == (is_bytes ? "rbytes" : "rios")) operations.emplace("Read", value);
                if (name == (is_bytes ? "wbytes" : "wios")) operations.emplace("Write", value);
              }
            });
  return disks;
}

bool is_file_system_with_disk(std::string_view type) {
  return type.starts_with("ext") || type == "xfs" || type == "btrfs" || type == "zfs" ||
         type == "tmpfs";
}

// The number of the disk that is mounted at a place.
dev_t disk_number(const std::string& device, const std::string& place) {
  struct stat entry = {};
  // stat() on the mount point gives a made-up number on btrfs, but containers lack device files.
  if (stat(device.c_str(), &entry) == 0 && S_ISBLK(entry.st_mode)) return entry.st_rdev;
  return stat(place.c_str(), &entry) == 0 ? entry.st_dev : 0;
}

}  // namespace

void add_disk_traffic(const Group& group, Metrics& out) {
  const auto names = device_names();
  const auto device_of = [&](const std::string& number) {
    const auto found = names.find(number);
    return found == names.end() ? std::string() : "/dev/" + found->second;
  };
  for (const auto& [number, operations] : read_operations(group, true)) {
    const size_t colon = number.find(':');
    const std::string device = device_of(number);
    for (const auto& [operation, bytes] : operations) {
      out.add(MetricKind::counter, "container_blkio_device_usage_total", "Blkio Device bytes usage",
              group.with({{"device", device},
                          {"major", std::string_view(number).substr(0, colon)},
                          {"minor", std::string_view(number).substr(colon + 1)},
                          {"operation", operation}}),
              bytes);
      if (operation == "Read")
        out.add(MetricKind::counter, "container_fs_reads_bytes_total",
                "Cumulative count of bytes read", group.with({{"device", device}}), bytes);
      if (operation == "Write")
        out.add(MetricKind::counter, "container_fs_writes_bytes_total",
                "Cumulative count of bytes written", group.with({{"device", device}}), bytes);
    }
  }
  if (group.is_root()) return;  // The root group gets fuller data from the disks themselves.
  for (const auto& [number, operations] : read_operations(group, false)) {
    const std::string device = device_of(number);
    for (const auto& [operation, count] : operations) {
      if (operation != "Read" && operation != "Write") continue;
      const DiskMetric& metric = disk_metrics[operation == "Read" ? 0 : 4];
      out.add(metric.kind, metric.name, metric.help, group.with({{"device", device}}), count);
    }
  }
}

DiskTable::DiskTable(std::string_view text) {
  each_line(text, [&](const std::vector<std::string_view>& words) {
    if (words.size() < 3) return;
    std::vector<double> values;
    for (const std::string_view word : words) values.push_back(to_number(word).value_or(0));
    disks_.emplace(fmt::format("{}:{}", words[0], words[1]), values);
    disks_.emplace("/dev/" + std::string(words[2]), std::move(values));
  });
}

const std::vector<double>* DiskTable::find(const std::string& device, dev_t number) const {
  auto disk = disks_.find(device);
  if (disk == disks_.end()) disk = disks_.find(fmt::format("{}:{}", major(number), minor(number)));
  return disk == disks_.end() ? nullptr : &disk->second;
}

void add_file_systems(const Group& root, std::string_view mounts, Metrics& out) {
  const DiskTable disks(read_text("/proc/diskstats").value_or(""));
  std::set<std::string> seen;
  each_line(mounts, [&](const std::vector<std::string_view>& words) {
    if (words.size() < 3 || !is_file_system_with_disk(words[2])) return;
    const std::string place(words[1]);
    const std::string device = words[2] == "tmpfs" ? place : std::string(words[0]);
    struct statvfs state = {};
    if (!seen.insert(device).second || statvfs(place.c_str(), &state) != 0) return;
    const auto labels = root.with({{"device", device}});
    const auto gauge = [&](std::string_view name, std::string_view help, double value) {
      out.add(MetricKind::gauge, name, help, labels, value);
    };
    const auto block = static_cast<double>(state.f_frsize);
    if (root.set.has(Kind::disk)) {
      gauge("container_fs_limit_bytes",
            "Number of bytes that can be consumed by the container on this filesystem.",
            static_cast<double>(state.f_blocks) * block);
      gauge("container_fs_usage_bytes",
            "Number of bytes that are consumed by the container on this filesystem.",
            static_cast<double>(state.f_blocks - state.f_bfree) * block);
      gauge("container_fs_inodes_total", "Number of Inodes", static_cast<double>(state.f_files));
      gauge("container_fs_inodes_free", "Number of available Inodes",
            static_cast<double>(state.f_ffree));
    }
    if (!root.set.has(Kind::disk_io)) return;
    const std::vector<double>* disk = disks.find(device, disk_number(device, place));
    for (const DiskMetric& metric : disk_metrics) {
      const bool is_known = disk != nullptr && metric.field < disk->size();
      out.add(metric.kind, metric.name, metric.help, labels,
              is_known ? (*disk)[metric.field] * metric.unit : 0);
    }
  });
}

}  // namespace alloy::prometheus::exporter_cadvisor

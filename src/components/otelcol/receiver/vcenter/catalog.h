// The metrics and resource attributes of otelcol.receiver.vcenter.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace alloy::otelcol::receiver_vcenter {

enum class Kind : uint8_t { sum, gauge };

struct MetricInfo {
  std::string_view name;
  std::string_view unit;
  Kind kind;
  std::string_view description;
  bool is_usual = true;  // The metric is enabled by default.
};

struct AttributeInfo {
  std::string_view name;
  std::string_view description;
  bool is_usual = true;
};

inline constexpr auto known_metrics = std::to_array<MetricInfo>({
    {"vcenter.cluster.cpu.effective", "{MHz}", Kind::sum, "The same of the hosts that work."},
    {"vcenter.cluster.cpu.limit", "{MHz}", Kind::sum, "Processor capacity of the cluster."},
    {"vcenter.cluster.host.count", "{hosts}", Kind::sum, "Hosts of the cluster."},
    {"vcenter.cluster.memory.effective", "By", Kind::sum, "The same of the hosts that work."},
    {"vcenter.cluster.memory.limit", "By", Kind::sum, "Memory of the cluster."},
    {"vcenter.cluster.vm.count", "{virtual_machines}", Kind::sum,
     "Virtual machines of the cluster."},
    {"vcenter.cluster.vm_template.count", "{virtual_machine_templates}", Kind::sum,
     "Templates of the cluster."},
    {"vcenter.cluster.vsan.congestions", "{congestions/sec}", Kind::gauge,
     "Congestions of the cluster's vSAN."},
    {"vcenter.cluster.vsan.latency.avg", "us", Kind::gauge, "Latency of the cluster's vSAN."},
    {"vcenter.cluster.vsan.operations", "{operations/sec}", Kind::gauge,
     "Operations of the cluster's vSAN."},
    {"vcenter.cluster.vsan.throughput", "By/s", Kind::gauge, "Throughput of the cluster's vSAN."},
    {"vcenter.datacenter.cluster.count", "{clusters}", Kind::sum, "Clusters of the datacenter."},
    {"vcenter.datacenter.cpu.limit", "{MHz}", Kind::sum, "Processor capacity of the datacenter."},
    {"vcenter.datacenter.datastore.count", "{datastores}", Kind::sum,
     "Datastores of the datacenter."},
    {"vcenter.datacenter.disk.space", "By", Kind::sum, "Disk space of the datacenter."},
    {"vcenter.datacenter.host.count", "{hosts}", Kind::sum, "Hosts of the datacenter."},
    {"vcenter.datacenter.memory.limit", "By", Kind::sum, "Memory of the datacenter."},
    {"vcenter.datacenter.vm.count", "{virtual_machines}", Kind::sum,
     "Virtual machines of the datacenter."},
    {"vcenter.datastore.disk.usage", "By", Kind::sum, "Space in the datastore."},
    {"vcenter.datastore.disk.utilization", "%", Kind::gauge, "How full the datastore is."},
    {"vcenter.host.cpu.capacity", "MHz", Kind::sum, "Processor capacity of the host."},
    {"vcenter.host.cpu.reserved", "MHz", Kind::sum, "What of it is reserved for virtual machines."},
    {"vcenter.host.cpu.usage", "MHz", Kind::sum, "Processor use of the host."},
    {"vcenter.host.cpu.utilization", "%", Kind::gauge, "How busy the host's processors are."},
    {"vcenter.host.disk.latency.avg", "ms", Kind::gauge, "Latency of the host's disks."},
    {"vcenter.host.disk.latency.max", "ms", Kind::gauge,
     "The highest latency of the host's disks."},
    {"vcenter.host.disk.throughput", "{KiBy/s}", Kind::sum, "Throughput of the host's disks."},
    {"vcenter.host.memory.capacity", "MiBy", Kind::sum, "Memory of the host.", false},
    {"vcenter.host.memory.usage", "MiBy", Kind::sum, "Memory use of the host."},
    {"vcenter.host.memory.utilization", "%", Kind::gauge, "How full the host's memory is."},
    {"vcenter.host.network.packet.rate", "{packets/sec}", Kind::gauge, "Packets of the host."},
    {"vcenter.host.network.packet.error.rate", "{errors/sec}", Kind::gauge,
     "Packets of the host with errors."},
    {"vcenter.host.network.packet.drop.rate", "{packets/sec}", Kind::gauge,
     "Packets that the host dropped."},
    {"vcenter.host.network.throughput", "{KiBy/s}", Kind::sum, "Throughput of the host's network."},
    {"vcenter.host.network.usage", "{KiBy/s}", Kind::sum, "The same in both directions together."},
    {"vcenter.host.vsan.cache.hit_rate", "%", Kind::gauge, "Reads that the host's cache answers."},
    {"vcenter.host.vsan.congestions", "{congestions/sec}", Kind::gauge,
     "Congestions of the host's vSAN."},
    {"vcenter.host.vsan.latency.avg", "us", Kind::gauge, "Latency of the host's vSAN."},
    {"vcenter.host.vsan.operations", "{operations/sec}", Kind::gauge,
     "Operations of the host's vSAN."},
    {"vcenter.host.vsan.throughput", "By/s", Kind::gauge, "Throughput of the host's vSAN."},
    {"vcenter.resource_pool.cpu.shares", "{shares}", Kind::sum, "The pool's shares of processors."},
    {"vcenter.resource_pool.cpu.usage", "{MHz}", Kind::sum, "Processor use of the pool."},
    {"vcenter.resource_pool.memory.ballooned", "MiBy", Kind::sum,
     "Memory that the pool's machines gave back."},
    {"vcenter.resource_pool.memory.granted", "MiBy", Kind::sum,
     "Memory that the pool's machines were given."},
    {"vcenter.resource_pool.memory.shares", "{shares}", Kind::sum, "The pool's shares of memory."},
    {"vcenter.resource_pool.memory.swapped", "MiBy", Kind::sum, "Swapped memory of the pool."},
    {"vcenter.resource_pool.memory.usage", "MiBy", Kind::sum, "Memory use of the pool."},
    {"vcenter.vm.cpu.readiness", "%", Kind::gauge, "How long the machine waited for a processor."},
    {"vcenter.vm.cpu.time", "%", Kind::gauge, "Time of the machine's processors by what they did.",
     false},
    {"vcenter.vm.cpu.usage", "MHz", Kind::sum, "Processor use of the machine."},
    {"vcenter.vm.cpu.utilization", "%", Kind::gauge, "How busy the machine's processors are."},
    {"vcenter.vm.disk.latency.avg", "ms", Kind::gauge, "Latency of the machine's disks."},
    {"vcenter.vm.disk.latency.max", "ms", Kind::gauge,
     "The highest latency of the machine's disks."},
    {"vcenter.vm.disk.throughput", "{KiBy/s}", Kind::gauge, "Throughput of the machine's disks."},
    {"vcenter.vm.disk.usage", "By", Kind::sum, "Disk space of the machine."},
    {"vcenter.vm.disk.utilization", "%", Kind::gauge, "How full the machine's disks are."},
    {"vcenter.vm.memory.ballooned", "MiBy", Kind::sum, "Memory that the machine gave back."},
    {"vcenter.vm.memory.granted", "MiBy", Kind::sum, "Memory that the machine was given.", false},
    {"vcenter.vm.memory.swapped", "MiBy", Kind::sum, "Swapped memory of the machine."},
    {"vcenter.vm.memory.swapped_ssd", "KiBy", Kind::sum, "The same on fast disks."},
    {"vcenter.vm.memory.usage", "MiBy", Kind::sum, "Memory use of the machine."},
    {"vcenter.vm.memory.utilization", "%", Kind::gauge, "How full the machine's memory is."},
    {"vcenter.vm.network.broadcast.packet.rate", "{packets/sec}", Kind::gauge,
     "Broadcasts of the machine.", false},
    {"vcenter.vm.network.multicast.packet.rate", "{packets/sec}", Kind::gauge,
     "Multicasts of the machine.", false},
    {"vcenter.vm.network.packet.rate", "{packets/sec}", Kind::gauge, "Packets of the machine."},
    {"vcenter.vm.network.packet.drop.rate", "{packets/sec}", Kind::gauge,
     "Packets of the machine that were dropped."},
    {"vcenter.vm.network.throughput", "By/sec", Kind::sum, "Throughput of the machine's network."},
    {"vcenter.vm.network.usage", "{KiBy/s}", Kind::sum, "The same in both directions together."},
    {"vcenter.vm.vsan.latency.avg", "us", Kind::gauge, "Latency of the machine's vSAN."},
    {"vcenter.vm.vsan.operations", "{operations/sec}", Kind::gauge,
     "Operations of the machine's vSAN."},
    {"vcenter.vm.vsan.throughput", "By/s", Kind::gauge, "Throughput of the machine's vSAN."},
});

inline constexpr auto known_attributes = std::to_array<AttributeInfo>({
    {"vcenter.datacenter.name", "Name of the datacenter."},
    {"vcenter.cluster.name", "Name of the cluster."},
    {"vcenter.datastore.name", "Name of the datastore."},
    {"vcenter.host.name", "Name of the host."},
    {"vcenter.resource_pool.inventory_path", "Inventory path of the resource pool."},
    {"vcenter.resource_pool.name", "Name of the resource pool."},
    {"vcenter.virtual_app.inventory_path", "Inventory path of the vApp."},
    {"vcenter.virtual_app.name", "Name of the vApp."},
    {"vcenter.vm.id", "Id of the virtual machine."},
    {"vcenter.vm.name", "Name of the virtual machine."},
    {"vcenter.vm_template.id", "Id of the template."},
    {"vcenter.vm_template.name", "Name of the template."},
});

// Finds a row by its name while compiling, so that an unknown name is an error.
template <const auto& table>
struct RowOf {
  consteval RowOf(const char* name) {
    while (table.at(index).name != name) ++index;
  }
  bool operator==(const RowOf&) const = default;

  size_t index = 0;
};

using Metric = RowOf<known_metrics>;
using ResourceAttribute = RowOf<known_attributes>;

}  // namespace alloy::otelcol::receiver_vcenter

#include "components/pyroscope/ebpf/virtual_machines.h"

#include "components/pyroscope/ebpf/dotnet/dotnet_stacks.h"
#include "components/pyroscope/ebpf/hotspot/hotspot_stacks.h"
#include "components/pyroscope/ebpf/v8/v8_stacks.h"

namespace alloy::pyroscope::ebpf {
namespace {

#ifdef __x86_64__
constexpr bool knows_machine_frames = true;
#else
constexpr bool knows_machine_frames = false;
#endif

// The program may be called "node22" or "nodejs", and its library "libnode.so.127".
bool is_node(std::string_view path) {
  const std::string_view name = program_name_in(path);
  if (!name.starts_with("node")) return name.starts_with("nsolid");
  return !name.contains('_') && !name.ends_with(".node");
}

}  // namespace

std::unique_ptr<VirtualMachine> VirtualMachines::open(int pid, const MemoryRegion& region) {
  if (enabled_.v8 && is_node(region.path)) {
    RemoteMemory memory(pid);
    if (auto layout = v8_layout(names_.find(pid, region, v8_names()), memory))
      return std::make_unique<V8Stacks>(*std::move(layout), std::move(memory));
  }
  if (enabled_.hotspot && program_name_in(region.path).starts_with("jvm.so")) {
    RemoteMemory memory(pid);
    if (const auto layout = hotspot_layout(names_.find(pid, region, hotspot_names()), memory))
      return std::make_unique<HotSpotStacks>(*layout, std::move(memory));
  }
  if (enabled_.dotnet && program_name_in(region.path).starts_with("coreclr.so")) {
    constexpr std::string_view names[] = {"g_dacTable"};
    const auto layout = dotnet_layout(region.path);
    const uint64_t variables = names_.find(pid, region, names).front().address;
    if (layout && variables != 0)
      return std::make_unique<DotnetStacks>(*layout, variables, RemoteMemory(pid));
  }
  return nullptr;
}

std::shared_ptr<VirtualMachine> VirtualMachines::find(int pid,
                                                      std::span<const MemoryRegion> regions) {
  if (!knows_machine_frames) return nullptr;
  if (const auto known = machines_.find(pid); known != machines_.end()) {
    known->second.used = round_;
    if (known->second.machine->is_there()) return known->second.machine;
    machines_.erase(known);
  }
  for (const MemoryRegion& region : regions) {
    if (region.inode == 0) continue;
    if (std::shared_ptr<VirtualMachine> machine = open(pid, region)) {
      machines_.emplace(pid, Known{machine, round_});
      return machine;
    }
  }
  return nullptr;
}

void VirtualMachines::forget_unused() {
  std::erase_if(machines_, [this](const auto& each) { return each.second.used + 1 < round_; });
  ++round_;
}

}  // namespace alloy::pyroscope::ebpf

#include "components/pyroscope/ebpf/dotnet/dotnet_methods.h"

#include <bit>

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t dotnet_text_bytes_max = 1024;

// These offsets are the same in all versions. Methods lie in groups, behind a common header.
constexpr uint64_t dotnet_method_distance = 2;  // This field: words from the group's first method.
constexpr uint64_t dotnet_method_kind = 6;
constexpr uint64_t dotnet_group_bytes = 24;
constexpr uint64_t dotnet_group_row = 18;
constexpr uint64_t dotnet_type_flags = 8;
constexpr uint64_t dotnet_type_virtual_methods = 12;
constexpr uint64_t dotnet_type_module = 24;
constexpr uint64_t dotnet_type_options = 48;

constexpr uint8_t dotnet_dynamic_kind = 7;

}  // namespace

// A .NET type's optional slots are two fixed ones, and then those behind its virtual methods. Four
// flags say which of them come before the slot with the module.
uint64_t DotnetMethods::defining_module(uint64_t type) {
  constexpr unsigned has_other_module = 0x10;
  constexpr unsigned has_interfaces = 2;  // If present, interfaces use the second slot.
  const unsigned flags = memory_.record<uint16_t>(type + dotnet_type_flags);
  if (!layout_.has_loading_module || (flags & has_other_module) == 0)
    return memory_.word(type + dotnet_type_module);
  const unsigned before = flags % has_other_module;
  uint64_t place = before == has_interfaces ? 0 : std::popcount(before);
  if (place >= 2) place += (memory_.record<uint16_t>(type + dotnet_type_virtual_methods) + 7) / 8;
  return memory_.word(type + dotnet_type_options + place * sizeof(uint64_t));
}

std::shared_ptr<const DotnetMethods::Module> DotnetMethods::module_at(uint64_t address,
                                                                      uint64_t now) {
  const uint64_t place = address + layout_.module_name;
  const auto identify = [&] { return memory_.text(place, sizeof(uint64_t)); };
  return modules_.find(address, now, identify, [&] {
    const uint64_t name = memory_.word(place);
    return std::make_shared<Module>(memory_.terminated_text(name, dotnet_text_bytes_max) + ".dll",
                                    DotnetMetadata::around(name, memory_));
  });
}

std::shared_ptr<const ScriptFunction> DotnetMethods::read(uint64_t method, uint64_t now) {
  if ((memory_.record<uint8_t>(method + dotnet_method_kind) & 7) == dotnet_dynamic_kind) {
    const std::string name =
        memory_.terminated_text(memory_.word(method + layout_.dynamic_name), dotnet_text_bytes_max);
    return name.empty() ? nullptr : std::make_shared<OneLine>(name, "", 0);
  }
  const uint64_t group =
      method - dotnet_group_bytes -
      memory_.record<uint8_t>(method + dotnet_method_distance) * sizeof(uint64_t);
  // The method group's header has the upper 12 bits of the method's metadata row.
  const uint32_t row = (memory_.record<uint16_t>(group + dotnet_group_row) & 0xfffU) << 12 |
                       (memory_.record<uint16_t>(method) & 0xfffU);
  const uint64_t type = memory_.word(group);
  const auto module = module_at(defining_module(type), now);
  if (!module || !module->metadata) return nullptr;
  // The type stores its own metadata row number, which shows whether this is the right module.
  const uint32_t type_row =
      memory_.record<uint32_t>(type + dotnet_type_flags) >> (layout_.has_loading_module ? 16 : 8);
  if (type_row == 0 || type_row != module->metadata->type_of(row, memory_)) return nullptr;
  return std::make_shared<OneLine>(module->metadata->name_of(row, memory_), module->file, 0);
}

}  // namespace alloy::pyroscope::ebpf

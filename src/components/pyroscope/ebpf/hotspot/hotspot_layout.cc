#include "components/pyroscope/ebpf/hotspot/hotspot_layout.h"

#include <algorithm>
#include <string>

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t hotspot_entries_max = 5'000;
constexpr size_t hotspot_name_bytes_max = 64;

// Each symbol is a variable: the address of a table, the size of its entries, or an offset in them.
enum HotSpotSymbol : uint8_t {
  field_table,
  field_entry_bytes,
  field_entry_class,
  field_entry_name,
  field_entry_type,
  field_entry_offset,
  field_entry_address,
  type_table,
  type_entry_bytes,
  type_entry_name,
  type_entry_size,
};
constexpr std::string_view hotspot_symbols[] = {"gHotSpotVMStructs",
                                                "gHotSpotVMStructEntryArrayStride",
                                                "gHotSpotVMStructEntryTypeNameOffset",
                                                "gHotSpotVMStructEntryFieldNameOffset",
                                                "gHotSpotVMStructEntryTypeStringOffset",
                                                "gHotSpotVMStructEntryOffsetOffset",
                                                "gHotSpotVMStructEntryAddressOffset",
                                                "gHotSpotVMTypes",
                                                "gHotSpotVMTypeEntryArrayStride",
                                                "gHotSpotVMTypeEntryTypeNameOffset",
                                                "gHotSpotVMTypeEntrySizeOffset"};

struct HotSpotName {
  std::string_view name;
  HotSpotField HotSpotLayout::* field;
};

// Some fields have other names in other versions. A name without "::" stands for a type's size.
constexpr HotSpotName hotspot_fields[] = {
    {"Abstract_VM_Version::_vm_major_version", &HotSpotLayout::version},
    {"CodeBlob::_code_begin", &HotSpotLayout::blob_code},
    {"CodeBlob::_code_offset", &HotSpotLayout::blob_code},
    {"CodeBlob::_data_offset", &HotSpotLayout::blob_code_end},
    {"CodeBlob::_frame_complete_offset", &HotSpotLayout::frame_complete},
    {"CodeBlob::_frame_size", &HotSpotLayout::frame_words},
    {"CodeBlob::_mutable_data", &HotSpotLayout::changing_part},
    {"CodeBlob::_name", &HotSpotLayout::blob_name},
    {"CodeBlob::_relocation_size", &HotSpotLayout::relocation_bytes},
    {"CodeCache::_heap", &HotSpotLayout::only_heap},
    {"CodeCache::_heaps", &HotSpotLayout::heaps},
    {"CodeHeap::_log2_segment_size", &HotSpotLayout::heap_segment_bits},
    {"CodeHeap::_memory", &HotSpotLayout::heap_memory},
    {"CodeHeap::_segmap", &HotSpotLayout::heap_segments},
    {"CompiledMethod::_deopt_handler_begin", &HotSpotLayout::deoptimizer},
    {"CompiledMethod::_method", &HotSpotLayout::compiled_method},
    {"CompiledMethod::_scopes_data_begin", &HotSpotLayout::scopes},
    {"ConstMethod", &HotSpotLayout::body_bytes},
    {"ConstMethod::_code_size", &HotSpotLayout::body_code_bytes},
    {"ConstMethod::_constants", &HotSpotLayout::body_pool},
    {"ConstMethod::_flags", &HotSpotLayout::body_flags},
    {"ConstMethod::_flags._flags", &HotSpotLayout::body_flags},
    {"ConstMethod::_name_index", &HotSpotLayout::body_name},
    {"ConstMethod::_signature_index", &HotSpotLayout::body_signature},
    {"ConstantPool", &HotSpotLayout::pool_bytes},
    {"ConstantPool::_pool_holder", &HotSpotLayout::pool_class},
    {"ConstantPool::_source_file_name_index", &HotSpotLayout::pool_file},
    {"GenericGrowableArray::_len", &HotSpotLayout::list_length},
    {"GrowableArray<int>::_data", &HotSpotLayout::list_data},
    {"GrowableArrayBase::_len", &HotSpotLayout::list_length},
    {"HeapBlock", &HotSpotLayout::block_bytes},
    {"InstanceKlass::_source_file_name_index", &HotSpotLayout::class_file},
    {"Klass::_name", &HotSpotLayout::class_name},
    {"Method::_constMethod", &HotSpotLayout::method_body},
    {"PcDesc", &HotSpotLayout::place_bytes},
    {"PcDesc::_pc_offset", &HotSpotLayout::place_offset},
    {"PcDesc::_scope_decode_offset", &HotSpotLayout::place_scope},
    {"Symbol::_body", &HotSpotLayout::symbol_text},
    {"Symbol::_length", &HotSpotLayout::symbol_length},
    {"VirtualSpace::_high_boundary", &HotSpotLayout::space_end},
    {"VirtualSpace::_low_boundary", &HotSpotLayout::space_begin},
    {"nmethod::_compile_id", &HotSpotLayout::compile_id},
    {"nmethod::_deopt_handler_offset", &HotSpotLayout::deoptimizer},
    {"nmethod::_deoptimize_offset", &HotSpotLayout::deoptimizer},
    {"nmethod::_dependencies_offset", &HotSpotLayout::places_end},
    {"nmethod::_immutable_data", &HotSpotLayout::constant_part},
    {"nmethod::_metadata_offset", &HotSpotLayout::metadata},
    {"nmethod::_method", &HotSpotLayout::compiled_method},
    {"nmethod::_orig_pc_offset", &HotSpotLayout::original_instruction},
    {"nmethod::_scopes_data_offset", &HotSpotLayout::scopes},
    {"nmethod::_scopes_pcs_offset", &HotSpotLayout::places},
};

// Returns null for a name that isn't needed.
HotSpotField* hotspot_field(HotSpotLayout& layout, std::string_view name) {
  const auto* known = std::ranges::find(hotspot_fields, name, &HotSpotName::name);
  return known == std::end(hotspot_fields) ? nullptr : &(layout.*known->field);
}

// Returns the size of a value by the name of its type in C++.
uint8_t hotspot_type_bytes(std::string_view type) {
  if (type == "address" || type.ends_with('*')) return 8;
  return type == "u2" || type.ends_with("16_t") || type.ends_with("short") ? 2 : 4;
}

// Tells whether all needed offsets were found. Some have alternatives in other JVM versions.
bool is_complete(const HotSpotLayout& layout) {
  using L = HotSpotLayout;
  constexpr HotSpotField L::* alternatives[][2] = {{&L::only_heap, &L::heaps},
                                                   {&L::places_end, &L::constant_part},
                                                   {&L::metadata, &L::changing_part},
                                                   {&L::pool_file, &L::class_file},
                                                   {&L::metadata, &L::relocation_bytes}};
  return std::ranges::all_of(hotspot_fields, [&](const HotSpotName& name) {
    return layout.*name.field || std::ranges::any_of(alternatives, [&](const auto& pair) {
             return (pair[0] == name.field && layout.*pair[1]) ||
                    (pair[1] == name.field && layout.*pair[0]);
           });
  });
}

}  // namespace

uint64_t HotSpotField::in(uint64_t object, RemoteMemory& memory) const {
  if (bytes == 2) return memory.record<uint16_t>(object + offset);
  if (bytes == 4) return memory.record<uint32_t>(object + offset);
  return bytes == 0 ? 0 : memory.word(object + offset);
}

std::span<const std::string_view> hotspot_names() { return hotspot_symbols; }

std::optional<HotSpotLayout> hotspot_layout(std::span<const NamedAddress> addresses,
                                            RemoteMemory& memory) {
  uint64_t values[std::size(hotspot_symbols)];
  for (size_t i = 0; i < std::size(values); ++i) values[i] = memory.word(addresses[i].address);
  const auto text_in = [&](uint64_t entry, HotSpotSymbol place) {
    return memory.terminated_text(memory.word(entry + values[place]), hotspot_name_bytes_max);
  };
  HotSpotLayout layout;
  // Both tables end with an entry without a name.
  for (size_t i = 0; i < hotspot_entries_max; ++i) {
    const uint64_t entry = values[field_table] + i * values[field_entry_bytes];
    const std::string owner = text_in(entry, field_entry_class);
    if (owner.empty()) break;
    HotSpotField* field = hotspot_field(layout, owner + "::" + text_in(entry, field_entry_name));
    if (field == nullptr) continue;
    const uint64_t address = memory.word(entry + values[field_entry_address]);
    *field = {address != 0 ? address : memory.word(entry + values[field_entry_offset]),
              hotspot_type_bytes(text_in(entry, field_entry_type))};
  }
  for (size_t i = 0; i < hotspot_entries_max; ++i) {
    const uint64_t entry = values[type_table] + i * values[type_entry_bytes];
    const std::string name = text_in(entry, type_entry_name);
    if (name.empty()) break;
    if (HotSpotField* field = hotspot_field(layout, name))
      *field = {memory.word(entry + values[type_entry_size]), 8};
  }
  if (!is_complete(layout)) return std::nullopt;
  // Java 8 reports HotSpot's version, 25. Later releases only set theirs during start-up.
  const uint64_t version = layout.version.in(0, memory);
  if (version == 0) return std::nullopt;
  layout.has_numbers_without_zero = !layout.only_heap && version >= 20;
  return layout;
}

}  // namespace alloy::pyroscope::ebpf

#include "components/pyroscope/ebpf/v8/v8_layout.h"

#include <algorithm>
#include <array>

namespace alloy::pyroscope::ebpf {
namespace {

struct V8Variable {
  std::string_view name;
  uint32_t V8Layout::* field;
};

// Some fields have other names in other versions.
constexpr V8Variable v8_variables[] = {
    {"v8dbg_FirstNonstringType", &V8Layout::first_other_type},
    {"v8dbg_type_BytecodeArray__BYTECODE_ARRAY_TYPE", &V8Layout::bytecode_type},
    {"v8dbg_type_Code__CODE_TYPE", &V8Layout::code_type},
    {"v8dbg_type_InstructionStream__INSTRUCTION_STREAM_TYPE", &V8Layout::instructions_type},
    {"v8dbg_type_ScopeInfo__SCOPE_INFO_TYPE", &V8Layout::scope_type},
    {"v8dbg_type_Script__SCRIPT_TYPE", &V8Layout::script_type},
    {"v8dbg_type_SharedFunctionInfo__SHARED_FUNCTION_INFO_TYPE", &V8Layout::shared_type},
    {"v8dbg_class_JSFunction__shared__SharedFunctionInfo", &V8Layout::closure_shared},
    {"v8dbg_class_BytecodeArray__data__uintptr_t", &V8Layout::bytecode_data},
    {"v8dbg_class_Code__instruction_start__uintptr_t", &V8Layout::code_start},
    {"v8dbg_class_Code__instruction_start__Address", &V8Layout::code_start},
    {"v8dbg_class_Code__instruction_size__int", &V8Layout::code_size},
    {"v8dbg_DeoptimizationDataLiteralArrayIndex", &V8Layout::origin_literals},
    {"v8dbg_DeoptimizationDataSharedFunctionInfoIndex", &V8Layout::origin_shared},
    {"v8dbg_DeoptimizationDataSharedFunctionInfoWrapperIndex", &V8Layout::origin_shared},
    {"v8dbg_DeoptimizationDataWrappedSharedFunctionInfoIndex", &V8Layout::origin_shared},
};

// These are the indexes of the symbols that precede `v8_variables` in `v8_symbols`.
enum V8Symbol : uint8_t { v8_major, v8_minor, v8_sizes, v8_pointer_bytes, v8_first_variable };

constexpr auto v8_symbols = [] {
  std::array<std::string_view, v8_first_variable + std::size(v8_variables)> names = {
      "_ZN2v88internal7Version6major_E", "_ZN2v88internal7Version6minor_E",
      "_ZN2v88internal11interpreter9Bytecodes14kBytecodeSizesE", "v8dbg_TaggedSize"};
  std::ranges::transform(v8_variables, names.begin() + v8_first_variable, &V8Variable::name);
  return names;
}();

}  // namespace

std::optional<V8Layout> v8_layout_of_version(int64_t version) {
  // These are the versions of Node.js 18, 20, 22, 24, 25 and 26.
  constexpr int64_t known[] = {1002, 1103, 1204, 1306, 1401, 1406};
  if (std::ranges::find(known, version) == std::end(known)) return std::nullopt;
  V8Layout layout;
  layout.closure_shared = version >= 1204 ? 32 : 24;
  layout.shared_name = version >= 1306 ? 24 : 16;
  layout.shared_script = layout.shared_name + 16;
  layout.has_position_before_variables = version >= 1306;
  layout.scope_variables = layout.has_position_before_variables ? 48 : 32;
  layout.bytecode_positions = version >= 1204 ? 24 : 32;
  layout.bytecode_data = 64;
  layout.position_flags = version >= 1401 ? 2 : 1;
  layout.code_origin = version >= 1204 ? 8 : 16;
  layout.code_start = 40;
  layout.code_size = version == 1204 ? 52 : 56;
  layout.origin_literals = 2;
  layout.origin_shared = 6;
  return layout;
}

std::span<const std::string_view> v8_names() { return v8_symbols; }

std::optional<V8Layout> v8_layout(std::span<const NamedAddress> addresses, RemoteMemory& memory) {
  const auto value = [&](size_t index) -> uint32_t {
    return addresses[index].address == 0 ? 0 : memory.record<uint32_t>(addresses[index].address);
  };
  auto layout = v8_layout_of_version(int64_t{value(v8_major)} * 100 + value(v8_minor));
  // Builds that compress their pointers have other layouts.
  if (!layout || value(v8_pointer_bytes) != sizeof(uint64_t)) return std::nullopt;
  for (size_t i = 0; i < std::size(v8_variables); ++i)
    if (const uint32_t told = value(v8_first_variable + i)) *layout.*v8_variables[i].field = told;
  if (layout->shared_type == 0) return std::nullopt;
  layout->version_address = addresses[v8_major].address;
  constexpr uint64_t sizes_bytes_max = 3 * 256;
  const NamedAddress& sizes = addresses[v8_sizes];
  layout->bytecode_sizes = memory.text(sizes.address, std::min(sizes.size, sizes_bytes_max));
  return layout;
}

}  // namespace alloy::pyroscope::ebpf

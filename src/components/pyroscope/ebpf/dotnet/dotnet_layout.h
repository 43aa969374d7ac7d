// The offsets in the structures of the .NET runtime that differ between its versions.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace alloy::pyroscope::ebpf {

// Offsets within the structures, in bytes.
struct DotnetLayout {
  uint32_t module_name = 0;
  uint32_t module_precompiled = 0;  // A module's pointer to data on its precompiled code.
  // The table of executed methods in a module's precompiled data.
  uint32_t precompiled_methods = 0;
  uint32_t dynamic_name = 0;  // The offset of the name in a dynamically made method.
  // Before .NET 9, a type begins with the module that has loaded it, which needn't define it.
  bool has_loading_module = false;
};

// `path` is that of libcoreclr.so, whose folder is named after the version. Returns nothing if the
// version isn't known.
inline std::optional<DotnetLayout> dotnet_layout(std::string_view path) {
  std::string_view folder = path.substr(0, path.rfind('/'));
  folder.remove_prefix(folder.rfind('/') + 1);
  if (folder.starts_with("8.0.")) return DotnetLayout{264, 1152, 448, 24, true};
  if (folder.starts_with("9.0.")) return DotnetLayout{264, 984, 448, 32, false};
  if (folder.starts_with("10.0.")) return DotnetLayout{192, 704, 376, 32, false};
  return std::nullopt;
}

}  // namespace alloy::pyroscope::ebpf

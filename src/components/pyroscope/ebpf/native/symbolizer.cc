#include "components/pyroscope/ebpf/native/symbolizer.h"

#include <algorithm>
#include <cstdlib>
#include <cxxabi.h>

#include <fmt/format.h>

#include "base/file.h"
#include "base/text.h"
#include "components/pyroscope/shared/own_process_id.h"
#include "components/pyroscope/shared/process_root.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t perf_map_bytes_max = 64 << 20;

// JIT code lies in anonymous memory, or in files that only exist in memory (memfd).
bool is_made_at_run_time(const MemoryRegion* region) {
  return region == nullptr || region->path.empty() || region->path.starts_with("/memfd:");
}

// Removes everything between `open` and `close`, including nested pairs.
std::string without_parts(std::string_view text, char open, char close) {
  std::string rest;
  int depth = 0;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool is_operator = rest.ends_with("operator") || rest.ends_with("operator<") ||
                             rest.ends_with("operator>") || rest.ends_with("operator-");
    if (text[i] == open && !is_operator) {
      ++depth;
    } else if (text[i] == close && depth > 0) {
      --depth;
    } else if (depth == 0) {
      rest += text[i];
    }
  }
  return depth == 0 ? rest : std::string(text);
}

}  // namespace

Demangling demangling_of(std::string_view name) {
  if (name == "simplified") return Demangling::simplified;
  if (name == "templates") return Demangling::templates;
  return name == "none" ? Demangling::none : Demangling::full;
}

std::string demangle(std::string_view name, Demangling how) {
  if (how == Demangling::none || !name.starts_with("_Z")) return std::string(name);
  int status = 0;
  const std::unique_ptr<char, void (*)(void*)> text(
      abi::__cxa_demangle(std::string(name).c_str(), nullptr, nullptr, &status), std::free);
  if (status != 0 || !text) return std::string(name);
  std::string plain = text.get();
  if (how == Demangling::full) return plain;
  plain = without_parts(plain, '(', ')');
  if (how == Demangling::simplified) plain = without_parts(plain, '<', '>');
  // Removes the "const" that follows the parameters.
  if (plain.ends_with(" const")) plain.resize(plain.size() - 6);
  return plain.empty() ? std::string(name) : plain;
}

void Symbolizer::read_compiled(Process& process, const std::set<uint64_t>& addresses) {
  const bool is_needed = std::ranges::any_of(addresses, [&](uint64_t address) {
    return is_made_at_run_time(region_at(process.regions, address));
  });
  if (!is_needed) return;
  const std::string path = fmt::format("/tmp/perf-{}.map", own_process_id(process.pid));
  const auto found = find_file_of(process.pid, path, S_IFREG);
  const ProcessFile map(found ? found->path() : std::string());
  if (map.view().size() <= perf_map_bytes_max) {
    process.compiled =
        AddressNames::read_perf_map(map.view().text(0, perf_map_bytes_max), addresses);
  }
}

Symbolizer::File* Symbolizer::file_of(const MemoryRegion& region) {
  if (region.inode == 0 || !options_.names_functions) return nullptr;
  auto known = files_.find(region.file_key);
  if (known == files_.end()) {
    if (files_.size() >= options_.files_max) return nullptr;
    known = files_.emplace(region.file_key, File()).first;
  }
  known->second.used = round_;
  return &known->second;
}

void Symbolizer::want(const Process& process, uint64_t address) {
  const MemoryRegion* region = region_at(process.regions, address);
  if (region == nullptr) return;
  File* file = file_of(*region);
  const uint64_t offset = address - region->start + region->offset;
  if (file != nullptr && file->find(offset) == nullptr) file->wanted.insert(offset);
}

const FunctionInFile* Symbolizer::File::find(uint64_t offset) const {
  const auto next = functions.upper_bound(offset);
  if (next == functions.begin()) return nullptr;
  const FunctionInFile& function = std::prev(next)->second;
  return offset < function.end ? &function : nullptr;
}

void Symbolizer::look_up_wanted(const Process& process, const MemoryRegion& region,
                                File& file) const {
  const std::vector<uint64_t> offsets(file.wanted.begin(), file.wanted.end());
  file.wanted.clear();
  const ProcessFile opened(process.pid, region);
  (void)add_functions(opened.view(), offsets, options_.go_table, file.functions);
  // Functions that weren't found aren't searched again.
  for (const uint64_t offset : offsets) {
    if (file.find(offset) != nullptr) continue;
    file.functions.try_emplace(offset, offset + 1, "");
    if (!opened.is_open()) file.unread.push_back(offset);
  }
}

Symbolizer::Function Symbolizer::find(const Process& process, uint64_t address) {
  if (const auto name = process.compiled.find(address); !name.empty())
    return {.name = std::string(name), .file = {}};
  const MemoryRegion* region = region_at(process.regions, address);
  if (region == nullptr) return {.name = "[unknown]", .file = {}};
  Function function{.name = {}, .file = region->path};
  const uint64_t offset = address - region->start + region->offset;
  if (File* file = file_of(*region)) {
    if (file->find(offset) == nullptr) {
      file->wanted.insert(offset);
      look_up_wanted(process, *region, *file);
    }
    if (const FunctionInFile* known = file->find(offset))
      function.name = demangle(known->name, options_.demangling);
  }
  if (!function.name.empty()) return function;
  const std::string_view path = region->path;
  const std::string_view file = path.substr(path.rfind('/') + 1);
  function.name = options_.shows_addresses
                      ? fmt::format("$ {} + 0x{:x}", path, offset)
                      : fmt::format("[{}]", file.empty() ? "unknown" : trim(file, "[]"));
  return function;
}

Symbolizer::Function Symbolizer::find_in_kernel(uint64_t address) {
  if (!kernel_) {
    kernel_ = std::make_unique<AddressNames>(
        AddressNames::read_kernel(read_file("/proc/kallsyms").value_or("")));
  }
  const std::string_view name = kernel_->find(address);
  return {.name = name.empty() ? "[kernel]" : std::string(name), .file = "[kernel.kallsyms]"};
}

void Symbolizer::forget_unused() {
  std::erase_if(files_, [this](const auto& file) { return file.second.used + 1 < round_; });
  for (auto& [key, file] : files_)
    for (const uint64_t offset : std::exchange(file.unread, {})) file.functions.erase(offset);
  ++round_;
}

}  // namespace alloy::pyroscope::ebpf

#include "components/prometheus/exporter/snmp/built_in.h"

#include <set>

#include <fmt/format.h>

#include "components/prometheus/exporter/snmp/module_table.h"
#include "net/grpc/compression.h"

namespace alloy::prometheus::exporter_snmp {

// The tables in modules/, which cmake/SnmpModules.cmake compresses together.
extern const std::string_view packed_modules;

namespace {

constexpr size_t tables_size_max = 16 << 20;
constexpr std::string_view table_start = "\nmodule ";  // Followed by the module's name.

std::string unpack_tables() {
  auto tables =
      net::grpc::decompress(packed_modules, net::grpc::Compression::zstd, tables_size_max);
  ASSERT(tables.has_value());
  return *std::move(tables);
}

struct Table {
  std::string_view name;
  std::string_view text;
};

std::vector<Table> find_tables(std::string_view all) {
  std::vector<Table> tables;
  for (size_t at = all.find(table_start); at != std::string_view::npos;) {
    const size_t name_start = at + table_start.size();
    const size_t name_end = all.find('\n', name_start);
    at = all.find(table_start, name_end);
    tables.push_back({.name = all.substr(name_start, name_end - name_start),
                      .text = all.substr(name_end, at - name_end)});
  }
  return tables;
}

}  // namespace

const std::map<std::string, Auth, std::less<>>& built_in_auths() {
  static const std::map<std::string, Auth, std::less<>> auths = {{"public_v1", {.version = 1}},
                                                                 {"public_v2", {.version = 2}}};
  return auths;
}

std::vector<std::string> built_in_module_names() {
  const std::string all = unpack_tables();
  std::vector<std::string> names;
  for (const Table& table : find_tables(all)) names.emplace_back(table.name);
  return names;
}

std::shared_ptr<const Module> BuiltInModules::find(std::string_view name) {
  const MutexLock lock(mutex_);
  if (const auto known = modules_.find(name); known != modules_.end()) return known->second;
  const std::string all = unpack_tables();
  for (const Table& table : find_tables(all)) {
    if (table.name != name) continue;
    auto module = read_module_table(table.text);
    ASSERT(module.has_value());
    return modules_[std::string(name)] = std::make_shared<const Module>(*std::move(module));
  }
  return nullptr;
}

Result<std::shared_ptr<const Module>> find_module(const Config& config, BuiltInModules& built_in,
                                                  const std::string& name) {
  if (const auto own = config.modules.find(name); own != config.modules.end()) return own->second;
  std::set<std::string> names;
  for (const auto& [known, module] : config.modules) names.insert(known);
  if (config.has_built_in_modules) {
    if (auto module = built_in.find(name)) return module;
    for (std::string& known : built_in_module_names()) names.insert(std::move(known));
  }
  return fail(fmt::format("Unknown module '{}'. The modules are: {}", name, fmt::join(names, ", ")),
              ErrorKind::invalid);
}

}  // namespace alloy::prometheus::exporter_snmp

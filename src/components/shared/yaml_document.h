// Reads the YAML configuration of exporters strictly into structs. Errors have line numbers and
// match those of Grafana Alloy's YAML library.
//
//   YamlErrors errors;
//   YamlMapping fields(node, "config.plain", errors);
//   fields.read("timeout", module.timeout);
//   if (const YamlNode* http = fields.find("http")) read_http(*http, module.http, errors);
//   fields.refuse_others();
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/duration.h"
#include "base/error.h"
#include "text/yaml.h"

namespace alloy {

// The errors in a document.
class YamlErrors {
 public:
  void add(size_t line, std::string_view message);
  // Records a self-contained error. The first such error is reported instead of all others.
  void refuse(std::string message);
  Result<> result() const;
  // Notes something that is accepted, but probably not what its writer meant.
  void warn(size_t line, std::string_view message);
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  std::vector<std::string> messages_;
  std::vector<std::string> warnings_;
  std::optional<std::string> refused_;
};

// These functions report invalid values in `errors`. A null or invalid value leaves `out`
// unchanged.
void read_yaml(const YamlNode& node, YamlErrors& errors, std::string& out);
void read_yaml(const YamlNode& node, YamlErrors& errors, bool& out);
void read_yaml(const YamlNode& node, YamlErrors& errors, int64_t& out);
void read_yaml(const YamlNode& node, YamlErrors& errors, double& out);
void read_yaml(const YamlNode& node, YamlErrors& errors, Duration& out);

// Reports that the node doesn't have the expected type. `type` is its name in Go.
void refuse_type(const YamlNode& node, YamlErrors& errors, std::string_view type);

template <class T>
void read_yaml(const YamlNode& node, YamlErrors& errors, std::vector<T>& out) {
  if (node.is_null()) return;
  if (!node.is_list()) return refuse_type(node, errors, "a list");
  out.clear();
  for (const auto& item : node.items) {
    T element{};
    read_yaml(item, errors, element);
    out.push_back(std::move(element));
  }
}

template <class T>
void read_yaml(const YamlNode& node, YamlErrors& errors, std::map<std::string, T>& out) {
  if (node.is_null()) return;
  if (!node.is_map()) return refuse_type(node, errors, "a map");
  out.clear();
  for (const YamlMember& member : node.members) read_yaml(member.value, errors, out[member.key]);
}

// The fields of one mapping, which belong to a struct that errors call `type`.
class YamlMapping {
 public:
  YamlMapping(const YamlNode& node, std::string_view type, YamlErrors& errors);

  // The value of a field, or null.
  const YamlNode* find(std::string_view key);
  // Reads a field into `out`, and returns whether the field exists.
  template <class T>
  bool read(std::string_view key, T& out) {
    const YamlNode* node = find(key);
    if (node != nullptr) read_yaml(*node, errors_, out);
    return node != nullptr;
  }
  YamlErrors& errors() { return errors_; }
  // Reports the fields that were never read.
  void refuse_others();

 private:
  const YamlNode& node_;
  std::string type_;
  YamlErrors& errors_;
  std::set<std::string_view> known_;
};

}  // namespace alloy

#include "components/pyroscope/ebpf/hotspot/java_names.h"

#include <algorithm>

namespace alloy::pyroscope::ebpf {
namespace {

// The classes of lambdas end with their address, which would make each process's names differ.
std::string java_class_of(std::string_view internal) {
  std::string name(internal);
  if (const size_t hidden = name.rfind("+0x"); hidden != std::string::npos)
    name.replace(hidden, std::string::npos, "+<hidden>");
  std::ranges::replace(name, '/', '.');
  return name;
}

// Removes a type from the front and returns it as in source text, or nothing if there is none.
std::string take_java_type(std::string_view& types) {
  constexpr std::string_view letters = "BCDFIJSVZ";
  constexpr std::string_view words[] = {"byte", "char",  "double", "float",  "int",
                                        "long", "short", "void",   "boolean"};
  const size_t dimensions = types.find_first_not_of('[');
  if (dimensions == std::string_view::npos) return {};
  size_t end = dimensions;
  std::string type;
  if (const size_t letter = letters.find(types[end]); letter != std::string_view::npos) {
    type = words[letter];
  } else {
    end = types.find(';');
    if (types[dimensions] != 'L' || end == std::string_view::npos) return {};
    type = java_class_of(types.substr(dimensions + 1, end - dimensions - 1));
  }
  types.remove_prefix(end + 1);
  for (size_t i = 0; i < dimensions; ++i) type += "[]";
  return type;
}

}  // namespace

std::string java_name_of(const JavaMethodName& method) {
  std::string_view types = method.signature;
  if (method.owner.empty() || method.name.empty() || !types.starts_with('(')) return {};
  types.remove_prefix(1);
  std::string parameters;
  while (!types.starts_with(')')) {
    const std::string type = take_java_type(types);
    if (type.empty()) return {};
    parameters += parameters.empty() ? type : ", " + type;
  }
  types.remove_prefix(1);
  const std::string result = take_java_type(types);
  if (result.empty() || !types.empty()) return {};
  return result + ' ' + java_class_of(method.owner) + '.' + std::string(method.name) + '(' +
         parameters + ')';
}

}  // namespace alloy::pyroscope::ebpf

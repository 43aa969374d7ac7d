// Describes each block of a planned configuration (runtime/sketch/sketch.h), with its arguments as
// a flat list of texts that show no secret.
#pragma once

#include <map>
#include <string>

#include "app/output/masked_source.h"
#include "runtime/sketch/sketch.h"

namespace alloy::app::plan {

struct Setting {
  std::string meaning;  // The value for comparisons only, since it may contain secrets.
  std::string shown;
};

struct BlockSettings {
  std::string name;                         // For example "loki.write".
  std::map<std::string, Setting> settings;  // The key is a path: "endpoint[0].url".
  bool has_hidden_components = false;       // Some components are only known at run time.
  bool has_items_from_environment = false;  // A foreach's items depend on the environment.
};

// The key is the global id, such as "foreach.a/*/loki.write.b".
using Settings = std::map<std::string, BlockSettings>;

void add_settings(const runtime::SketchedBlock& block, const FindSchema& find_schema,
                  Settings& all);

}  // namespace alloy::app::plan

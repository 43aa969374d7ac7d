// Names of keys in the arguments, which may name a database: "db3=session:*".
#pragma once

#include <string>
#include <vector>

#include "base/error.h"

namespace alloy::prometheus::exporter_redis {

struct Place {
  std::string database = "0";
  std::string name;
};

// Each text may list several key names, separated by commas. Literal separators are %-escaped.
Result<std::vector<Place>> read_places(const std::vector<std::string>& texts);

}  // namespace alloy::prometheus::exporter_redis

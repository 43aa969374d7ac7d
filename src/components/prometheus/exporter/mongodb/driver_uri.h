// Rewrites the options of a connection string that only Go's driver knows for libmongoc.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/linux/file_in_memory.h"

namespace alloy::prometheus::exporter_mongodb {

struct DriverUri {
  std::string text;
  // The certificate and its key in one file, which the library reads for each connection.
  std::unique_ptr<FileInMemory> identity;
};
// Reads the files that the string names separately.
Result<DriverUri> make_driver_uri(std::string_view uri);

}  // namespace alloy::prometheus::exporter_mongodb

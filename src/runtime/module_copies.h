// Keeps the last two good texts of an import.http on disk, for starts without its server. A load
// that is rolled back needs the older one. All functions here block.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"

namespace alloy::runtime {

// `request` identifies what was asked for; a copy only stands in for the same request.
Result<> keep_module_copy(const std::string& folder, const std::string& request,
                          const std::string& text);

struct ModuleCopy {
  std::string text;
  bool is_former = false;  // The text is the older of the two.
};
// Returns the intact copies, the newest first.
std::vector<ModuleCopy> read_module_copies(const std::string& folder, const std::string& request);

}  // namespace alloy::runtime

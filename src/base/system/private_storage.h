// Creates files that only the program's own user can read, because they contain log lines, samples
// and secrets.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy {

// Makes what is missing of a path of folders. Those that exist stay as they are. Blocks.
Result<> make_missing_folders(const std::string& path);

// Also creates missing folders, and removes other users' access to the folder if we own it.
Result<> make_private_folder(const std::string& path);

// Replaces the content of a file in one step: a crash leaves the old one or the new one. Blocks.
Result<> replace_private_file(const std::string& path, std::string_view content);

}  // namespace alloy

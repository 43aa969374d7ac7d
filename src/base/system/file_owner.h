// Makes and recognises files that only their owner can have made. Both functions block.
#pragma once

#include <string>

#include "base/error.h"

namespace alloy {

// Makes a file whose content is its own name, so that it is worthless under any other. It fails if
// the name is taken, also by a link.
Result<> make_self_named_file(const std::string& path);

// Tells whether make_self_named_file() made the file, as root or as the user of this process.
bool is_self_named_file_of_owner(const std::string& path);

}  // namespace alloy

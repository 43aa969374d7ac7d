// Parses what the printer has made of a tree.
#pragma once

#include <string>

#include "syntax/parser.h"

namespace alloy::syntax {

// Unlike parse_file(), this has no ceiling of memory: the same tree has already fitted below one.
Diagnosed<FilePointer> parse_printed(const File& original, std::string text);

}  // namespace alloy::syntax

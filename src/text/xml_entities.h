// The entities of XML: the five that it defines itself, and numbers of characters.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy {

// Fails for any other entity. Those that a document type declares are never expanded.
Result<std::string> resolve_xml_entities(std::string_view text);

}  // namespace alloy

// Texts of other encodings than UTF-8, by the names that IANA gives them.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"

namespace alloy::ottl {

// Invalid bytes become U+FFFD. A byte order mark is kept.
Result<std::string> decode_characters(std::string_view bytes, std::string_view encoding);

}  // namespace alloy::ottl

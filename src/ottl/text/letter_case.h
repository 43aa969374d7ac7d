// Converts names between camel case and snake case: SomeHttpServer, some_http_server.
#pragma once

#include <string>
#include <string_view>

namespace alloy::ottl {

// Words begin behind what is neither letter nor digit, and at a change from small to capital
// letters. The first letter is a capital.
std::string camel_case(std::string_view text);
// Letters that are not ASCII stay as they are.
std::string snake_case(std::string_view text);

}  // namespace alloy::ottl

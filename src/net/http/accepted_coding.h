// Chooses the compression of a response from the client's Accept-Encoding.
#pragma once

#include <string_view>

namespace alloy::net {

// Tells whether a client accepts `coding`, according to its Accept-Encoding (RFC 9110, section
// 12.5.3).
bool takes_coding(std::string_view accepted, std::string_view coding);

}  // namespace alloy::net

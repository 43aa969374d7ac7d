// The words for an errno that Go uses.
#pragma once

#include <string>

#include "base/error.h"

namespace alloy::net {

// Returns the C library's text in lower case, as in "connection refused".
std::string errno_text(int code);

// Tells whether a server can't listen because another socket has its address.
bool is_address_in_use(const Error& error);

}  // namespace alloy::net

// Checks tenant names for the header X-Scope-OrgID of Loki, Mimir and similar servers.
#pragma once

#include <string>
#include <string_view>

namespace alloy {

// Tells whether the name is valid in a request. The empty name, which means no tenant, is valid as
// well.
bool is_valid_tenant(std::string_view name);

// Tells whether a request can contain the name. Some servers accept more names than
// is_valid_tenant(), so they decide themselves.
bool is_tenant_sendable(std::string_view name);

// Returns the tenant in the header of a push, or an empty name unless there is exactly one valid
// tenant. The header may list several ("a|b"), each with metadata after a colon ("a:x").
std::string_view tenant_of_push(std::string_view header);

}  // namespace alloy

// Keeps a password out of the parts of a login that are shown. A parser of one syntax takes a whole
// login of another, such as "db;user=ann;password=x", for the name of a host or a database.
#pragma once

#include <string>
#include <string_view>

namespace alloy {

// Returns where the value of a setting "password" or "pwd" begins, or npos. Such a setting stands
// at the beginning of the text or behind one of the separators. If there are none, it may also end
// a longer name, such as "sslpassword".
size_t find_password_setting(std::string_view text, std::string_view separators);

// Masks all that follows a password setting, which no real host, user or database name contains.
std::string without_stray_password(std::string_view name);

// Replaces what follows an "@" in a password setting, which a URL parser would take for the host.
// It also escapes a password with an "@" and then a "/", if a port or a path follows the host.
// Without those, the URL could also mean a database with an "@" in its name.
std::string without_stray_host(std::string_view url);

}  // namespace alloy

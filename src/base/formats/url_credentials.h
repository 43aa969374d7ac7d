// Credentials within URLs within texts that people get to see.
#pragma once

#include <string>

namespace alloy {

// The text with "xxxxx" for the password of each URL in it, for a user without a password, which
// mostly is a token, and for parameters whose names speak of credentials:
// "https://ann:xxxxx@host/?tenant=a&api_key=xxxxx".
std::string hide_url_credentials(std::string text);

// The same, but the values of all parameters are hidden, whatever they are called.
std::string hide_url_secrets(std::string text);

}  // namespace alloy

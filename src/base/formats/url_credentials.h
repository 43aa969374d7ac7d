// Hides the credentials of URLs in texts that are shown to users.
#pragma once

#include <string>
#include <string_view>

namespace alloy {

// Tells whether the name of a query parameter speaks of credentials, such as "api_key".
bool names_credentials(std::string_view parameter);
// Tells whether a header carries credentials, such as "Authorization" or "X-Api-Key".
bool carries_credentials(std::string_view header);

// Returns the text with "xxxxx" for the password of each URL in it, for a user without a password,
// which mostly is a token, and for parameters whose names speak of credentials:
// "https://ann:xxxxx@host/?tenant=a&api_key=xxxxx".
std::string hide_url_credentials(std::string text);

// Works like hide_url_credentials(), but hides the values of all query parameters, and private
// keys. Errors pass through it.
std::string hide_url_secrets(std::string text);

}  // namespace alloy

// Decides which parts of an argument's value may be shown, and which are hidden as secrets.
#pragma once

#include "schema/fields.h"
#include "values/value.h"

namespace alloy {

// Returns the value of an attribute as the API may show it: with secrets in place of what the marks
// hidden() cover, also within objects, and without the credentials in URLs and headers.
Value shown_value(const Field& field, const Value& value);

// Like the overload above, for a value whose field has this secrecy mark.
Value shown_value(Secrecy secrecy, const Value& value);

// Tells whether an attribute has an address with a password or a query whose scheme was forgotten.
bool is_login_without_scheme(std::string_view attribute, std::string_view text);
// Works like hide_url_secrets() for a text that is one URL, which may lack its scheme.
std::string hide_address_secrets(std::string_view address);

// Tells whether a word of the text, such as a form parameter or JSON key, suggests credentials.
bool has_name_of_credentials(std::string_view text);

// Some arguments map the names of a request's headers or parameters to values. For these, it
// returns the test that tells from a name whether its value is a credential, and otherwise null.
using CredentialTest = bool (*)(std::string_view name);
CredentialTest credential_test_of(const Field& field);

// Tells whether a text that is no URL names a database together with a password.
bool is_login_to_database(std::string_view text);

// Tells whether the strings that are written for a field, or for a type, may be secrets.
bool may_be_secret(const Field& field);
bool may_be_secret(const MemberType& type);

}  // namespace alloy

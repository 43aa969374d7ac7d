#include "schema/hidden.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/formats/private_key_text.h"
#include "base/formats/stray_password.h"
#include "base/formats/url_credentials.h"
#include "schema/find_field.h"
#include "schema/member_access.h"
#include "values/secret.h"

namespace alloy {
namespace {

Value shown_text(Secrecy secrecy, const std::string& text) {
  switch (contains_private_key(text) ? Secrecy::whole : secrecy) {
    case Secrecy::none:
      return Value::string(hide_url_credentials(text));
    case Secrecy::url:
      return Value::string(hide_address_secrets(text));
    case Secrecy::whole:
      break;
  }
  return text.empty() ? Value::string(text) : encapsulate(Secret{text});
}

// `type` is null where no schema describes the value.
Value shown_part(const MemberType* type, Secrecy secrecy, const Value& value);

Value shown_object(const MemberType* type, Secrecy secrecy, const Object& object) {
  const bool has_fields = type != nullptr && type->kind == MemberKind::structure;
  std::vector<Object::Member> members;
  for (const auto& [key, value] : object.members()) {
    const Field* field = has_fields ? find_field(type->schema(), nullptr, key).field : nullptr;
    if (field != nullptr && secrecy == Secrecy::none)
      members.push_back({key, shown_value(*field, value)});
    else
      members.push_back({key, shown_part(type != nullptr ? type->element : type, secrecy, value)});
  }
  return Value::object(Object::ordered(std::move(members)));
}

Value shown_part(const MemberType* type, Secrecy secrecy, const Value& value) {
  while (type != nullptr && type->kind == MemberKind::optional) type = type->element;
  if (value.is_string()) return shown_text(secrecy, value.as_string());
  if (const SecretText* secret = value.secret(); secret != nullptr && !secret->is_secret()) {
    const Value shown = shown_text(secrecy, secret->text());
    return shown.is_string() ? encapsulate(OptionalSecret{shown.as_string()}) : shown;
  }
  // Lists of targets and the like are data, and may be long.
  if (secrecy == Secrecy::none && (type == nullptr || type->kind == MemberKind::custom))
    return value;
  if (value.is_object()) return shown_object(type, secrecy, *value.as_object());
  if (!value.is_array()) return value;
  std::vector<Value> elements(value.as_array()->size());
  for (size_t i = 0; i < elements.size(); ++i)
    elements[i] =
        shown_part(type != nullptr ? type->element : type, secrecy, value.as_array()->at(i));
  return Value::array(std::move(elements));
}

Value hide_credentials(const Object& by_name, CredentialTest is_credential) {
  std::vector<Object::Member> members;
  for (const auto& [name, value] : by_name.members())
    members.push_back({name, is_credential(name) ? shown_value(Secrecy::whole, value) : value});
  return Value::object(Object::ordered(std::move(members)));
}

// A request body often holds credentials, but isn't marked secret, as Grafana Alloy's API shows it.
bool is_request_body(const Field& field) {
  return field.name == "body" && field.type->kind == MemberKind::string;
}

// A URL in the path or the query doesn't give the address a scheme.
bool begins_with_scheme(std::string_view address) {
  return address.contains("://") && address.find_first_of("/?@") > address.find("://");
}

}  // namespace

bool has_name_of_credentials(std::string_view text) {
  while (!text.empty()) {
    const auto end = std::ranges::find_if_not(text, ascii::is_letter_or_digit);
    const std::string_view word(text.begin(), end);
    if (names_credentials(word)) return true;
    text.remove_prefix(std::min(word.size() + 1, text.size()));
  }
  return false;
}

CredentialTest credential_test_of(const Field& field) {
  if (field.name.ends_with("headers")) return carries_credentials;
  const bool is_query =
      field.name.ends_with("params") && without_optional(*field.type).kind == MemberKind::map;
  return is_query ? names_credentials : nullptr;
}

Value shown_value(const Field& field, const Value& value) {
  if (is_request_body(field) && value.is_string() && has_name_of_credentials(value.as_string()))
    return shown_value(Secrecy::whole, value);
  if (field.secrecy == Secrecy::none && value.is_string() &&
      is_login_without_scheme(field.name, value.as_string()))
    return shown_value(Secrecy::url, value);
  const CredentialTest test = value.is_object() ? credential_test_of(field) : nullptr;
  return shown_part(field.type, field.secrecy,
                    test != nullptr ? hide_credentials(*value.as_object(), test) : value);
}

bool is_login_without_scheme(std::string_view attribute, std::string_view text) {
  constexpr std::string_view endings[] = {"url",     "uri",    "endpoint", "addr",
                                          "address", "server", "host"};
  if (std::ranges::none_of(endings, [&](auto end) { return attribute.ends_with(end); }))
    return false;
  const bool has_user = text.contains('@') && text.find(':') < text.rfind('@');
  return (has_user || text.contains('?') || find_password_setting(text, ",;") != text.npos) &&
         !begins_with_scheme(text);
}

std::string hide_address_secrets(std::string_view address) {
  const std::string scheme = begins_with_scheme(address) ? "" : "http://";
  std::string shown = hide_url_secrets(scheme + std::string(address)).substr(scheme.size());
  return find_password_setting(shown, ",;") != shown.npos ? without_stray_password(shown) : shown;
}

Value shown_value(Secrecy secrecy, const Value& value) {
  return shown_part(nullptr, secrecy, value);
}

bool is_login_to_database(std::string_view text) {
  // MySQL has "user:password@tcp(host)/". PostgreSQL and ODBC have lists of settings.
  const size_t user_end = std::min({text.find("@tcp("), text.find("@unix("), text.find("@(")});
  if (user_end != text.npos && text.find(':') < user_end) return true;
  return find_password_setting(text, " ;\t\n") != text.npos;
}

bool may_be_secret(const Field& field) {
  return field.secrecy == Secrecy::whole || is_request_body(field) || may_be_secret(*field.type);
}

bool may_be_secret(const MemberType& type) {
  switch (type.kind) {
    case MemberKind::secret:
    case MemberKind::optional_secret:
    case MemberKind::any:
      return true;
    case MemberKind::list:
    case MemberKind::map:
    case MemberKind::optional:
      return may_be_secret(*type.element);
    case MemberKind::structure:
      return std::ranges::any_of(type.schema().fields,
                                 [](const Field& field) { return may_be_secret(field); });
    default:
      return false;
  }
}

}  // namespace alloy

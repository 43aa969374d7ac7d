#include "net/http/client/echoed_credentials.h"

#include <algorithm>
#include <array>

#include "base/formats/url_credentials.h"
#include "base/text.h"
#include "net/url.h"
#include "text/base64.h"
#include "text/hex.h"
#include "text/json_document.h"

namespace alloy::net {
namespace {

// Returns the size of `wanted`, plain or escaped, at the start of the text, or 0 if it isn't there.
// JSON encoders may escape any character, and many escape those of Base64.
size_t size_of_spelling(std::string_view text, char wanted) {
  if (text.starts_with("\\u00") && equals_ignoring_case(text.substr(4, 2), to_hex({&wanted, 1})))
    return 6;
  if (std::string_view("/\"'\\").contains(wanted) && text.starts_with(std::string{'\\', wanted}))
    return 2;
  return text.starts_with(wanted) ? 1 : 0;
}

void overwrite(std::string& body, std::string_view secret) {
  // Shorter secrets would match ordinary words.
  constexpr size_t secret_size_min = 8;
  if (secret.size() < secret_size_min) return;
  for (size_t at = 0; at < body.size(); ++at) {
    size_t end = at;
    const auto follows = [&](char wanted) {
      const size_t size = size_of_spelling(std::string_view(body).substr(end), wanted);
      end += size;
      return size > 0;
    };
    if (std::string_view(body).substr(at).starts_with(secret))
      end += secret.size();
    else if (!std::ranges::all_of(secret, follows))
      continue;
    body.replace(at, end - at, end - at, 'x');
    at = end - 1;
  }
}

// A scheme such as "Bearer" may stand in front of the secret.
void overwrite_field(std::string& body, std::string_view value) {
  const std::string_view secret = value.substr(value.rfind(' ') + 1);
  overwrite(body, value.substr(value.find(' ') + 1));
  overwrite(body, secret);
  if (!value.starts_with("Basic ")) return;
  const std::string login = decode_base64(secret, Base64Alphabet::standard).value_or("");
  overwrite(body, std::string_view(login).substr(login.find(':') + 1));
}

void overwrite_parameters(std::string& body, std::string_view query) {
  for (const std::string_view parameter : split(query, '&')) {
    const size_t sign = parameter.find('=');
    if (sign == parameter.npos || !names_credentials(parameter.substr(0, sign))) continue;
    overwrite(body, parameter.substr(sign + 1));
    overwrite(body, unescape_query(parameter.substr(sign + 1)).value_or(""));
  }
}

// Logins send their secrets as a form, or in a small JSON object.
void overwrite_login(std::string& body, const Request& request) {
  constexpr size_t login_bytes_max = 64 << 10;
  if (request.body.size() > login_bytes_max) return;
  if (request.headers.get("Content-Type").starts_with("application/x-www-form-urlencoded"))
    return overwrite_parameters(body, request.body);
  if (!request.body.starts_with('{')) return;
  if (const auto login = JsonDocument::parse(request.body))
    for (const auto& [name, value] : login->root().members())
      if (names_credentials(name)) overwrite(body, value.text());
}

// An API key may be in any header. Hiding other long values costs an error text little.
bool may_be_key(const Header& header) {
  constexpr size_t key_size_min = 16;
  constexpr std::array public_names = {"Accept",
                                       "Accept-Encoding",
                                       "Content-Type",
                                       "Date",
                                       "Host",
                                       "User-Agent",
                                       "X-Amz-Date",
                                       "X-Amz-Target",
                                       "X-Scope-OrgID",
                                       "X-Amz-Storage-Class",
                                       "X-TC-Action",
                                       "X-Acs-Action",
                                       "X-Goog-User-Project",
                                       "X-Vault-Namespace"};
  return header.value.size() >= key_size_min &&
         std::ranges::none_of(public_names, [&](std::string_view name) {
           return equals_ignoring_case(header.name, name);
         });
}

}  // namespace

void hide_echoed_secret(std::string& answer, std::string_view secret) { overwrite(answer, secret); }

void hide_echoed_credentials(std::string& answer, const Headers& sent) {
  for (const Header& header : sent) {
    const bool is_credential = names_credentials(header.name) || carries_credentials(header.name);
    if (!is_credential && !may_be_key(header)) continue;
    // In a header not known for credentials, the first word may be part of the secret.
    if (!is_credential) overwrite(answer, header.value);
    overwrite_field(answer, header.value);
  }
}

void hide_echoed_credentials(Response& response, const Request& request,
                             const HttpClientOptions& options, std::string_view authorization) {
  if ((response.status < 400 && !request.success_has_errors) || response.body.empty()) return;
  overwrite_field(response.body, authorization);
  hide_echoed_credentials(response.body, options.headers);
  hide_echoed_credentials(response.body, request.headers);
  if (const auto url = parse_url(request.url)) overwrite_parameters(response.body, url->query);
  if (response.status >= 400) overwrite_login(response.body, request);
}

}  // namespace alloy::net

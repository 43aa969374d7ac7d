#include "net/http/client/echoed_credentials.h"

#include "base/formats/url_credentials.h"
#include "base/text.h"
#include "net/url.h"
#include "text/base64.h"

namespace alloy::net {
namespace {

void overwrite(std::string& body, std::string_view secret) {
  // Shorter ones would match ordinary words.
  constexpr size_t secret_size_min = 8;
  if (secret.size() < secret_size_min) return;
  for (size_t at = 0; (at = body.find(secret, at)) != std::string::npos; at += secret.size())
    body.replace(at, secret.size(), secret.size(), 'x');
}

// A scheme such as "Bearer" may stand in front of the secret.
void overwrite_field(std::string& body, std::string_view value) {
  const std::string_view secret = value.substr(value.rfind(' ') + 1);
  overwrite(body, secret);
  if (!value.starts_with("Basic ")) return;
  const std::string login = decode_base64(secret, Base64Alphabet::standard).value_or("");
  overwrite(body, std::string_view(login).substr(login.find(':') + 1));
}

}  // namespace

void hide_echoed_credentials(Response& response, const Request& request,
                             const HttpClientOptions& options, std::string_view authorization) {
  if (response.status < 400 || response.body.empty()) return;
  overwrite_field(response.body, authorization);
  for (const Headers* headers : {&options.headers, &request.headers})
    for (const Header& header : *headers)
      if (names_credentials(header.name) || equals_ignoring_case(header.name, "Authorization"))
        overwrite_field(response.body, header.value);
  const auto url = parse_url(request.url);
  for (const std::string_view parameter : split(url ? std::string_view(url->query) : "", '&')) {
    const size_t sign = parameter.find('=');
    if (sign == parameter.npos || !names_credentials(parameter.substr(0, sign))) continue;
    overwrite(response.body, parameter.substr(sign + 1));
    overwrite(response.body, unescape_query(parameter.substr(sign + 1)).value_or(""));
  }
}

}  // namespace alloy::net

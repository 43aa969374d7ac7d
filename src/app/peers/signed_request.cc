#include "app/peers/signed_request.h"

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_text.h"
#include "text/digest.h"
#include "text/go_strings.h"
#include "text/hex.h"

namespace alloy::app {
namespace {

struct Canonical {
  std::string names;  // The names of the signed headers.
  std::string hash;
};

// Hashes the parts of a request in the form that both clouds use.
Canonical canonical_hash(const clouds::CloudRequest& request,
                         const std::map<std::string, std::string>& headers) {
  const std::string_view url = request.url;
  const size_t mark = url.find('?');
  Canonical canonical;
  std::string lines;
  for (const auto& [name, value] : headers) {
    if (!canonical.names.empty()) canonical.names += ';';
    canonical.names += name;
    lines += fmt::format("{}:{}\n", name, value);
  }
  canonical.hash =
      sha256_hex(fmt::format("{}\n/\n{}\n{}\n{}\n{}", request.method,
                             mark == std::string_view::npos ? "" : url.substr(mark + 1), lines,
                             canonical.names, sha256_hex(request.body)));
  return canonical;
}

std::string host_of(std::string_view url) {
  url.remove_prefix(url.find("//") + 2);
  return std::string(url.substr(0, url.find('/')));
}

std::string hmac(std::string_view key, std::string_view text) {
  return *from_hex(hmac_sha256_hex(key, text));
}

}  // namespace

void sign_for_alibaba(clouds::CloudRequest& request, const CloudKey& key) {
  std::map<std::string, std::string> headers = {{"host", host_of(request.url)}};
  for (const net::Header& header : request.headers) headers[to_lower(header.name)] = header.value;
  const Canonical canonical = canonical_hash(request, headers);
  const std::string signature = hmac_sha256_hex(key.secret, "ACS3-HMAC-SHA256\n" + canonical.hash);
  request.headers.add("Authorization",
                      fmt::format("ACS3-HMAC-SHA256 Credential={},SignedHeaders={},Signature={}",
                                  key.id, canonical.names, signature));
}

void sign_for_tencent(clouds::CloudRequest& request, const CloudKey& key, std::string_view service,
                      WallTime now) {
  constexpr std::string_view algorithm = "TC3-HMAC-SHA256";
  constexpr std::string_view terminator = "tc3_request";
  constexpr size_t date_size = 10;
  const std::string seconds = std::to_string(now.time_since_epoch() / 1s);
  const std::string date = format_rfc3339(now).substr(0, date_size);
  const std::string scope = fmt::format("{}/{}/{}", date, service, terminator);
  const Canonical canonical =
      canonical_hash(request, {{"content-type", std::string(request.headers.get("Content-Type"))},
                               {"host", host_of(request.url)}});
  const std::string signing_key = hmac(hmac(hmac("TC3" + key.secret, date), service), terminator);
  const std::string signature = hmac_sha256_hex(
      signing_key, fmt::format("{}\n{}\n{}\n{}", algorithm, seconds, scope, canonical.hash));
  request.headers.add("X-TC-Timestamp", seconds);
  request.headers.add("Authorization",
                      fmt::format("{} Credential={}/{}, SignedHeaders={}, Signature={}", algorithm,
                                  key.id, scope, canonical.names, signature));
}

}  // namespace alloy::app

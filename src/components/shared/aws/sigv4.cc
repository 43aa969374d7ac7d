// Signing requests for AWS
// (docs.aws.amazon.com/IAM/latest/UserGuide/reference_sigv-create-signed-request.html).
#include "components/shared/aws/sigv4.h"

#include <algorithm>
#include <map>
#include <vector>

#include "base/text.h"
#include "net/signing.h"
#include "text/digest.h"
#include "text/hex.h"

namespace alloy::aws {
namespace {

// A signature is only valid for this time and purpose.
struct Scope {
  std::string stamp;  // The time has the form "20260102T030405Z".
  std::string date;
  std::string text;  // The scope has the form "20260102/eu-west-1/s3/aws4_request".
};

Scope scope_of(const SignableRequest& request, WallTime now) {
  const auto time = std::chrono::floor<std::chrono::seconds>(now);
  const std::chrono::year_month_day day{std::chrono::floor<std::chrono::days>(time)};
  const std::chrono::hh_mm_ss clock{time - std::chrono::floor<std::chrono::days>(time)};
  Scope scope;
  scope.date = fmt::format("{:04}{:02}{:02}", static_cast<int>(day.year()),
                           static_cast<unsigned>(day.month()), static_cast<unsigned>(day.day()));
  scope.stamp = fmt::format("{}T{:02}{:02}{:02}Z", scope.date, clock.hours().count(),
                            clock.minutes().count(), clock.seconds().count());
  scope.text = fmt::format("{}/{}/{}/aws4_request", scope.date, request.region, request.service);
  return scope;
}

std::string signature_of(std::string_view canonical, const SignableRequest& request,
                         const Scope& scope, const Credentials& credentials) {
  std::string key = "AWS4" + credentials.secret_key;
  for (const std::string_view part : {std::string_view(scope.date), request.region, request.service,
                                      std::string_view("aws4_request")})
    key = net::hmac_sha256(key, part);
  return to_hex(net::hmac_sha256(key, fmt::format("AWS4-HMAC-SHA256\n{}\n{}\n{}", scope.stamp,
                                                  scope.text, sha256_hex(canonical))));
}

std::string canonical_query(const net::Url& url) {
  std::vector<std::pair<std::string, std::string>> parameters;
  for (const auto& [name, value] : net::parse_query(url.query))
    parameters.emplace_back(escape(name), escape(value));
  std::ranges::sort(parameters);
  std::string out;
  for (const auto& [name, value] : parameters)
    out += fmt::format("{}{}={}", out.empty() ? "" : "&", name, value);
  return out;
}

// Returns the headers to sign, sorted by their lower-case names and with trimmed values.
std::map<std::string, std::string> covered_headers(const SignableRequest& request,
                                                   const net::Headers& added) {
  std::map<std::string, std::string> covered;
  covered["host"] = request.url.host_field();
  for (const net::Headers* headers : {&request.headers, &added}) {
    for (const net::Header& header : *headers) {
      std::string name = header.name;
      std::ranges::transform(name, name.begin(),
                             [](char c) { return static_cast<char>(std::tolower(c)); });
      covered[name] = trim(header.value);
    }
  }
  return covered;
}

}  // namespace

std::string escape(std::string_view text, std::string_view also_plain) {
  std::string out;
  for (const char c : text) {
    const bool is_plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
                          (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.' || c == '~' ||
                          also_plain.contains(c);
    if (is_plain) {
      out += c;
    } else {
      out += fmt::format("%{:02X}", static_cast<unsigned char>(c));
    }
  }
  return out;
}

net::Headers sign(const SignableRequest& request, const Credentials& credentials, WallTime now) {
  const Scope scope = scope_of(request, now);
  net::Headers added = {{"X-Amz-Date", scope.stamp}};
  if (!credentials.session_token.empty())
    added.add("X-Amz-Security-Token", credentials.session_token);

  std::string header_lines;
  std::string names;
  for (const auto& [name, value] : covered_headers(request, added)) {
    header_lines += fmt::format("{}:{}\n", name, value);
    names += (names.empty() ? "" : ";") + name;
  }
  // All services but S3 expect the path to be escaped twice in the canonical request.
  const std::string path = request.service == "s3" ? request.url.escaped_path()
                                                   : escape(request.url.escaped_path(), "/");
  const std::string canonical =
      fmt::format("{}\n{}\n{}\n{}\n{}\n{}", request.method, path, canonical_query(request.url),
                  header_lines, names, sha256_hex(request.body));
  added.add("Authorization",
            fmt::format("AWS4-HMAC-SHA256 Credential={}/{}, SignedHeaders={}, Signature={}",
                        credentials.access_key, scope.text, names,
                        signature_of(canonical, request, scope, credentials)));
  return added;
}

std::string presign(const SignableRequest& request, const Credentials& credentials, WallTime now,
                    std::chrono::seconds lifetime) {
  const Scope scope = scope_of(request, now);
  std::vector<std::pair<std::string, std::string>> parameters = net::parse_query(request.url.query);
  parameters.emplace_back("X-Amz-Algorithm", "AWS4-HMAC-SHA256");
  parameters.emplace_back("X-Amz-Credential",
                          fmt::format("{}/{}", credentials.access_key, scope.text));
  parameters.emplace_back("X-Amz-Date", scope.stamp);
  parameters.emplace_back("X-Amz-Expires", std::to_string(lifetime.count()));
  parameters.emplace_back("X-Amz-SignedHeaders", "host");
  if (!credentials.session_token.empty())
    parameters.emplace_back("X-Amz-Security-Token", credentials.session_token);
  std::ranges::sort(parameters);
  std::string query;
  for (const auto& [name, value] : parameters)
    query += fmt::format("{}{}={}", query.empty() ? "" : "&", escape(name), escape(value));
  const std::string path = request.url.escaped_path();
  const std::string canonical =
      fmt::format("{}\n{}\n{}\nhost:{}\n\nhost\n{}", request.method, path, query,
                  request.url.host_field(), sha256_hex(request.body));
  return fmt::format("{}://{}{}?{}&X-Amz-Signature={}", request.url.scheme,
                     request.url.host_field(), path, query,
                     signature_of(canonical, request, scope, credentials));
}

}  // namespace alloy::aws

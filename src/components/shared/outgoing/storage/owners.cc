#include "components/shared/outgoing/storage/owners.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/file.h"
#include "base/text.h"
#include "net/tls/certificate_names.h"
#include "net/url.h"
#include "text/digest.h"

namespace alloy::outgoing {
namespace {

constexpr char stage_tenant_mark = '=';

bool has_all_owners(const Owners& list, const Owners& wanted) {
  std::set<std::string_view> names;
  for (const std::string& owner : list)
    for (const std::string_view name : split(owner, ':')) names.insert(name);
  return std::ranges::all_of(wanted, [&](const std::string& owner) {
    return std::ranges::any_of(split(owner, ':'), [&](auto name) { return names.contains(name); });
  });
}

}  // namespace

void add_owner(DestinationIdentity& destination, std::initializer_list<std::string_view> names) {
  std::vector<std::string> digests;
  for (const std::string_view name : names)
    if (!name.empty()) digests.push_back(sha256_hex(name).substr(0, 10));
  if (!digests.empty()) destination.owners.insert(fmt::format("{}", fmt::join(digests, ":")));
}

void add_stage_tenant(DestinationIdentity& destination, std::string_view tenant) {
  if (!tenant.empty()) destination.owners.insert(stage_tenant_mark + net::escape_query(tenant));
}

std::string describe_stage_tenants(const Owners& owners) {
  std::string text;
  for (const std::string& owner : owners)
    if (owner.starts_with(stage_tenant_mark))
      text += " for the tenant " + net::unescape_query(owner.substr(1)).value_or("");
  return text;
}

std::string_view realm_in(std::string_view token_url) {
  constexpr size_t parts_before_path = 3;
  const std::vector<std::string_view> parts = split(token_url, '/');
  for (size_t i = parts_before_path; i + 1 < parts.size(); ++i)
    if (parts[i] == "realms" || parts[i] == "tenants") return parts[i + 1];
  const bool is_first =
      parts.size() > parts_before_path + 1 && parts[parts_before_path + 1] == "oauth2";
  return is_first ? parts[parts_before_path] : "";
}

void add_subject(DestinationIdentity& destination, ClientCertificate certificate) {
  constexpr size_t chain_bytes_max = 1 << 20;
  auto& [pem, path] = certificate;
  if (!path.empty()) pem = read_file(path, chain_bytes_max).value_or("");
  const std::string subject = net::certificate_subject(pem);
  if (!subject.empty()) add_owner(destination, {subject, path});
}

OutputIdentity without_owners(OutputIdentity destinations) {
  for (DestinationIdentity& each : destinations) each.owners.clear();
  return destinations;
}

bool replaces_owner(const Owners& former, const Owners& next) {
  return !has_all_owners(former, next) && !has_all_owners(next, former);
}

}  // namespace alloy::outgoing

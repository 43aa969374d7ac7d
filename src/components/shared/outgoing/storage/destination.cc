#include "components/shared/outgoing/storage/destination.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/file.h"
#include "base/text.h"
#include "components/shared/outgoing/storage/known_destination.h"
#include "components/shared/outgoing/storage/owners.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "components/shared/outgoing/storage/ways.h"
#include "net/url.h"
#include "text/base64.h"
#include "text/digest.h"

namespace alloy::outgoing {
namespace {

// A reader key is this prefix and an instance number, followed by one line per destination.
constexpr std::string_view key_mark = "destinations ";
constexpr std::string_view released_digest_mark = " sha256:";  // Unambiguous: URLs have no spaces.
// Earlier releases stored a further owner of all destinations as a line with this name.
constexpr std::string_view released_owner_name = "~owner";

bool has_any(std::string_view text, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(words, [&](std::string_view word) { return text.contains(word); });
}

void append_to_list(std::string& list, std::string_view item) {
  if (!list.empty() && !item.empty()) list += ", ";
  list += item;
}

std::string without_credentials(net::Url url) {
  url.has_user = url.has_query = false;
  url.user.clear();
  url.password.reset();
  url.query.clear();
  return url.to_string();
}

bool has_destinations(std::string_view key) {
  return key.starts_with(key_mark) && key.contains('\t');
}

OutputIdentity parse_lines_of_key(std::string_view key) {
  if (!has_destinations(key)) return {};
  const std::vector<std::string_view> lines = split(key, '\n');
  OutputIdentity destinations;
  for (const std::string_view line : std::span(lines).subspan(1)) {
    DestinationIdentity& each = destinations.emplace_back();
    const std::vector<std::string_view> fields = split(line, '\t');
    const std::array members = {&each.name, &each.address, &each.tenant, &each.account,
                                &each.secret};
    for (size_t i = 0; i < std::min(fields.size(), members.size()); ++i)
      *members[i] = net::unescape_query(fields[i]).value_or("");
    for (size_t i = members.size(); i < fields.size(); ++i) each.owners.emplace(fields[i]);
  }
  return destinations;
}

bool is_released_owner(const DestinationIdentity& line) {
  return line.name == released_owner_name && line.address.empty();
}

}  // namespace

void DestinationIdentity::add_url(std::string_view url) {
  const auto parsed = net::parse_url(url);
  if (!parsed) {
    // An address such as 10.0.0.1:4317 is no URL.
    return append_to_list(address,
                          url.contains('@') ? sha256_hex(url).substr(0, 16) : std::string(url));
  }
  append_to_list(address, without_credentials(*parsed));
  // VictoriaMetrics and others have the number of the tenant in the path.
  for (const std::string_view part : split(parsed->path, '/'))
    if (part.find_first_not_of("0123456789:") == std::string_view::npos) add_tenant(part);
  add_account(parsed->user);
  add_secret(parsed->password.value_or(""));
  for (const auto& [parameter, value] : net::parse_query(parsed->query))
    add_header(parameter, value);
}

void DestinationIdentity::add_header(std::string_view header, std::string_view value) {
  if (value.empty()) return;
  const std::string lower = ascii::lower(header);
  constexpr std::string_view basic = "Basic ";
  if (lower == "authorization" && value.starts_with(basic)) {
    const auto pair = decode_base64(value.substr(basic.size()), Base64Alphabet::standard);
    if (pair && pair->contains(':')) add_account(pair->substr(0, pair->find(':')));
  }
  // Mistaking a header for a tenant header is safe: at worst a backlog stays on the disk.
  if (has_any(lower, {"tenant", "org", "account", "project", "team", "dataset", "customer"}) &&
      !has_any(lower, {"token", "key", "secret", "password"})) {
    return add_tenant(value);
  }
  add_secret(fmt::format("{}: {}", lower, value));
}

void DestinationIdentity::add_tenant(std::string_view text) { append_to_list(tenant, text); }

void DestinationIdentity::add_account(std::string_view user) { append_to_list(account, user); }

// The digest is too short to give the secret away.
void DestinationIdentity::add_secret(std::string_view text) {
  if (text.empty()) return;
  const std::string before = secret.substr(0, secret.find(token_file_mark));
  secret.replace(0, before.size(), sha256_hex(before + std::string(text)).substr(0, 10));
}

OutputIdentity with_shared_owners(OutputIdentity destinations) {
  DestinationIdentity all;
  std::set<std::string> tenants;
  // Equal accounts are numbered, so that replacing just one of them counts as a change.
  std::map<std::string, size_t> copies;
  for (DestinationIdentity each : destinations) {
    all.owners.merge(each.owners);
    if (!each.account.empty() && !each.account.contains(owner_to_come_mark))
      add_owner(all, {fmt::format("{} {}", each.account, copies[each.account]++)});
    if (!each.secret.empty()) add_owner(all, {each.address, each.account, each.secret});
    if (!each.tenant.empty()) tenants.insert(each.tenant);
    for (const std::string_view name : names_in_path(each.address))
      if (each.tenant.empty()) add_owner(all, {name});
  }
  for (DestinationIdentity& each : destinations) {
    each.tenant = fmt::format("{}", fmt::join(tenants, ", "));
    each.owners = all.owners;
  }
  return as_one_backend(std::move(destinations));
}

std::string owner_to_come_in(std::string_view missing_file) {
  return fmt::format("{}{}>", owner_to_come_mark, missing_file);
}

std::string owner_to_come_in_empty(std::string_view file) {
  return fmt::format("{}{}>", empty_file_mark, file);
}

void add_token_file(DestinationIdentity& destination, const std::string& path) {
  constexpr size_t token_bytes_max = 1 << 20;
  if (path.empty()) return;
  DestinationIdentity file;
  file.add_secret(trim(read_file(path, token_bytes_max).value_or("")));
  destination.secret += token_file_mark;
  destination.secret += file.secret.empty() ? unknown_token : file.secret;
}

std::vector<std::string> reader_keys_of(std::span<const OutputIdentity> outputs) {
  std::vector<std::string> keys;
  std::map<std::string, size_t> copies;
  for (OutputIdentity output : outputs) {
    for (DestinationIdentity& each : output) each.way = {};
    std::string lines;
    for (const DestinationIdentity& each : std::set(output.begin(), output.end())) {
      lines += fmt::format("\n{}\t{}\t{}\t{}\t{}", net::escape_query(each.name),
                           net::escape_query(each.address), net::escape_query(each.tenant),
                           net::escape_query(each.account), each.secret);
      for (const std::string& owner : each.owners) lines += '\t' + owner;
    }
    keys.push_back(fmt::format("{}{}{}", key_mark, copies[lines]++, lines));
  }
  return keys;
}

std::string describe_reader(std::string_view key) {
  std::vector<std::string> texts;
  for (const KnownDestination& each : parse_reader_key(key)) {
    texts.push_back(each.address.empty() ? each.name : each.address);
    if (!each.tenant.empty()) texts.back() += " for the tenant " + each.tenant;
    if (!each.account.empty()) texts.back() += " as " + each.account;
    texts.back() += describe_stage_tenants(each.owners);
  }
  return fmt::format("{}", fmt::join(texts, " and "));
}

std::string shown_reader(const StoredData* stored, std::string_view key) {
  const std::string any(any_stored_destination);
  const std::string shown = stored != nullptr ? stored->masked(any) : any;
  return shown == any ? describe_reader(key) : shown;
}

std::string released_reader_key(std::string_view name, std::string_view url, size_t copy) {
  const auto parsed = net::parse_url(url);
  if (parsed && !parsed->has_user && !parsed->has_query)
    return fmt::format("{}\n{}\n{}", name, url, copy);
  return fmt::format("{}\n{}{}{}\n{}", name, parsed ? without_credentials(*parsed) : "",
                     released_digest_mark, sha256_hex(url).substr(0, 16), copy);
}

std::string reader_key_of(const OutputIdentity& output) { return reader_keys_of({&output, 1})[0]; }

OutputIdentity destinations_of_reader(std::string_view key) {
  OutputIdentity all = parse_lines_of_key(key);
  std::erase_if(all, is_released_owner);
  return all;
}

DestinationIdentity destination_of_reader(std::string_view key) {
  const std::vector<KnownDestination> all = parse_reader_key(key);
  return all.empty() ? DestinationIdentity() : without_owners({all.front()}).front();
}

std::vector<KnownDestination> parse_reader_key(std::string_view key) {
  if (!has_destinations(key)) {
    const std::vector<std::string_view> lines = split(key, '\n');
    KnownDestination released{.is_released = true};
    if (lines.size() == 3) released.name = lines[0];
    const std::string_view url = lines.size() == 3 ? lines[1] : key;
    released.add_url(url.substr(0, url.find(released_digest_mark)));
    return {released};
  }
  const OutputIdentity lines = parse_lines_of_key(key);
  std::vector<KnownDestination> destinations;
  for (const DestinationIdentity& line : lines) {
    if (is_released_owner(line)) continue;
    KnownDestination& each = destinations.emplace_back(KnownDestination{line});
    for (const DestinationIdentity& owner : lines | std::views::filter(is_released_owner)) {
      add_stage_tenant(each, owner.tenant);
      if (!owner.account.contains(owner_to_come_mark)) add_owner(each, {owner.account});
    }
    if (const size_t mark = each.secret.find(token_file_mark); mark != std::string::npos) {
      each.token_in_file = each.secret.substr(mark + 1);
      each.secret.resize(mark);
    }
  }
  return destinations;
}

std::string as_last_released(const std::string& key) {
  const std::vector<std::string_view> lines = split(key, '\n');
  if (has_destinations(key) || lines.size() != 3 || key.contains(released_digest_mark)) return key;
  const std::string first_copy = released_reader_key(lines[0], lines[1], 0);
  return first_copy.substr(0, first_copy.size() - 1) + std::string(lines[2]);
}

// Other fields of the key are escaped, so they never contain `token_file_mark`.
std::string without_token_files(std::string key) {
  if (!has_destinations(key)) return key;
  for (size_t at = 0; (at = key.find(token_file_mark, at)) != std::string::npos;)
    key.erase(at, key.find('\n', at) - at);
  return key;
}

// Gateways put the tenant's name between API words, as in /api/metrics/team-a/receive. The path
// before the first API word is the route of a proxy.
std::set<std::string_view> names_in_path(std::string_view address) {
  static const std::vector<std::string_view> api_words = split(
      "api cortex insert logs loki metrics mimir opentelemetry org orgs otel otlp projects prom "
      "prometheus push receive tenant tenants traces v1 v2 workspaces write",
      ' ');
  constexpr size_t parts_before_path = 3;
  const std::vector<std::string_view> parts = split(address, '/');
  if (address.starts_with("projects/")) return {parts[1]};  // The project of a Pub/Sub topic.
  std::set<std::string_view> names;
  for (size_t i = parts_before_path + 1; i < parts.size(); ++i) {
    // The last path segment is only a name if it follows a word such as "push".
    const bool may_be_name = i + 1 < parts.size()
                                 ? contains(api_words, parts[i - 1])
                                 : has_any(parts[i - 1], {"push", "receive", "write", "tenant"});
    if (may_be_name && !contains(api_words, parts[i])) names.insert(parts[i]);
  }
  return names;
}

}  // namespace alloy::outgoing

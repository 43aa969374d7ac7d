#include "components/shared/outgoing/storage/destination.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <ranges>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/file.h"
#include "base/text.h"
#include "components/shared/outgoing/storage/owners.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "components/shared/outgoing/storage/ways.h"
#include "net/url.h"
#include "text/base64.h"
#include "text/digest.h"

namespace alloy::outgoing {
namespace {

// A key is this mark with the number of the copy, and then a line for each destination.
constexpr std::string_view key_mark = "destinations ";
constexpr std::string_view released_digest_mark = " sha256:";  // No URL contains a space.
// Earlier releases stored a further owner of all destinations as a line with this name.
constexpr std::string_view released_owner_name = "~owner";
constexpr std::string_view unknown_token = "?";
constexpr std::string_view owner_to_come_mark = "<in ";
constexpr std::string_view empty_file_mark = "<in the empty file ";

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

// Describes a destination in a stored key. Earlier releases didn't store its tenant and account.
struct KnownDestination : DestinationIdentity {
  bool is_released = false;
  std::string token_in_file = {};  // The digest is empty if there is no token file.
  auto operator<=>(const KnownDestination&) const = default;
};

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

// Converts a key of the first release, which stored whole URLs, to the later released form.
std::string as_last_released(const std::string& key) {
  const std::vector<std::string_view> lines = split(key, '\n');
  if (has_destinations(key) || lines.size() != 3 || key.contains(released_digest_mark)) return key;
  const std::string first_copy = released_reader_key(lines[0], lines[1], 0);
  return first_copy.substr(0, first_copy.size() - 1) + std::string(lines[2]);
}

// Removes the digests of token files. Other fields are escaped, so they never contain the mark.
std::string without_token_files(std::string key) {
  if (!has_destinations(key)) return key;
  for (size_t at = 0; (at = key.find(token_file_mark, at)) != std::string::npos;)
    key.erase(at, key.find('\n', at) - at);
  return key;
}

using Rule = bool (*)(const KnownDestination& former, const KnownDestination& next);

// Gateways put the tenant's name between API words, as in /api/metrics/team-a/receive. The path
// before the first API word is the route of a proxy.
std::set<std::string_view> names_in_path(std::string_view address) {
  static const std::vector<std::string_view> api_words = split(
      "api cortex insert logs loki metrics mimir opentelemetry org orgs otel otlp projects prom "
      "prometheus push receive tenant tenants traces v1 v2 workspaces write",
      ' ');
  constexpr size_t parts_before_path = 3;
  const std::vector<std::string_view> parts = split(address, '/');
  if (address.starts_with("projects/")) return {parts[1]};  // This is a topic of Pub/Sub.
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

bool has_same_owner(const KnownDestination& former, const KnownDestination& next) {
  if (former.is_released) return true;
  if (replaces_owner(former.owners, next.owners)) return false;
  if (former.tenant != next.tenant || former.account != next.account) return false;
  if (!former.tenant.empty() && !former.address.starts_with("projects/")) return true;
  // A name that is only added to or removed from the path is a prefix or a corrected typo.
  const auto before = names_in_path(former.address);
  const auto after = names_in_path(next.address);
  return std::ranges::includes(before, after) || std::ranges::includes(after, before);
}
bool has_same_address(const KnownDestination& former, const KnownDestination& next) {
  return !former.address.empty() && former.address == next.address;
}
// Without an account name, only the token tells two accounts apart.
bool is_same_destination(const KnownDestination& former, const KnownDestination& next) {
  return !former.is_released && has_same_address(former, next) && has_same_owner(former, next) &&
         (former.secret == next.secret || !former.account.empty());
}
bool is_identical(const KnownDestination& former, const KnownDestination& next) {
  return former == next;
}
bool is_unchanged(const KnownDestination& former, const KnownDestination& next) {
  KnownDestination adjusted = former;
  adjusted.owners = next.owners;
  return adjusted == next && !replaces_owner(former.owners, next.owners);
}
// A name such as "default" says nothing about an account.
bool has_other_server_and_token(const DestinationIdentity& former,
                                const DestinationIdentity& next) {
  return former.account.empty() && !former.secret.empty() && former.secret != next.secret &&
         former.address != next.address;
}
bool has_other_token_in_file(const KnownDestination& former, const KnownDestination& next) {
  return former.account.empty() && former.address != next.address && !next.token_in_file.empty() &&
         (former.token_in_file != next.token_in_file || next.token_in_file == unknown_token);
}
bool has_kept_name(const KnownDestination& former, const KnownDestination& next) {
  return !former.name.empty() && former.name == next.name && has_same_owner(former, next) &&
         (former.is_released || !has_other_server_and_token(former, next)) &&
         !has_other_token_in_file(former, next);
}
bool has_new_secret(const KnownDestination& former, const KnownDestination& next) {
  const bool has_other_name =
      !former.name.empty() && !next.name.empty() && former.name != next.name;
  return has_same_address(former, next) && has_same_owner(former, next) && !has_other_name;
}
// The backend has answered 401, and the user has added the credentials that it wants.
bool has_first_login(const KnownDestination& former, const KnownDestination& next) {
  return has_same_address(former, next) && former.name == next.name &&
         former.tenant == next.tenant && former.account.empty() &&
         !replaces_owner(former.owners, next.owners) &&
         (former.secret.empty() || former.secret == next.secret);
}
bool has_moved(const KnownDestination& former, const KnownDestination& next) {
  if (former.is_released) return former.name.empty();
  return former.name.empty() && next.name.empty() && has_same_owner(former, next) &&
         former.secret == next.secret && !has_other_token_in_file(former, next);
}
// Returns how many placeholder owners of the first list are resolved in the second, or nothing if
// the lists differ in any other way.
std::optional<size_t> count_learned(std::string_view before, std::string_view after) {
  const auto only_in = [](std::string_view list, std::string_view other) {
    std::set<std::string_view> owners;
    for (const std::string_view each : split(list, ',')) owners.insert(trim(each));
    for (const std::string_view each : split(other, ',')) owners.erase(trim(each));
    owners.erase("");
    return owners;
  };
  const auto is_to_come = [](std::string_view each) {
    return each.starts_with(owner_to_come_mark);
  };
  const auto gone = only_in(before, after);
  const auto added = only_in(after, before);
  const bool fits = added.size() <= gone.size() && std::ranges::all_of(gone, is_to_come) &&
                    std::ranges::none_of(added, is_to_come);
  return fits ? std::optional(gone.size()) : std::nullopt;
}
bool has_learned_owner(const KnownDestination& former, const KnownDestination& next) {
  const auto tenants = count_learned(former.tenant, next.tenant);
  const auto accounts = count_learned(former.account, next.account);
  return former.address == next.address && former.name == next.name && tenants && accounts &&
         *tenants + *accounts > 0 && !replaces_owner(former.owners, next.owners);
}
// Earlier releases stored nothing for an owner whose file was missing.
bool was_stored_without_owner(const KnownDestination& former, const KnownDestination& next) {
  return has_learned_owner(next, former) &&
         (former.tenant.empty() || former.tenant == next.tenant) &&
         (former.account.empty() || former.account == next.account);
}
bool is_anyone(const KnownDestination&, const KnownDestination&) { return true; }

std::span<const Rule> rules_of(Inheritance inheritance) {
  static constexpr Rule all[] = {
      is_identical,    is_unchanged,      is_same_destination,      has_kept_name, has_new_secret,
      has_first_login, has_learned_owner, was_stored_without_owner, has_moved,     is_anyone};
  static constexpr Rule strict[] = {is_identical, is_unchanged, is_same_destination};
  if (inheritance == Inheritance::same_destination) return strict;
  return std::span(all).first(std::size(all) - (inheritance == Inheritance::by_command ? 0 : 1));
}

// Maps each destination that has no match yet to the outputs that lead to it.
using Unmatched = std::map<KnownDestination, std::vector<size_t>>;

void match_by(Rule rule, Unmatched& former, Unmatched& next,
              std::vector<std::vector<size_t>>& heirs) {
  for (auto each = former.begin(); each != former.end();) {
    const auto suits = [&](const auto& other) { return rule(each->first, other.first); };
    const auto found = std::ranges::find_if(next, suits);
    const auto is_rival = [&](const auto& other) { return rule(other.first, found->first); };
    if (found == next.end() || std::ranges::count_if(next, suits) > 1 ||
        std::ranges::count_if(former, is_rival) > 1) {
      ++each;
      continue;
    }
    for (const size_t reader : each->second)
      for (const size_t output : found->second)
        if (!contains(heirs[reader], output)) heirs[reader].push_back(output);
    next.erase(found);
    each = former.erase(each);
  }
}

// Returns the former and the next destinations that no rule matches.
std::pair<Unmatched, Unmatched> unmatched(const std::vector<std::string>& former,
                                          const std::vector<std::string>& next,
                                          std::span<const Rule> rules) {
  const auto destinations_in = [](const std::vector<std::string>& keys) {
    Unmatched all;
    for (const std::string& key : keys)
      for (const KnownDestination& each : parse_reader_key(key))
        if (!each.is_released) all.try_emplace(each);
    return all;
  };
  std::pair left(destinations_in(former), destinations_in(next));
  std::vector<std::vector<size_t>> no_readers;
  for (const Rule each : rules) match_by(each, left.first, left.second, no_readers);
  return left;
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

OutputIdentity with_shared_owners(OutputIdentity destinations) {
  DestinationIdentity all;
  std::set<std::string> tenants;
  // Equal accounts are numbered, since another may take the place of one of them.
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

bool may_turn_into(std::string_view key, std::string_view known_key) {
  static const std::string stored_mark = net::escape_query(owner_to_come_mark);
  const auto copy_of = [](std::string_view each) { return each.substr(0, each.find('\n')); };
  const auto fits = [](const KnownDestination& waiting, const KnownDestination& known) {
    return is_unchanged(waiting, known) ||
           (has_learned_owner(waiting, known) && !was_stored_without_owner(known, waiting));
  };
  return key.contains(stored_mark) && !key.contains(net::escape_query(empty_file_mark)) &&
         copy_of(key) == copy_of(known_key) &&
         std::ranges::equal(parse_reader_key(key), parse_reader_key(known_key), fits);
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

bool is_served_by(std::string_view key, std::span<const std::string> others) {
  std::vector<KnownDestination> served;
  for (const std::string& other : others)
    std::ranges::move(parse_reader_key(other), std::back_inserter(served));
  return std::ranges::all_of(parse_reader_key(key), [&](const KnownDestination& each) {
    return each.is_released || std::ranges::any_of(served, [&](const KnownDestination& other) {
             return is_unchanged(each, other) || is_same_destination(each, other);
           });
  });
}

bool has_replacement(const std::vector<std::string>& former, const std::vector<std::string>& next) {
  if (former == next) return false;
  const auto [former_left, next_left] = unmatched(former, next, rules_of(Inheritance::same_owner));
  return !former_left.empty() && !next_left.empty();
}

bool changes_owner(const OutputIdentity& former, const OutputIdentity& next) {
  if (former == next) return false;
  const auto [former_left, next_left] = unmatched({reader_key_of(former)}, {reader_key_of(next)},
                                                  std::array{is_identical, is_unchanged});
  for (const KnownDestination& gone : former_left | std::views::keys) {
    for (const KnownDestination& added : next_left | std::views::keys) {
      // A new token for an endpoint of the same name counts as a renewal, not as a new owner.
      const bool is_other_token =
          gone.account.empty() && gone.name != added.name &&
          (gone.secret != added.secret || gone.token_in_file != added.token_in_file);
      if (is_other_token || has_other_server_and_token(gone, added) ||
          has_other_token_in_file(gone, added) || !has_same_owner(gone, added))
        return true;
    }
  }
  return false;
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

std::vector<std::vector<size_t>> find_heirs(std::span<const std::string> former_keys,
                                            std::span<const NextOutput> next, Inheritance rule) {
  if (rule == Inheritance::by_command && former_keys.size() == 1 && next.size() == 1) return {{0}};
  std::vector<std::vector<size_t>> heirs(former_keys.size());
  std::vector<bool> is_taken(next.size());
  Unmatched former_left;
  Unmatched next_left;
  for (size_t reader = 0; reader < former_keys.size(); ++reader) {
    const std::string& key = former_keys[reader];
    const std::string released = rule == Inheritance::same_destination ? "" : as_last_released(key);
    for (size_t output = 0; output < next.size(); ++output) {
      if (without_token_files(next[output].key) != without_token_files(key) &&
          !contains(next[output].released_keys, released))
        continue;
      heirs[reader].push_back(output);
      is_taken[output] = true;
    }
    if (!heirs[reader].empty()) continue;
    for (const KnownDestination& each : parse_reader_key(key)) former_left[each].push_back(reader);
  }
  for (size_t output = 0; output < next.size() && !former_left.empty(); ++output) {
    if (is_taken[output]) continue;
    for (const KnownDestination& each : parse_reader_key(next[output].key))
      next_left[each].push_back(output);
  }
  for (const Rule each : rules_of(rule)) match_by(each, former_left, next_left, heirs);
  return heirs;
}

}  // namespace alloy::outgoing

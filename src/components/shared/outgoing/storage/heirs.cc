// Matches former destinations to present ones, by rules from the most certain to the least.
#include <algorithm>
#include <map>
#include <optional>
#include <ranges>

#include "base/contains.h"
#include "base/text.h"
#include "components/shared/outgoing/storage/known_destination.h"
#include "components/shared/outgoing/storage/owners.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "net/url.h"

namespace alloy::outgoing {
namespace {

using Rule = bool (*)(const KnownDestination& former, const KnownDestination& next);

bool has_same_owner(const KnownDestination& former, const KnownDestination& next) {
  if (former.is_released) return true;
  if (replaces_owner(former.owners, next.owners)) return false;
  if (former.tenant != next.tenant || former.account != next.account) return false;
  if (!former.tenant.empty() && !former.address.starts_with("projects/")) return true;
  // A name that is only added to or removed from the URL path is taken for a prefix or a typo fix.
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
// A generic name such as "default" doesn't identify an account.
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
// Tells whether the destination only gained its first credentials, as users add them after a 401.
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
// Earlier releases stored no tenant or account if the file that names it was missing.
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

}  // namespace alloy::outgoing

#include "components/shared/outgoing/storage/shared_backlogs.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/contains.h"
#include "components/shared/outgoing/storage/owners.h"
#include "components/shared/outgoing/storage/served_by.h"

namespace alloy::outgoing {
namespace {

using queue::Cursor;

// This number stands for all destinations that are added later.
constexpr uint64_t any_newcomer = 0;

Cursor earlier_of(const Cursor& one, const Cursor& other) {
  return one.sequence < other.sequence ? one : other;
}

// Returns the first record of a reader that a destination has yet to get.
Cursor first_owed(const queue::Log& log, const std::string& key, uint64_t destination) {
  for (const queue::Withheld& each : log.withheld_by(key))
    if (each.destination == destination) return each.until;
  return log.position_of(key);
}

std::set<uint64_t> numbers_in(const std::string& key) {
  std::set<uint64_t> numbers;
  for (const DestinationIdentity& each : destinations_of_reader(key))
    numbers.insert(number_of(each));
  return numbers;
}

struct Renumbering {
  uint64_t from;
  uint64_t to;
};
// Adds aliases for all ids that a destination has had in a former queue reader.
void add_aliases(const queue::Log& log, const std::string& former, Renumbering change,
                 std::vector<queue::Withheld>& withheld) {
  std::vector<queue::Withheld> known = log.withheld_by(former);
  std::erase_if(known,
                [&](const auto& each) { return !is_alias_for(each.destination, change.from); });
  if (log.position_of(former) != log.end()) known.push_back({change.from, log.end()});
  for (const auto& [number, until] : known)
    if (const uint64_t alias = alias_of(number, change.to); alias != change.to)
      withheld.push_back({alias, until});
}

// Returns the destinations of the readers that aren't among the `unchanged` ones.
OutputIdentity changed_destinations(const std::vector<std::string>& keys,
                                    const std::vector<std::string>& unchanged) {
  std::set<DestinationIdentity> all;
  for (const std::string& key : keys)
    if (!contains(unchanged, key))
      std::ranges::move(destinations_of_reader(key), std::inserter(all, all.end()));
  return {all.begin(), all.end()};
}

// The name of a writer behind otelcol.exporter.loki or .prometheus ends with the exporter's name.
std::string_view exporter_of(const DestinationIdentity& destination) {
  return std::string_view(destination.name).substr(destination.name.rfind(' ') + 1);
}

}  // namespace

SharedBacklogs::SharedBacklogs(const std::vector<std::string>& former,
                               const std::vector<std::string>& next, Content content) {
  for (const std::string& key : next) next_.merge(numbers_in(key));
  const OutputIdentity before = changed_destinations(former, next);
  const OutputIdentity after = changed_destinations(next, former);
  std::vector<std::string> keys;
  std::vector<NextOutput> outputs;
  for (const DestinationIdentity& each : before) keys.push_back(reader_key_of({each}));
  for (const DestinationIdentity& each : after) outputs.push_back({reader_key_of({each}), {}});
  auto heirs = find_heirs(keys, outputs, Inheritance::same_owner);
  // A standby shared by two failovers appears twice, with the owners of each. Keys stored by
  // earlier releases list it once.
  for (size_t heir = 0; heir < after.size(); ++heir) {
    if (std::ranges::any_of(heirs, [&](const auto& each) { return contains(each, heir); }))
      continue;
    const OutputIdentity plain = without_owners({after[heir]});
    const auto found = std::ranges::find(before, plain.front());
    if (found != before.end() && !next_.contains(number_of(*found)))
      heirs[static_cast<size_t>(found - before.begin())].push_back(heir);
  }
  OutputIdentity left;
  std::set<std::string_view> with_totals;
  for (size_t i = 0; i < before.size(); ++i) {
    const uint64_t number = number_of(before[i]);
    for (const size_t heir : heirs[i]) predecessors_.emplace(number_of(after[heir]), number);
    if (next_.contains(number)) predecessors_.emplace(number, number);
    if (heirs[i].empty() && !next_.contains(number) && !before[i].address.empty()) {
      left.push_back(before[i]);
    } else if (content == Content::other &&
               before[i].name.contains("otelcol.exporter.prometheus.")) {
      with_totals.insert(exporter_of(before[i]));
    }
  }
  // These writers get totals computed from spans and logs, so a returning backlog would count
  // twice.
  for (const DestinationIdentity& each : left)
    if (!with_totals.contains(exporter_of(each))) gone_.insert(number_of(each));
  for (const DestinationIdentity& each : gone_.empty() ? OutputIdentity() : after) {
    const bool was_only_named =
        contains(before, DestinationIdentity{.name = std::string(exporter_of(each))});
    if (!each.address.empty() && !was_only_named && !predecessors_.contains(number_of(each)))
      replacements_.insert(number_of(each));
  }
}

std::vector<queue::Withheld> SharedBacklogs::withheld_by(
    const queue::Log& log, const std::string& heir, const std::vector<std::string>& former) const {
  std::vector<queue::Withheld> withheld;
  if (next_.empty()) {
    // An exporter only withholds records in a log that it has inherited from a removed processor.
    const auto from = numbers_in(former.front());
    const auto to = numbers_in(heir);
    if (from.size() == 1 && to.size() == 1 && !log.withheld_by(former.front()).empty())
      add_aliases(log, former.front(), {*from.begin(), *to.begin()}, withheld);
    return withheld;
  }
  std::map<uint64_t, Cursor> until;
  std::map<std::string, std::set<uint64_t>> former_numbers;
  Cursor slowest = log.position_of(heir);
  for (const queue::Withheld& each : log.withheld_by(heir)) until[each.destination] = each.until;
  for (const std::string& key : former) {
    former_numbers[key] = numbers_in(key);
    slowest = earlier_of(slowest, log.position_of(key));
    for (const queue::Withheld& each : log.withheld_by(key))
      if (std::ranges::none_of(former_numbers[key],
                               std::bind_front(is_alias_for, each.destination)))
        until[each.destination] = each.until;
  }
  // Earlier releases computed a destination's number without its additional owners.
  for (const DestinationIdentity& each : destinations_of_reader(heir))
    if (const auto found = until.find(number_of(without_owners({each}).front()));
        found != until.end())
      until.try_emplace(number_of(each), found->second);
  // If a removed destination returns, it gets these records from its own reader.
  for (const uint64_t number : gone_) until[number] = log.end();
  for (const uint64_t number : numbers_in(heir)) {
    // A newly added destination gets the backlog too, since routes may now lead the data there.
    if (!predecessors_.contains(number) && !replacements_.contains(number) &&
        !until.contains(any_newcomer))
      continue;
    Cursor first = first_owed(log, heir, number);
    for (auto [each, end] = predecessors_.equal_range(number); each != end; ++each)
      for (const auto& [key, numbers] : former_numbers)
        if (numbers.contains(each->second)) {
          first = earlier_of(first, first_owed(log, key, each->second));
          add_aliases(log, key, {each->second, number}, withheld);
        }
    until[number] = first;
  }
  // Several former readers may have the same destination alias; the furthest cursor wins.
  for (const auto& [alias, cursor] : std::exchange(withheld, {}))
    if (cursor.sequence > until[alias].sequence) until[alias] = cursor;
  for (const auto& [number, cursor] : until)
    if (cursor.sequence > slowest.sequence) withheld.push_back({number, cursor});
  return withheld;
}

std::string SharedBacklogs::split_off(queue::Log& log, const std::string& former) const {
  if (gone_.empty() || undivided_.contains(former)) return {};
  OutputIdentity gone = destinations_of_reader(former);
  std::erase_if(gone, [&](const auto& each) { return !gone_.contains(number_of(each)); });
  const std::string key = reader_key_of(gone);
  Cursor first = log.end();
  for (const DestinationIdentity& each : gone)
    first = earlier_of(first, first_owed(log, former, number_of(each)));
  if (key == former || first.sequence >= log.position_of(key).sequence) return {};
  log.remove_reader(key);
  std::vector<queue::Withheld> withheld = log.withheld_by(former);
  withheld.push_back({any_newcomer, log.end()});
  const std::set<uint64_t> sharing = numbers_in(former);
  for (const auto& [heir, predecessor] : predecessors_)
    if (sharing.contains(predecessor)) withheld.push_back({copy_mark_of(heir), log.end()});
  log.withhold(key, std::move(withheld));
  log.add_reader(key, former);
  log.pass_over(key, first);
  return key;
}

void SharedBacklogs::withhold_from_others(queue::Log& log, const std::string& key) const {
  const std::set<uint64_t> own = numbers_in(key);
  if (own.empty() || next_.empty() || log.position_of(key) == log.end()) return;
  std::vector<queue::Withheld> withheld = log.withheld_by(key);
  std::set<uint64_t> others = next_;
  // With several destinations, some of the backlog may be routable only to a new one. Also, if only
  // an exporter's input name was stored, the writers behind it look like new destinations.
  const DestinationIdentity first = destination_of_reader(key);
  if (own.size() == 1 && !(first.address.empty() && first.name.ends_with(".input")))
    others.insert(any_newcomer);
  for (const uint64_t number : others) {
    if (own.contains(number)) continue;
    std::erase_if(withheld, [&](const auto& each) { return each.destination == number; });
    withheld.push_back({number, log.end()});
  }
  log.withhold(key, std::move(withheld));
}

}  // namespace alloy::outgoing

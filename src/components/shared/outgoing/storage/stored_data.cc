#include "components/shared/outgoing/storage/stored_data.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <ranges>
#include <set>
#include <utility>

#include "base/text.h"
#include "components/shared/outgoing/storage/label_shift.h"
#include "components/shared/outgoing/storage/queue_store.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "services/unowned_mark.h"

namespace alloy::outgoing {
namespace {

std::string_view last_part_of(std::string_view path) { return path.substr(path.rfind('/') + 1); }

// Removes the foreach items from the name of a component family.
std::string without_items(const std::string& family) {
  return family.substr(0, family.find("/foreach_"));
}

// Tells whether two component families differ only in their foreach items, so that destinations may
// move between them.
bool is_kin(const std::string& family, const std::string& other) {
  return without_items(family) == without_items(other);
}

// Returns the key that lists the writers of all removed foreach items.
std::string key_of_former_items(const std::string& family) { return without_items(family) + "/*"; }

// Counts the equal path segments of two component folders, compared from their ends.
size_t count_equal_ids(std::string_view left, std::string_view right) {
  const std::vector<std::string_view> ids = split(left, '/');
  const std::vector<std::string_view> others = split(right, '/');
  size_t count = 0;
  for (size_t back = 1; back <= std::min(ids.size(), others.size()); ++back)
    count += ids[ids.size() - back] == others[others.size() - back];
  return count;
}

std::set<std::string> logins_in(const std::vector<std::string>& keys) {
  std::set<std::string> logins;
  for (const std::string& key : keys)
    for (const DestinationIdentity& each : destinations_of_reader(key))
      if (!each.address.empty()) logins.insert(login_of(each));
  return logins;
}

bool was_in_last_run(const std::string& component_folder) {
  return !component_folder.contains(removed_output_mark) &&
         queue::real_file_system().is_missing(component_folder + "/" + std::string(unowned_mark));
}

}  // namespace

void StoredData::Claim::end() {
  const SerialLock lock(mutex_);
  has_ended_ = true;
}

std::vector<std::shared_ptr<StoredData::Claim>> StoredData::live_claims() const {
  const MutexLock lock(mutex_);
  forget_ended_claims();
  const auto all = claims_ | std::views::values;
  return {all.begin(), all.end()};
}

void StoredData::forget_ended_claims() const {
  if (std::erase_if(claims_, [](const auto& each) { return each.second->has_ended_.load(); }) > 0)
    folders_.clear();
}

Result<> StoredData::sync() {
  // The second round syncs data that moved from a processor's queue to a writer's during the first.
  for (int round = 0; round < 2; ++round) {
    for (const std::shared_ptr<Claim>& claim : live_claims()) {
      const SerialLock lock(claim->mutex_);
      if (!claim->has_ended_) TRY(claim->sync_());
    }
  }
  return {};
}

void StoredData::claim(const std::string& folder, const std::shared_ptr<Claim>& claim) {
  const MutexLock lock(mutex_);
  claims_.emplace(folder, claim);
}

void StoredData::if_unclaimed(const std::string& folder, const std::function<void()>& use) {
  const MutexLock lock(mutex_);
  const auto [first, end] = claims_.equal_range(folder);
  if (std::all_of(first, end, [](const auto& each) { return each.second->has_ended_.load(); }))
    use();
}

bool StoredData::is_settled() const {
  return !is_loading() && std::ranges::all_of(live_claims(), [](const auto& claim) {
    return claim->is_settled_.load();
  });
}

// Only the components of one family can take over each other's backlogs.
std::string StoredData::family_of(std::string_view component_folder) const {
  const std::string_view id = last_part_of(component_folder);
  std::string family(id.substr(0, id.rfind('.')));
  if (component_folder.starts_with(options_.path))
    component_folder.remove_prefix(options_.path.size());
  for (const std::string_view part : split(component_folder, '/'))
    if (is_late_module(part)) family.append("/").append(part);
  return family;
}

void StoredData::list_folders(const std::string& module_folder) {
  std::error_code problem;
  for (std::filesystem::directory_iterator entry(module_folder, problem), end;
       !problem && entry != end; entry.increment(problem)) {
    std::error_code ignored;
    const std::string name = entry->path().filename();
    const bool is_id = name.contains('.') && !name.starts_with('.');
    // A folder with a lock is the storage of another process.
    if (!(is_id || is_late_module(name)) || !entry->is_directory(ignored) ||
        exists(entry->path() / "alloy.lock", ignored))
      continue;
    const std::string& folder = entry->path().native();
    const std::string family = family_of(folder);
    folders_[family].push_back(folder);
    // Running foreach items are left out, or each of many new writers would examine all the others.
    const auto claim = claims_.lower_bound(folder + "/");
    const bool runs = claim != claims_.end() && claim->first.starts_with(folder + "/");
    if (family != without_items(family) && !runs)
      folders_[key_of_former_items(family)].push_back(folder);
    if (!entry->is_symlink(ignored)) list_folders(entry->path());
  }
}

std::vector<std::string> StoredData::others_listed_under(const std::string& key,
                                                         const std::string& own) {
  const MutexLock lock(mutex_);
  forget_ended_claims();
  if (folders_.empty()) list_folders(options_.path);
  std::vector<std::string> others = folders_[key];
  std::erase(others, own);
  return others;
}

std::vector<std::string> StoredData::relatives_of(const std::string& component_folder) {
  return others_listed_under(family_of(component_folder), component_folder);
}

std::vector<std::string> StoredData::relatives_across_items(const std::string& component_folder) {
  const std::string family = family_of(component_folder);
  std::vector<std::string> others =
      others_listed_under(key_of_former_items(family), component_folder);
  if (family != without_items(family))
    std::ranges::move(others_listed_under(without_items(family), component_folder),
                      std::back_inserter(others));
  return others;
}

void StoredData::note_new_folder() {
  const MutexLock lock(mutex_);
  folders_.clear();
}

void StoredData::begin_load() {
  const SerialLock beginning(loads_mutex_);
  if (++loads_ > 1) return;
  save_renewed_logins();
  const MutexLock lock(mutex_);
  are_writers_changing_ = true;
  forget_ended_claims();
  logins_before_load_.clear();
  gained_logins_.clear();
  for (const auto& [folder, claim] : claims_) {
    if (claim->age == Claim::Age::has_looked) claim->age = Claim::Age::is_old;
    logins_before_load_.insert(claim->logins_.begin(), claim->logins_.end());
  }
}

// The writers that the first load lacks were in use before it too, and only their folders tell.
void StoredData::note_logins_of_removed_writers() {
  std::set<std::string> folders;
  std::set<std::string> families;
  for (const std::shared_ptr<Claim>& claim : live_claims()) {
    MutexLock lock(mutex_);
    const QueuePlace place = claim->place_;
    if (claim->logins_.empty() || !families.insert(family_of(place.component) + place.inner).second)
      continue;
    lock.unlock();
    std::vector<std::string> relatives = relatives_of(place.component);
    const std::string own(foreach_prefix_of(place.component));
    if (!own.empty() &&
        families.insert(own + without_items(family_of(place.component)) + place.inner).second)
      for (std::string& relative : relatives_across_items(place.component))
        if (relative.starts_with(own)) relatives.push_back(std::move(relative));
    for (const std::string& relative : relatives)
      if (was_in_last_run(relative)) folders.insert(QueuePlace{relative, place.inner}.own());
  }
  const MutexLock lock(mutex_);
  for (const std::string& folder : folders)
    if (!claims_.contains(folder))
      logins_before_load_.merge(
          logins_in(QueueStore::peek_reader_keys(queue::real_file_system(), folder)));
}

void StoredData::end_load() {
  const SerialLock ending(loads_mutex_);
  if (loads_ > 1) return void(--loads_);
  if (!has_loaded_) note_logins_of_removed_writers();
  const bool has_new_feeds =
      may_feeds_change_.exchange(false) && options_.find_feeds && !sends_by_command();
  if (has_new_feeds) look_for_label_shift();
  has_loaded_ = true;
  are_writers_changing_ = are_sources_changing_ = false;
  settle(Settling::name_outputs);
  settle(Settling::give_up_backlogs);
  loads_ = 0;  // Reset first, or a queue could wait for a takeover that it has missed.
  settle(Settling::take_over_backlogs);
  // This comes last, so that a start after a kill sees the shift again if a backlog is still there.
  if (has_new_feeds) save_feeds();
  const MutexLock lock(mutex_);
  for (const auto& [folder, claim] : claims_) claim->keys_before_load_.reset();
}

void StoredData::settle(Settling step) const {
  for (const std::shared_ptr<Claim>& claim : live_claims()) {
    const SerialLock lock(claim->mutex_);
    if (!claim->has_ended_ && claim->settle_) claim->settle_(step);
  }
}

void StoredData::note_logins(Claim& claim, const Keys& keys) {
  std::set<std::string> former = std::exchange(claim.logins_, logins_in(keys.next));
  if (!has_loaded_ && !claim.keys_before_load_) {
    former = logins_in(keys.former);
    logins_before_load_.insert(former.begin(), former.end());
  }
  if (claim.logins_ != former) (is_loading() ? may_feeds_change_ : has_renewed_logins_) = true;
  if (is_loading()) {
    std::ranges::set_difference(claim.logins_, former,
                                std::inserter(gained_logins_, gained_logins_.end()));
    return;
  }
  // A token that is renewed after the load has nothing to do with it.
  for (const std::string& login : former)
    if (!claim.logins_.contains(login)) gained_logins_.erase(login);
}

void StoredData::note_outputs(Claim& claim, const QueuePlace& place, Keys keys) {
  const MutexLock lock(mutex_);
  claim.place_ = place;
  if (!keys.leads_to_components) note_logins(claim, keys);
  claim.keys_ = std::move(keys.next);
  if (is_loading() && !claim.keys_before_load_) claim.keys_before_load_ = std::move(keys.former);
}

bool StoredData::has_other_owner(const QueuePlace& place, const std::string& key) const {
  const std::string family = family_of(place.component);
  const MutexLock lock(mutex_);
  return std::ranges::any_of(claims_ | std::views::values, [&](const auto& claim) {
    const QueuePlace& other = claim->place_;
    const std::string its_family = family_of(other.component);
    const bool inherits =
        its_family == family || (claim->age != Claim::Age::is_old && is_kin(its_family, family));
    return !claim->has_ended_ && other.component != place.component && other.inner == place.inner &&
           inherits && is_served_by(key, claim->keys_);
  });
}

// A component that had the destinations before the load doesn't count as a new owner.
bool StoredData::has_new_owner(const QueuePlace& place, const std::string& key, Among among) const {
  const std::string family = family_of(place.component);
  std::set<std::string> present;
  std::set<std::string> former;
  const MutexLock lock(mutex_);
  for (const auto& [folder, claim] : claims_) {
    const std::string& other = claim->place_.component;
    if (claim->has_ended_ || other == place.component || !is_kin(family_of(other), family))
      continue;
    if (among == Among::same_item && family_of(other) != family) continue;
    if (is_served_by(key, claim->keys_before_load_.value_or(claim->keys_))) former.insert(other);
    if (last_part_of(folder) == last_part_of(place.inner) && is_served_by(key, claim->keys_))
      present.insert(other);
  }
  return !std::ranges::includes(former, present);
}

// The component may be of any kind: a processor also has to notice that two exporters have swapped.
bool StoredData::has_former_owner(const QueuePlace& place, const std::string& key) const {
  const MutexLock lock(mutex_);
  return std::ranges::any_of(claims_ | std::views::values, [&](const auto& claim) {
    const std::string& other = claim->place_.component;
    return other != place.component && claim->keys_before_load_ &&
           is_served_by(key, *claim->keys_before_load_) && !is_served_by(key, claim->keys_);
  });
}

bool StoredData::are_of_two_pipelines(const DestinationIdentity& former,
                                      const DestinationIdentity& next) const {
  const std::string gone = login_of(former);
  const std::string added = login_of(next);
  const MutexLock lock(mutex_);
  if (gone == added) return false;
  if (shifted_logins_.contains(gone)) return true;
  if (!logins_before_load_.contains(gone)) return false;
  if (gained_logins_.contains(gone)) return true;
  const size_t writers_before = logins_before_load_.count(added);
  // While two writers swap destinations, one destination briefly has both. A writer that takes
  // `former` over may also come later in the load, but it needs a source to change as well.
  if (are_writers_changing_) return writers_before > 0 || are_sources_changing_;
  const auto sends_there = [&](const auto& claim) {
    return !claim->has_ended_ && claim->logins_.contains(added);
  };
  return writers_before > 0 &&
         std::cmp_less_equal(std::ranges::count_if(claims_ | std::views::values, sends_there),
                             writers_before);
}

bool StoredData::changes_pipeline(const OutputIdentity& former, const OutputIdentity& next) const {
  const auto lacks = [](const OutputIdentity& all, const DestinationIdentity& one) {
    return std::ranges::find(all, login_of(one), login_of) == all.end();
  };
  return std::ranges::any_of(former, [&](const DestinationIdentity& gone) {
    return lacks(next, gone) && std::ranges::any_of(next, [&](const DestinationIdentity& added) {
             return lacks(former, added) && are_of_two_pipelines(gone, added);
           });
  });
}

bool StoredData::is_successor(const QueuePlace& place, std::string_view former,
                              const std::string& key) const {
  former = former.substr(0, former.find(removed_output_mark, former.rfind('/') + 1));
  if (former == place.component) return true;
  const std::string family = family_of(place.component);
  const size_t own_ids = count_equal_ids(former, place.component);
  bool is_candidate = false;
  const MutexLock lock(mutex_);
  for (const auto& [folder, claim] : claims_) {
    const QueuePlace& other = claim->place_;
    if (claim->has_ended_ || claim->age == Claim::Age::is_old || other.inner != place.inner ||
        family_of(other.component) != family)
      continue;
    std::vector<NextOutput> outputs;
    for (const std::string& each : claim->keys_) outputs.push_back({each, {}});
    if (find_heirs({&key, 1}, outputs, Inheritance::same_destination).front().empty()) continue;
    if (other.component == place.component)
      is_candidate = true;
    else if (count_equal_ids(former, other.component) > own_ids)
      return false;
  }
  return is_candidate;
}

std::vector<std::shared_ptr<StoredData::Claim>> StoredData::claims_of(
    std::string_view component_id) const {
  const std::string folder = std::filesystem::path(options_.path) / component_id / "";
  std::vector<std::shared_ptr<Claim>> claims;
  const MutexLock lock(mutex_);
  for (auto at = claims_.lower_bound(folder); at != claims_.end() && at->first.starts_with(folder);
       ++at)
    if (!at->second->has_ended_) claims.push_back(at->second);
  return claims;
}

std::set<std::string> StoredData::reader_keys_in(std::string_view component_id) const {
  std::set<std::string> keys;
  for (const std::shared_ptr<Claim>& claim : claims_of(component_id)) {
    const MutexLock lock(mutex_);
    keys.insert(claim->keys_.begin(), claim->keys_.end());
  }
  return keys;
}

bool StoredData::stores_for_former_owner(std::string_view global_id) const {
  return std::ranges::any_of(claims_of(global_id), [](const std::shared_ptr<Claim>& claim) {
    const SerialLock lock(claim->mutex_);
    return !claim->has_ended_ && claim->is_outdated_ && claim->is_outdated_();
  });
}

std::shared_ptr<void> StoredData::hold_lines(std::function<bool()> send) {
  auto holder = std::make_shared<std::function<bool()>>(std::move(send));
  const MutexLock lock(mutex_);
  if (line_holders_.size() == line_holders_.capacity())
    std::erase_if(line_holders_, [](const auto& each) { return each.expired(); });
  line_holders_.push_back(holder);
  return holder;
}

void StoredData::send_held_lines(const std::vector<std::string>& former,
                                 const std::vector<std::string>& next) {
  // Until a reload ends, it is unknown whether a new URL or token is a moved backend or a swap of
  // two pipelines. Queued lines wait for that decision, but lines held in stages would go to the
  // new destination.
  const auto stays = [&](const std::string& key) { return is_served_by(key, next); };
  if (is_loading() ? std::ranges::all_of(former, stays) : !has_replacement(former, next)) return;
  MutexLock lock(mutex_);
  const auto holders = line_holders_;
  lock.unlock();
  // Flushed lines may be held by the next stage. Sources keep running, so the rounds are limited.
  constexpr size_t rounds_max = 4;
  bool had_lines = true;
  for (size_t round = 0; had_lines && round < std::min(holders.size(), rounds_max); ++round) {
    had_lines = false;
    for (const auto& holder : holders)
      if (const auto send = holder.lock()) had_lines |= (*send)();
  }
}

bool StoredData::begin_file(const std::string& path) {
  const MutexLock lock(mutex_);
  return begun_files_.insert(path).second;
}

}  // namespace alloy::outgoing

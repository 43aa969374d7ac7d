// Takes over the backlogs that wait for a queue's destinations in other folders.
#include <algorithm>
#include <filesystem>
#include <iterator>
#include <utility>

#include "base/contains.h"
#include "components/shared/outgoing/storage/durable_queue.h"
#include "components/shared/outgoing/storage/refused_reserve.h"
#include "components/shared/outgoing/storage/served_by.h"

namespace alloy::outgoing {
namespace {

// Frees reserved disk space for moving a backlog, which would otherwise be overtaken and never
// deleted.
void make_room_for_move(const QueueContext& context) {
  constexpr uint64_t cursors_bytes = 64 << 10;
  if (context.stored == nullptr) return;
  const std::filesystem::path in_storage = context.stored->crash_folder();
  (void)make_room_from_reserve(in_storage.parent_path(), cursors_bytes);
}

// A failing sender has read ahead, and those records would overtake a backlog that is handed back.
// Reopening its readers makes it restart with the oldest log, once it gets its logs again.
void rewind_if_failing(const DurableQueue::Outlet& outlet, const QueueStore& store) {
  if (!outlet.sender->is_failing()) return;
  outlet.sender->hold();
  for (const auto& log : store.queues_of(outlet.key)) (void)log->reader(outlet.key);
}

}  // namespace

void DurableQueue::set_age(StoredData::Claim::Age age) {
  is_new_ = age == StoredData::Claim::Age::is_new;
  const MutexLock lock(mutex_);
  if (claim_) claim_->age = age;
}

// Without the marker file, a restart after a kill would treat the queue as old, and old queues
// inherit no backlogs.
void DurableQueue::note_if_new() {
  if (is_new_)
    (void)context_.files->open(store_->folder() + new_queue_mark, queue::OpenMode::create);
}

// All data in the former folders belongs to this component, whatever its destination is.
void DurableQueue::take_over_former_folders() {
  for (const std::string& folder : place_.other_folders(*context_.files)) {
    const auto former = make_store(folder);
    Result<> moved = former->open();
    for (const std::string& key : former->reader_keys())
      if (moved) moved = former->move_reader(key, *store_);
    if (moved) moved = former->check_complete();
    if (!moved) {
      // The file that names the former folder is kept, so the next start tries again.
      return context_.logger.warn("can't send all that waits in the former folder of the queue",
                                  {{"folder", folder}, {"err", moved.error()}});
    }
    former->destroy();
  }
  if (const auto noted = place_.note_storage(*context_.files); !noted)
    context_.logger.warn("can't note where the queue is stored", {{"err", noted.error()}});
}

void DurableQueue::take_over_from_relatives() {
  is_settled_ = true;
  std::vector<NextOutput> next;
  for (const Outlet& outlet : outlets()) next.push_back({outlet.key, {}});
  if (context_.stored == nullptr || context_.stored->sends_by_command() || next.empty()) return;
  orphans_seen_ = context_.stored->orphans();
  std::vector<std::string> relatives = context_.stored->relatives_of(place_.component);
  // A foreach item that changes gets another name. But a former item may also be rediscovered
  // later, so only a new writer inherits its backlog. A processor doesn't, as its outputs may
  // depend on the item.
  MutexLock lock(mutex_);
  const bool is_new = claim_ && claim_->age != StoredData::Claim::Age::is_old;
  lock.unlock();
  if (is_new && !leads_to_components_)
    std::ranges::move(context_.stored->relatives_across_items(place_.component),
                      std::back_inserter(relatives));
  // Backlogs that this queue has set aside are found even if the storage folder can't be listed.
  for (const NextOutput& output : next)
    if (std::string own = place_.for_removed(output.key).component; !contains(relatives, own))
      relatives.push_back(std::move(own));
  std::map<std::string, size_t> logs_before;
  for (const NextOutput& output : next)
    logs_before[output.key] = store_->queues_of(output.key).size();
  for (std::string& relative : relatives) {
    const QueuePlace sibling{std::move(relative), place_.inner};
    if (leads_to_components_ && !succeeds(sibling)) continue;
    context_.stored->if_unclaimed(sibling.own(), [&] {
      take_over(sibling.own(), next);
      for (const std::string& folder : sibling.other_folders(*context_.files))
        take_over(folder, next);
    });
  }
  keep_split_off_without_owner();
  for (const Outlet& outlet : outlets())
    if (divides_backlogs_ && store_->queues_of(outlet.key).size() > logs_before[outlet.key])
      rewind_if_failing(outlet, *store_);
  if (!is_new_ || !orphans_seen_) return;
  (void)context_.files->remove(store_->folder() + new_queue_mark);
  set_age(StoredData::Claim::Age::has_looked);
}

// Another pipeline to the same backend may filter or redact in another way.
bool DurableQueue::succeeds(const QueuePlace& relative) const {
  std::vector<std::string> keys;
  context_.stored->if_unclaimed(relative.own(), [&] {
    std::vector<std::string> folders = relative.other_folders(*context_.files);
    folders.push_back(relative.own());
    for (const std::string& folder : folders)
      std::ranges::move(QueueStore::peek_reader_keys(*context_.files, folder),
                        std::back_inserter(keys));
  });
  return std::ranges::any_of(keys, [&](const std::string& key) {
    return context_.stored->is_successor(place_, relative.component, key);
  });
}

// Takes the backlogs of this queue's destinations out of a folder that has no owner.
void DurableQueue::take_over(const std::string& folder, const std::vector<NextOutput>& next) {
  const std::vector<std::string> former = QueueStore::peek_reader_keys(*context_.files, folder);
  auto heirs = find_heirs(former, next, Inheritance::same_destination);
  if (folder == store_->folder() || std::ranges::all_of(heirs, &std::vector<size_t>::empty)) return;
  make_room_for_move(context_);
  const auto other = make_store(folder);
  Result<> moved = other->open();
  for (size_t i = 0; i < former.size(); ++i) {
    const uint64_t items = other->waiting_for(former[i]).pending[0];
    if (moved && !heirs[i].empty()) moved = other->move_reader(former[i], *store_);
    if (!moved) heirs[i].clear();
    if (heirs[i].empty() || items == 0) continue;
    context_.logger.info("going on with the data that waited for the same destination",
                         {{"folder", folder},
                          {"destination", shown_reader(context_.stored, former[i])},
                          {"items", items}});
  }
  StoredData::Keys keys{.former = former, .next = {}};
  for (const NextOutput& output : next) keys.next.push_back(output.key);
  const SharedBacklogs shared = shared_backlogs(keys);
  split_off_.merge(store_->pass_on(former_keys_of(former, next, heirs), shared));
  for (const std::string& left : moved ? other->reader_keys() : std::vector<std::string>())
    for (const auto& log : other->queues_of(left)) shared.withhold_from_others(*log, left);
  if (!moved) {
    if (is_disk_full()) orphans_seen_.reset();
    context_.logger.warn("can't take over the data that waits for the same destination",
                         {{"folder", folder}, {"err", moved.error()}});
  } else if (other->reader_keys().empty()) {
    other->destroy();
  }
}

}  // namespace alloy::outgoing

// Holds the state that all queues share: the folders in use, the destinations of each queue, the
// fsync setting, and the store of refused requests.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "component/load_observer.h"
#include "components/shared/outgoing/storage/destination.h"
#include "components/shared/outgoing/storage/queue_place.h"
#include "components/shared/outgoing/storage/refused_requests.h"

namespace alloy::outgoing {

struct FedWriter;

// When a load ends, all queues take each of these steps before any takes the next.
enum class Settling : unsigned char { name_outputs, give_up_backlogs, take_over_backlogs };

// This is a thread-safe service.
class StoredData final : public LoadObserver {
 public:
  struct Options {
    std::string path;        // The value of --storage.path.
    bool is_synced = false;  // The value of --storage.fsync.
    // True under `alloy tools storage send`, where a backlog goes to the destination that the user
    // names.
    bool sends_by_command = false;
    std::function<std::string(std::string)> mask = nullptr;
    // Returns the feed of each writer by its global id; see services/way_graph.h.
    std::function<std::map<std::string, uint64_t>()> find_feeds = nullptr;
  };
  StoredData(Options options, Clock& clock)
      : options_(std::move(options)), refused_(options_.path, clock) {}

  // Tells whether data only counts as taken once it survives a loss of power.
  bool is_synced() const { return options_.is_synced || sync_demands_ > 0; }
  // A component that needs fsync adds its demand once, and removes it when it no longer does.
  void add_sync_demand() { ++sync_demands_; }
  void remove_sync_demand() { --sync_demands_; }
  // Blocks until all data that the queues have accepted is synced to disk.
  Result<> sync();

  // A queue holds a Claim for as long as it owns its folder.
  class Claim {
   public:
    explicit Claim(std::function<Result<>()> sync, std::function<void(Settling)> settle = nullptr,
                   std::function<bool()> is_outdated = nullptr)
        : sync_(std::move(sync)),
          settle_(std::move(settle)),
          is_outdated_(std::move(is_outdated)) {}
    // Ends the claim. After the return, the queue's callbacks are no longer called.
    void end();
    // The queue has looked for backlogs of its destinations in other folders.
    void note_settled() { is_settled_ = true; }
    // A queue counts as new from the load that changes its destinations, until the first load after
    // it has searched for their backlogs.
    enum class Age : unsigned char { is_new, has_looked, is_old };
    std::atomic<Age> age = Age::is_old;

   private:
    friend class StoredData;
    std::atomic<bool> has_ended_ = false;
    std::atomic<bool> is_settled_ = false;
    SerialMutex mutex_;  // Held while one of the callbacks runs.
    const std::function<Result<>()> sync_;
    const std::function<void(Settling)> settle_;
    const std::function<bool()> is_outdated_;
    // The mutex of StoredData guards the following.
    QueuePlace place_;
    std::vector<std::string> keys_;
    std::optional<std::vector<std::string>> keys_before_load_;
    std::set<std::string> logins_;  // Empty for a queue that feeds other components.
    uint64_t feed_ = 0;
  };
  void claim(const std::string& folder, const std::shared_ptr<Claim>& claim);
  // Calls `use` if no queue has claimed the folder. No queue can claim it during the call.
  void if_unclaimed(const std::string& folder, const std::function<void()>& use);
  // Tells whether a folder that has no owner now will stay without one.
  bool is_settled() const;

  // Returns the other folders of this kind of component, also those in other modules.
  std::vector<std::string> relatives_of(const std::string& component_folder);
  // Returns related folders in former foreach items, and for a component in an item also those
  // outside.
  std::vector<std::string> relatives_across_items(const std::string& component_folder);
  void note_new_folder();

  void begin_load() override;
  void note_changing_sources() override { are_sources_changing_ = true; }
  void note_new_configuration() override { may_feeds_change_ = true; }
  void end_load() override;
  bool stores_for_former_owner(std::string_view global_id) const override;
  bool is_loading() const { return loads_ > 0; }
  // Tells whether a load may still give writers other destinations.
  bool are_writers_changing() const { return are_writers_changing_; }
  bool has_loaded() const { return has_loaded_; }
  // A queue calls this with the names of its readers whenever it gets outputs.
  struct Keys {
    std::vector<std::string> former;
    std::vector<std::string> next;
    bool leads_to_components = false;
  };
  void note_outputs(Claim& claim, const QueuePlace& place, Keys keys);
  // Tells whether another component of the same family has the destinations of a reader.
  bool has_other_owner(const QueuePlace& place, const std::string& key) const;
  // Tells whether the current load has given a reader's destinations to another component. Only a
  // writer's backlog may move into or out of the items of a foreach.
  enum class Among : unsigned char { same_item, all_items };
  bool has_new_owner(const QueuePlace& place, const std::string& key, Among among) const;
  // Tells whether the current load has moved a queue reader's destinations here from another
  // component that still exists.
  bool has_former_owner(const QueuePlace& place, const std::string& key) const;
  // Tells whether two destinations belong to different pipelines, rather than being one backend
  // with a new address or token. The last load has then given `former` to another writer, or its
  // label to another pipeline, or both were in use before it and `next` has gained no writer. While
  // writers are changing, the answer is true whenever that may still turn out so.
  bool are_of_two_pipelines(const DestinationIdentity& former,
                            const DestinationIdentity& next) const;
  // Tells whether another pipeline's destination has taken the place of one in `former`.
  bool changes_pipeline(const OutputIdentity& former, const OutputIdentity& next) const;
  // Tells whether the label of a reader's writer may have passed to another pipeline, in the last
  // load that changed a login; see label_shift.h.
  bool has_shifted(const std::string& key) const;
  // Stores what feeds each login, if a login has changed between two loads.
  void save_renewed_logins();
  // Tells whether the queue at `place` inherits the backlog that a processor left in the folder
  // `former`. The queue must be new, and no other new queue may have a more similar id; ties count.
  bool is_successor(const QueuePlace& place, std::string_view former, const std::string& key) const;
  // Returns the names of the readers in a component's queues.
  std::set<std::string> reader_keys_in(std::string_view component_id) const;
  // A queue calls this when it ends with a backlog, so that running queues try to take it over.
  void note_orphan() { ++orphans_; }
  uint64_t orphans() const { return orphans_; }

  // Registers `send`, which flushes a stage's held lines and returns whether there were any. While
  // the result lives, it is called before a destination goes, because the lines belong to that.
  [[nodiscard]] std::shared_ptr<void> hold_lines(std::function<bool()> send);
  // Call this before the readers of a writer, or those behind a stage, change.
  void send_held_lines(const std::vector<std::string>& former,
                       const std::vector<std::string>& next);
  // Returns false if a component of this process has written to the path before.
  bool begin_file(const std::string& path);

  // Processors and exporters call this when their data leads to other destinations than before.
  void note_new_destinations() { ++destinations_version_; }
  uint64_t destinations_version() const { return destinations_version_; }

  bool sends_by_command() const { return options_.sends_by_command; }
  // Returns the folder in which senders note the requests that have crashed the program.
  std::string crash_folder() const { return options_.path + "/crashes"; }
  // Replaces the values of references in the text with the references, since a later run may no
  // longer know the values.
  std::string masked(const std::string& text) const {
    return options_.mask ? options_.mask(text) : text;
  }
  RefusedRequests& refused() { return refused_; }

 private:
  std::vector<std::shared_ptr<Claim>> live_claims() const;
  std::vector<std::shared_ptr<Claim>> claims_of(std::string_view component_id) const;
  void forget_ended_claims() const REQUIRES(mutex_);
  void note_logins(Claim& claim, const Keys& keys) REQUIRES(mutex_);
  void note_logins_of_removed_writers();
  // The next three functions are defined in stored_data_feeds.cc.
  void look_for_label_shift();
  std::vector<FedWriter> fed_writers() const REQUIRES(mutex_);
  void save_feeds();
  void settle(Settling step) const;
  std::string family_of(std::string_view component_folder) const;
  std::vector<std::string> others_listed_under(const std::string& key, const std::string& own);
  void list_folders(const std::string& module_folder) REQUIRES(mutex_);

  const Options options_;
  RefusedRequests refused_;
  std::atomic<int> sync_demands_ = 0;
  std::atomic<uint64_t> destinations_version_ = 0;
  std::atomic<uint64_t> orphans_ = 0;
  SerialMutex loads_mutex_;  // Held while a load begins or ends.
  std::atomic<int> loads_ = 0;
  std::atomic<bool> are_writers_changing_ = false;
  std::atomic<bool> are_sources_changing_ = false;
  std::atomic<bool> may_feeds_change_ = false;
  std::atomic<bool> has_renewed_logins_ = false;
  std::atomic<bool> has_loaded_ = false;
  mutable Mutex mutex_;
  std::multiset<std::string> logins_before_load_ GUARDED_BY(mutex_);
  std::set<std::string> gained_logins_ GUARDED_BY(mutex_);  // The last load gave them to a writer.
  std::set<std::pair<uint64_t, uint64_t>> saved_feeds_ GUARDED_BY(mutex_);  // See LoginFeeds.
  std::set<std::string> shifted_logins_ GUARDED_BY(mutex_);
  // Caches the folders of each family, and of each block in former foreach items. The map is empty
  // when they have to be listed again.
  mutable std::map<std::string, std::vector<std::string>> folders_ GUARDED_BY(mutex_);
  mutable std::multimap<std::string, std::shared_ptr<Claim>> claims_ GUARDED_BY(mutex_);
  std::vector<std::weak_ptr<std::function<bool()>>> line_holders_ GUARDED_BY(mutex_);
  std::set<std::string> begun_files_ GUARDED_BY(mutex_);
};

}  // namespace alloy::outgoing

// The one owner of a component's unsent data. Writers, exporters, the batch processor and
// processors that hold data only make its records and say how to reach each output.
//
// Each output has a sender and a position, which is stored under the output's identity. A backlog
// follows that identity through reloads, restarts and renames. If it has no heir, it moves to a
// folder without an owner. A limit refuses new data; only make_room() and tidy() delete any.
//
// During a load, an output with a new destination may be a corrected one, or have swapped labels
// with another component's. So its sender and the former backlog wait for the end of the load.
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
#include "component/dry_run.h"
#include "components/shared/outgoing/sender.h"
#include "components/shared/outgoing/storage/destination.h"
#include "components/shared/outgoing/storage/queue_place.h"
#include "components/shared/outgoing/storage/queue_store.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "signals/delivery.h"

namespace alloy::outgoing {

// The services that a queue needs from the program. The pointers may be null.
struct QueueContext {
  // `outages` may be null; then the queue reports to the component by itself.
  static QueueContext of(const alloy::Options& component, AnyExecutor executor,
                         std::shared_ptr<Outages> outages = nullptr);

  std::string component_id;
  Clock& clock;
  Logger logger;
  AnyExecutor executor;
  std::shared_ptr<Outages> outages = nullptr;
  const GracePeriod* grace = nullptr;
  MemoryBudget* memory = nullptr;
  StoredData* stored = nullptr;
  queue::FileSystem* files = &queue::real_file_system();
  cost::Meter* cost = nullptr;
  DryRun* dry_run = nullptr;
  const HandoverGate* gate = nullptr;
};

// The class is thread-safe, but only one thread at a time may change the outputs.
class DurableQueue {
 public:
  struct Options {
    QueueContext context;
    queue::FinishBatch finish;  // Makes a record of a left-over batch.
    queue::LogLimits limits = {};
    // Syncs the batch that the owner is gathering, or turns it into records. It is null unless the
    // queue takes log lines, since only their sources store positions.
    std::function<void()> flush;
    // Counts backlogs that no output inherits.
    std::function<void(const queue::Counts&)> count_removed;
    // Calls settle() while no other thread changes the outputs. It is called on any thread.
    std::function<void(Settling)> settle;
    // Tells whether an output leads to another tenant or account than when it was set. Only outputs
    // that are components can.
    std::function<bool()> is_outdated = nullptr;
  };
  struct Output {
    OutputIdentity identity;
    std::vector<std::string> released_keys = {};  // The output's keys in earlier releases.
    uint64_t encoding = 0;                        // Outputs with the same encoding share a log.
    Logger logger = {};
    bool is_component = false;   // The output is a component, which may still change the data.
    bool copies_to_all = false;  // Every destination must get the data, unlike in `failover`.
    // If true, a removed output gets a few seconds to send its backlog. Its transport must not
    // depend on a file or another component, such as an authenticator, which may have changed its
    // tenant.
    bool may_part = false;
  };
  struct Outlet {
    std::string key;
    uint64_t encoding = 0;
    std::shared_ptr<Sender> sender;
  };

  explicit DurableQueue(Options options);
  ~DurableQueue() { release_folder(); }
  DurableQueue(const DurableQueue&) = delete;
  DurableQueue& operator=(const DurableQueue&) = delete;

  // Opens the logs of earlier runs without creating a folder. Further calls do nothing.
  Result<> open(const QueuePlace& place);
  // Returns the store, or null before open().
  const std::shared_ptr<QueueStore>& store() const { return store_; }

  // Returns a sender for each output. Each needs a destination before start_senders(). If the
  // caller is gathering a batch, it must add that to the current log before open_logs().
  enum class Gathering : unsigned char { nothing, a_batch };
  std::vector<Outlet> set_outputs(const std::vector<Output>& outputs,
                                  Gathering gathering = Gathering::nothing);
  // Makes stages flush the lines that they hold if a destination is about to go. The owner must be
  // able to accept lines during this call.
  void announce_outputs(const std::vector<Output>& outputs) const;
  // Tells whether these outputs have all the present destinations.
  bool keeps_destinations(const std::vector<Output>& outputs) const;
  bool has_undecided_backlog() const { return !undecided_.empty(); }
  // Tells whether the queue has taken over its outputs' backlogs from other folders.
  bool is_settled() const { return is_settled_; }
  // Runs one step of moving backlogs at the end of a reload. An owner that stops during the reload
  // must run the last step itself, before end_run().
  void settle(Settling step);
  // Moves the backlogs that a full disk has held up, and takes over those of components that have
  // ended. The owner calls it now and then, while nobody changes the outputs.
  void finish_moves();
  // Sets aside the data that removed outputs haven't sent. Call it with `all` after end_run().
  enum class Partings : unsigned char { finished, with_new_owner, all };
  void end_partings(Partings which);
  // Returns for each outlet the log that gets its new records, and makes these logs if necessary.
  std::vector<std::shared_ptr<queue::Log>> open_logs();
  void start_senders();

  // The owner calls begin_run(), then tidy() repeatedly, then end_run(). begin_run() takes over the
  // backlogs of renamed components.
  void begin_run();
  void tidy();
  // Keeps sending for at most `drain_time`, and then stops the senders.
  Task<> end_run(Duration drain_time);
  // From now on, another queue may take over what is left. The owner must not hold its lock.
  void release_folder();
  // Deletes the queue and all its data. The queue must not be running.
  void discard();

  enum class Source : unsigned char { can_wait, cannot_wait };
  // Call this before writing a batch. It fails with ErrorKind::full if the source must retry.
  Result<> admit(Delivery* delivery, Source source);
  // Older data is dropped while its output is down. Without a value, data never expires.
  void set_age_max(std::optional<Duration> age_max);
  // Makes this queue sync its writes to disk even if the other queues don't.
  void set_synced(bool is_synced);
  bool is_synced() const { return is_synced_; }

 private:
  struct RunningOutlet : Outlet {
    std::optional<StopSource> stop = {};  // Set while the sender runs.
    bool is_held = false;
    bool may_part = false;
  };
  struct Undecided {
    std::string key;
    // These outputs inherit the backlog unless another component now has its destinations.
    std::vector<std::string> heirs;
    // These outputs skip the unfinished batch if the backlog goes to another component.
    std::vector<std::string> newcomers;
    bool has_records = false;  // If false, the backlog is only the batch that was being gathered.
  };
  // The sender of a removed output is held until it is clear that nobody inherits its backlog.
  struct Parting {
    std::string key;
    std::shared_ptr<Sender> sender;
    StopSource run;
    bool has_begun = false;
  };
  using Heirs = std::vector<std::vector<size_t>>;

  static std::map<std::string, std::vector<std::string>> former_keys_of(
      const std::vector<std::string>& former, const std::vector<NextOutput>& next,
      const Heirs& heirs);
  std::vector<Outlet> outlets() const;
  std::shared_ptr<QueueStore> make_store(std::string folder) const;
  std::shared_ptr<Sender> make_sender(const Output& output, const std::string& key) const;
  void claim_folder();
  // The next six functions are defined in durable_queue_relatives.cc.
  void take_over_former_folders();
  void take_over_from_relatives();
  bool succeeds(const QueuePlace& relative) const;
  void take_over(const std::string& folder, const std::vector<NextOutput>& next);
  void set_age(StoredData::Claim::Age age);
  void note_if_new();
  // The next four functions are defined in durable_queue_parting.cc.
  void keep_for_parting(std::vector<RunningOutlet>& gone, const std::string& key);
  void part_with(const std::string& key);
  void stop_held_partings();
  std::vector<std::string> end_partings_with_heirs(const std::vector<NextOutput>& next);
  bool move_out(const std::string& key);
  void keep_without_owner(const std::string& key);
  void keep_split_off_without_owner();
  SharedBacklogs shared_backlogs(const StoredData::Keys& keys) const;
  void decide_backlogs();
  void stop_senders(std::vector<RunningOutlet> gone, bool led_to_components);
  std::vector<RunningOutlet> replace_outlets(const std::vector<Output>& outputs,
                                             const StoredData::Keys& keys, const Heirs& heirs)
      REQUIRES(mutex_);
  void give_logs_to_senders();
  void follow_sync_setting();
  Result<> sync();
  Result<> make_room(const Delivery* delivery, Source source);
  bool is_disk_full() const;
  bool is_beyond_share(uint64_t bytes) REQUIRES(mutex_);
  bool compact() REQUIRES(mutex_);
  bool note_stalled() REQUIRES(mutex_);

  const Options options_;
  const QueueContext& context_ = options_.context;
  const WallTime opened_wall_;
  const SteadyTime opened_at_;
  // Only open() sets place_ and store_.
  QueuePlace place_;
  std::shared_ptr<QueueStore> store_;
  // Only the thread that changes the outputs uses the next ten members.
  bool leads_to_components_ = false;
  bool divides_backlogs_ = false;
  bool is_new_ = false;  // See StoredData::Claim::Age.
  std::vector<Undecided> undecided_;
  SharedBacklogs shared_;  // How the last change of the outputs divided the backlogs.
  // These readers were split off for destinations that are gone, and have yet to be moved out.
  std::set<std::string> split_off_;
  bool awaits_end_of_load_ = false;
  bool is_settled_ = false;
  // No output inherits these backlogs, and a full disk has kept them from being moved out.
  std::vector<std::string> unmoved_keys_;
  // The last seen StoredData::orphans(), or nothing while the disk is full.
  std::optional<uint64_t> orphans_seen_;
  TaskGroup tasks_;
  const std::shared_ptr<std::atomic<bool>> is_stalled_ = std::make_shared<std::atomic<bool>>(false);
  std::atomic<bool> wants_sync_ = false;
  std::atomic<bool> is_synced_ = false;
  mutable Mutex mutex_;
  std::vector<RunningOutlet> outlets_ GUARDED_BY(mutex_);
  std::vector<Parting> partings_ GUARDED_BY(mutex_);
  std::shared_ptr<StoredData::Claim> claim_ GUARDED_BY(mutex_);
  bool is_running_ GUARDED_BY(mutex_) = false;
  std::optional<Duration> age_max_ GUARDED_BY(mutex_);
  uint64_t share_bytes_ GUARDED_BY(mutex_) = 0;  // The disk share; see queue_bytes_max().
  std::optional<SteadyTime> share_measured_at_ GUARDED_BY(mutex_);
  // The queue's size when its share was measured.
  uint64_t share_measured_bytes_ GUARDED_BY(mutex_) = 0;
  SteadyTime compacts_from_ GUARDED_BY(mutex_) = SteadyTime::min();
  // The size at which the queue first had to drop data. It keeps that size even if its share
  // shrinks.
  std::optional<uint64_t> ceiling_bytes_ GUARDED_BY(mutex_);
};

}  // namespace alloy::outgoing

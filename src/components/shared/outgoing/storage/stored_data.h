// What all queues of the program have in common: which folders are in use, whether writes wait for
// the disk, and the store of refused requests.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "components/shared/outgoing/storage/refused_requests.h"

namespace alloy::outgoing {

// A service. Thread-safe.
class StoredData {
 public:
  struct Options {
    std::string path;        // --storage.path
    bool is_synced = false;  // --storage.fsync
    // `alloy tools storage send` runs the program, so a backlog goes where the user has said.
    bool sends_by_command = false;
  };
  StoredData(Options options, Clock& clock)
      : options_(std::move(options)), refused_(options_.path, clock) {}

  // Tells whether data only counts as taken once it survives a loss of power.
  bool is_synced() const { return options_.is_synced || sync_demands_ > 0; }
  // Each component that asks for this adds itself once, and removes itself again.
  void add_sync_demand() { ++sync_demands_; }
  void remove_sync_demand() { --sync_demands_; }
  // Returns when all that the queues have taken survives a loss of power. It blocks.
  void sync();

  // A queue keeps one of these for as long as its folder is its own.
  class Claim {
   public:
    explicit Claim(std::function<void()> sync) : sync_(std::move(sync)) {}
    // Returns when the queue's function is no longer called.
    void end();
    // The queue has looked for backlogs of its destinations in other folders.
    void note_settled() { is_settled_ = true; }

   private:
    friend class StoredData;
    std::atomic<bool> has_ended_ = false;
    std::atomic<bool> is_settled_ = false;
    Mutex mutex_;  // Is held during a call of the function.
    const std::function<void()> sync_;
  };
  void claim(const std::string& folder, const std::shared_ptr<Claim>& claim);
  // Calls the function if no queue has claimed the folder. None can do so meanwhile.
  void if_unclaimed(const std::string& folder, const std::function<void()>& use);
  // Tells whether a folder that has no owner now will stay without one.
  bool is_settled() const;

  // Processors and exporters call this when their data leads to other destinations than before.
  void note_new_destinations() { ++destinations_version_; }
  uint64_t destinations_version() const { return destinations_version_; }

  bool sends_by_command() const { return options_.sends_by_command; }
  // Senders note there which requests have ended the program.
  std::string crash_folder() const { return options_.path + "/crashes"; }
  RefusedRequests& refused() { return refused_; }

 private:
  std::vector<std::shared_ptr<Claim>> live_claims() const;

  const Options options_;
  RefusedRequests refused_;
  std::atomic<int> sync_demands_ = 0;
  std::atomic<uint64_t> destinations_version_ = 0;
  mutable Mutex mutex_;
  mutable std::multimap<std::string, std::shared_ptr<Claim>> claims_ GUARDED_BY(mutex_);
};

}  // namespace alloy::outgoing

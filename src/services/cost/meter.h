// Measures what destinations accept, for the page "Cost". By default, it only counts for a while
// after somebody has looked, and goes on with that after a restart.
#pragma once

#include <atomic>

#include "base/clock.h"
#include "base/executor.h"
#include "base/log.h"
#include "services/cost/table.h"

namespace alloy {
class ComponentDirectory;
}

namespace alloy::cost {

// All functions may be called from any thread.
class Meter {
 public:
  using Mask = std::function<std::string(std::string)>;
  // The clock must outlive the meter. A memory limit of 0 means no limit.
  Meter(Clock& clock, uint64_t memory_limit, Mask mask = nullptr);

  // Replaces expanded values by their references, since all counted text can be searched.
  std::string masked(const std::string& text) const { return mask_ ? mask_(text) : text; }

  // Proposed savings must keep the labels that these components need. Set them before any request.
  using Components = std::vector<const ComponentDirectory*>;
  void set_components(Components components) { components_ = std::move(components); }
  const Components& components() const { return components_; }

  bool is_counting() const { return is_counting_; }
  // Returns the seconds since the counting began.
  double seconds() const;
  Table& items(Signal signal) { return tables_[2 * static_cast<size_t>(signal)]; }
  Table& attributes(Signal signal) { return tables_[2 * static_cast<size_t>(signal) + 1]; }

  // Describes a sender whose account has no name, so that only its credentials tell it from others.
  struct Login {
    const void* sender = nullptr;  // Null if the login was restored from disk.
    std::string component;
    std::string destination;
    std::string credentials;  // A digest of the credentials.
    std::string account = {};
  };
  // Returns the sender's first credentials, since a new token still bills the same account.
  std::string account_of(Login login);

  // Lets `read` visit the tables, and counts for the next half hour.
  void look(const std::function<void(const Times&)>& read);
  // Counts permanently, not only after look(). Call it after resume().
  void count_always();

  // Loads the counts that the previous process has saved, which blocks. The task then cleans up and
  // saves periodically until it is stopped.
  Task<> resume(const std::string& storage_path, AnyExecutor blocking, Logger logger,
                StopToken stop);

  // The journal has what was counted since the last saving, so that a crash loses nothing. Once it
  // is large, it only gets new series, and those only up to a limit.
  bool has_room_in_journal() const;
  size_t journal_bytes_left() const;
  void add_to_journal(std::string_view notes, Signal signal, uint32_t now) noexcept;

  // Resets the sums of items and bytes at the next look() or tidy().
  void begin_sums_anew() { are_sums_outdated_ = true; }
  // Forgets ended series, or everything if nobody has looked at the counts lately.
  void tidy();
  // Returns the encoded counts, or an empty text if the meter isn't counting.
  std::string save();
  // Restores saved counts, aged by the time since save(). Returns false if nothing was restored.
  bool restore(std::string_view saved);

 private:
  Task<> run(std::string path, AnyExecutor blocking, Logger logger, StopToken stop);
  void clear() REQUIRES(turn_);
  void begin_period_if_due() REQUIRES(turn_);
  void replay(std::string_view journal);
  // Returns the number of bytes saved.
  Result<size_t> save_in(const std::string& path);

  Clock& clock_;
  const Mask mask_;
  Components components_;
  std::deque<Table> tables_;
  std::atomic<bool> is_counting_ = false;
  std::atomic<bool> counts_always_ = false;
  std::atomic<bool> are_sums_outdated_ = false;
  std::atomic<SteadyTime> began_;
  std::string journal_path_;  // Set before any data is sent, or else never.
  std::atomic<size_t> journal_bytes_ = 0;
  Mutex logins_mutex_;
  std::deque<Login> logins_ GUARDED_BY(logins_mutex_);
  Mutex turn_;  // Senders never wait for this mutex.
  double looked_ GUARDED_BY(turn_) = 0;
  double swept_ GUARDED_BY(turn_) = 0;
  double period_begin_ GUARDED_BY(turn_) = 0;
  double sums_begin_ GUARDED_BY(turn_) = 0;
};

}  // namespace alloy::cost

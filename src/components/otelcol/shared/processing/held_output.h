// The output of a processor whose clients have their answer long before their data goes on, so that
// nobody else would send it again. What a next component refuses is kept, on disk if possible,
// and offered again until it is taken.
//
// Each output has its own backlog, which leaves in order. While all outputs are behind, the
// processor refuses new input. An output that has taken nothing for a minute doesn't hold up the
// others: it loses its oldest batches beyond a limit, and that is counted.
#pragma once

#include <atomic>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/processing/unsent_files.h"

namespace alloy::otelcol {

// Its functions are called from any thread.
class HeldOutput {
 public:
  struct Limits {
    size_t backlog_bytes = size_t{256} << 20;  // For each output.
    // What an output has taken stays in memory until it says that it is durable or sent.
    size_t unconfirmed_bytes = size_t{32} << 20;
  };

  // `component` outlives it. It takes over what an earlier process has left on disk.
  HeldOutput(const Options& component, otlp::Signal signal, Limits limits);

  // The backlog of an output that is gone goes to a new one, if there is one.
  void set_consumers(const std::vector<ConsumerPointer>& consumers);
  // `sender` is from otlp::encode_client().
  void send(std::shared_ptr<std::string> encoded, size_t items, const std::string& sender);
  // While this is true, the processor should neither take nor make more.
  bool is_blocked() const { return is_blocked_; }
  // Fails with the kind `full` while it is blocked.
  Result<> check_room() const;

  // Offers the backlog once, and returns true if something still waits.
  bool retry();
  // Offers the backlog again and again, and reports the health, until it is asked to stop.
  Task<> run(StopToken stop);
  // Says that the last batches follow, which need the disk if anything does.
  void begin_end();
  // After run(): makes a last attempt, and leaves the rest on disk for the next start.
  Task<> finish();

 private:
  struct Attempt;
  // A batch on its way to one output.
  struct Entry {
    uint64_t number = 0;  // Gives the order, and the name of the file.
    size_t items = 0;
    size_t bytes = 0;
    std::string sender;
    std::shared_ptr<std::string> encoded;  // Null while it is only in its file.
    bool has_file = false;
    std::shared_ptr<Attempt> attempt;  // The last one.
  };
  struct Lane {
    std::string name;
    ConsumerPointer consumer;  // Null while there is no output.
    std::deque<Entry> waiting;
    std::deque<Entry> unconfirmed;
    size_t bytes = 0;  // The size of both.
    size_t unconfirmed_bytes = 0;
    std::optional<SteadyTime> refusing_since;  // Nothing has arrived since then.
    std::string refusal;
    bool is_paused = false;  // It has refused, so only run() tries again.
  };

  void recover() REQUIRES(mutex_);
  Lane& lane_named(const std::string& name) REQUIRES(mutex_);
  void rename(Lane& lane, std::string name) REQUIRES(mutex_);
  void advance(Lane& lane) REQUIRES(mutex_);
  void collect_outcomes(Lane& lane) REQUIRES(mutex_);
  void offer_first(Lane& lane) REQUIRES(mutex_);
  void pause(Lane& lane, std::string refusal) REQUIRES(mutex_);
  Result<> store(const Lane& lane, Entry& entry) REQUIRES(mutex_);
  Result<> load(Entry& entry) REQUIRES(mutex_);
  void store_waiting(Lane& lane) REQUIRES(mutex_);
  void forget(Lane& lane, const Entry& entry) REQUIRES(mutex_);
  void lose_first(Lane& lane, std::string_view reason, std::string_view why) REQUIRES(mutex_);
  void lose(Lane& lane, const Entry& entry, std::string_view reason, std::string_view why)
      REQUIRES(mutex_);
  void judge() REQUIRES(mutex_);
  void report_health() REQUIRES(mutex_);
  bool has_unconfirmed();
  void store_rest();

  const Options& component_;
  const otlp::Signal signal_;
  const Limits limits_;
  const UnsentFiles files_;
  Gauge& held_items_;
  const std::shared_ptr<Event> changed_ = std::make_shared<Event>();
  std::atomic<bool> is_blocked_ = false;
  // It is held while consumers are called, which keeps the order. They call back only to settle a
  // delivery, and that needs no lock.
  Mutex mutex_;
  std::deque<Lane> lanes_ GUARDED_BY(mutex_);
  uint64_t last_number_ GUARDED_BY(mutex_) = 0;
  SteadyTime disk_again_ GUARDED_BY(mutex_) = SteadyTime::min();  // After the disk has refused.
  bool is_unhealthy_ GUARDED_BY(mutex_) = false;
  bool is_ending_ GUARDED_BY(mutex_) = false;
};

}  // namespace alloy::otelcol

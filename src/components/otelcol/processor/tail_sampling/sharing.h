// Collects the spans of a trace at the cluster node that owns the trace id.
//
// Spans wait on the node that received them until the owner takes them. If it is unreachable, the
// receiving node makes the sampling decision. When nodes join or leave, waiting traces and past
// decisions move to their new owner.
#pragma once

#include <atomic>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "component/component.h"
#include "components/otelcol/processor/tail_sampling/owners.h"
#include "components/otelcol/processor/tail_sampling/waiting_traces.h"
#include "services/cluster/cluster_calls.h"
#include "signals/otlp/batch.h"

namespace alloy::otelcol::tail_sampling {

class Sharing {
 public:
  // The store in which traces wait for a decision. Its functions are called from any thread.
  class Store {
   public:
    struct Part {
      TraceKey key;
      Spans spans;
      SteadyTime due;
    };
    struct Decisions {
      std::vector<TraceKey> kept;
      std::vector<TraceKey> dropped;
    };

    // A trace with more bytes may not fit into a message, so it is decided where it is.
    static constexpr uint64_t part_bytes_max = ClusterCalls::message_bytes_max - (2 << 20);

    virtual std::vector<TraceKey> waiting() const = 0;
    virtual Decisions decided() const = 0;
    // Returns nothing if the trace no longer waits, or is too large for a message.
    virtual std::optional<Part> take_out(const TraceKey& key) = 0;
    virtual void put_back(const std::vector<Part>& parts) = 0;
    // Takes the traces and decisions that other nodes bring.
    virtual Result<> take_in(const otlp::Batch& spans, uint8_t hops) = 0;
    virtual void take_in(const Decisions& decisions) = 0;

   protected:
    ~Store() = default;
  };

  // All arguments must outlive this object.
  Sharing(const Options& component, Cluster& cluster, ClusterCalls& calls, Store& store);

  void set_enabled(bool is_enabled);
  // Announces that new spans of a trace are waiting in the store. Thread-safe.
  void note(const TraceKey& key, uint8_t hops);
  // Runs until it is asked to stop, and hands over all that other nodes accept before it ends.
  Task<> run(StopToken stop);

 private:
  enum class Kind : char { greeting, spans, kept, dropped, spans_by_sender };
  struct Node {
    std::vector<TraceKey> waiting;  // Traces whose spans are to be sent to this node.
    Store::Decisions decisions;
    bool is_busy = false;
    SteadyTime again = SteadyTime::min();  // The earliest time of the next attempt.
  };

  static std::string head_of(Kind kind, uint8_t hops);
  static std::string message_of(const std::vector<Store::Part>& parts);
  Result<> take(std::string_view message);
  Result<> take_spans(std::string_view encoded, std::string_view sender, uint8_t hops);
  void look_at_view();
  void sort_out(const std::vector<TraceKey>& keys);
  void ask_left_out(TaskGroup& sending);
  // Returns true if there was anything to do.
  bool send_all(TaskGroup& sending);
  Task<> send_to(std::string name);
  Task<> ask(std::string name);
  Task<bool> send_decisions(std::string name);
  std::vector<Store::Part> take_out_for(const std::string& name);
  void give_up(const std::string& name, const Error& error);

  const Options& component_;
  Cluster& cluster_;
  ClusterCalls& calls_;
  Store& store_;
  Counter& sent_;
  Counter& taken_;
  Event work_;
  std::atomic<bool> is_enabled_ = false;
  std::atomic<bool> is_view_old_ = true;
  std::atomic<bool> is_ending_ = false;
  SteadyTime next_asking_;  // Only run() uses this time.
  Mutex mutex_;             // The lock is never held while the store is called.
  Owners owners_ GUARDED_BY(mutex_);
  std::map<std::string, Node> nodes_ GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol::tail_sampling

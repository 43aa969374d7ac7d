// Looking at data while it flows: components publish what passes through them, as long as somebody
// watches. Keep a channel of options().services.find<LiveDebugging>():
//
//   if (channel_.is_watched()) {
//     LiveData data{.type = LiveDataType::loki_log, .count = lines.size()};
//     if (channel_.is_read()) data.records = ...;
//     channel_.publish(data);
//   }
//
// A watcher that is slow or goes away never holds up a component: its callback only queues.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"

namespace alloy {

enum class LiveDataType : unsigned char {
  target,
  prometheus_metric,
  loki_log,
  otel_metric,
  otel_log,
  otel_trace,
};
// Returns the name that the API uses.
std::string_view name_of(LiveDataType type);

struct LiveData {
  LiveDataType type = LiveDataType::target;
  uint64_t count = 0;                     // The number of items.
  std::vector<std::string> targets = {};  // Local ids of the receivers, if known.
  std::vector<std::string> records = {};  // The items as text; only filled if there is a reader.
};

// A watcher wants the counts alone, or the records, too.
enum class LiveInterest : unsigned char { counts, records };

class LiveDebugging {
 public:
  // The callback must be quick and must not call into LiveDebugging.
  using Callback = std::function<void(const LiveData&)>;

  // The channel to which a component publishes. It only contains the name, because most components
  // are never watched.
  class Channel {
   public:
    // `debugging` must outlive the channel. It is null if the program has no live debugging.
    Channel(LiveDebugging* debugging, std::string global_id)
        : debugging_(debugging), id_(std::move(global_id)) {}

    // is_watched() tells whether somebody wants counts or records, is_read() whether somebody wants
    // records. Both cost nothing while nobody watches.
    bool is_watched() const { return has_watcher(LiveInterest::counts); }
    bool is_read() const { return has_watcher(LiveInterest::records); }
    void publish(const LiveData& data) const;

   private:
    bool has_watcher(LiveInterest least) const;

    LiveDebugging* debugging_;
    std::string id_;
  };

  // Calls back for whatever the component with this global id publishes, until what is returned is
  // destroyed.
  [[nodiscard]] std::shared_ptr<void> watch(std::string_view global_id, LiveInterest interest,
                                            Callback callback);

  // Allows or forbids reading records. Counting is always possible.
  void set_enabled(bool enabled) { is_enabled_ = enabled; }
  bool is_enabled() const { return is_enabled_; }

 private:
  struct Watcher {
    LiveInterest interest;
    Callback callback;
  };

  std::atomic<bool> is_enabled_ = false;
  std::atomic<size_t> watchers_count_ = 0;
  Mutex mutex_;
  // The key is the global id.
  std::multimap<std::string, Watcher, std::less<>> watchers_ GUARDED_BY(mutex_);
};

}  // namespace alloy

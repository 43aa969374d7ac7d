// Tells where log lines go from a component on. Lines that a stage holds, or that wait on disk in
// front of it, belong to these destinations and must not reach one that takes their place.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "components/shared/outgoing/storage/destination.h"
#include "signals/logs_receiver.h"

namespace alloy::outgoing {

class StoredData;

// Writers implement this interface, and so do receivers that forward log lines.
class LeadsLinesToDestinations {
 public:
  virtual ~LeadsLinesToDestinations() = default;
  // Returns the destinations of the log lines, which may be none. It is thread-safe.
  virtual OutputIdentity line_destinations() const = 0;
};

// The class is thread-safe.
class LineRoute {
 public:
  struct Next {
    std::vector<LogsReceiverPointer> receivers;
    std::vector<std::string> tenants = {};  // The component may assign these tenants to lines.
  };

  // `stored` may be null.
  explicit LineRoute(StoredData* stored) : stored_(stored) {}

  // Makes all stages flush their held lines if `next` would replace a destination. The caller must
  // be able to forward lines during the call.
  void announce(const Next& next) const;
  void set(Next next);
  // Returns the writers, plus an entry for each tenant that a stage sets for a writer.
  OutputIdentity destinations() const;
  // Returns each writer with the tenants that stages set for it.
  using Writers = std::map<DestinationIdentity, std::set<std::string>>;
  Writers writers() const;
  // Returns the destinations in the form in which they are stored; see has_replacement().
  std::string key() const;
  // Tells whether a destination in a stored key has been replaced. An empty key means unknown.
  bool replaces(const std::string& former_key) const;

 private:
  StoredData* const stored_;
  mutable Mutex mutex_;
  Next next_ GUARDED_BY(mutex_);
};

}  // namespace alloy::outgoing

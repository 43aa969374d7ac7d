// Remembers metric types, which remote write 1.0 sends in separate requests.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "base/mutex.h"
#include "signals/metrics/declared_types.h"

namespace alloy::prometheus::receive_http {

// Thread-safe.
class RememberedTypes {
 public:
  // Adds the types of a request. Returns all that are known, for as long as this object lives, or
  // null if there is no room for the new ones.
  std::shared_ptr<DeclaredTypes> add(const DeclaredTypes& told);

 private:
  Mutex mutex_;
  std::map<std::string, FamilyType, std::less<>> by_name_ GUARDED_BY(mutex_);
  std::shared_ptr<DeclaredTypes> all_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::receive_http

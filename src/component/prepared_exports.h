// With --config.on-failure=keep, the copy of a component has already read the file or asked the
// server for its new arguments. Its update() takes that result, because a second attempt could
// fail, or bring another text than the one that the users were tried with.
//
// Only update() may call the functions of this file.
#pragma once

#include <memory>

#include "component/component.h"
#include "component/file_snapshot.h"

namespace alloy {

// The runtime's component hosts derive from this struct.
struct PreparedHost {
  virtual ~PreparedHost() = default;
  std::shared_ptr<const void> exports_of_copy;
  FileSnapshotPointer files_of_load;
};

// Returns null if the component has to read for itself.
template <class Exports>
std::shared_ptr<const Exports> take_prepared_exports(ComponentHost& host) {
  auto* const prepared = dynamic_cast<PreparedHost*>(&host);
  if (prepared == nullptr) return nullptr;
  return std::static_pointer_cast<const Exports>(std::exchange(prepared->exports_of_copy, nullptr));
}

// A trial copy of a component calls this to leave more than its exports, such as a login, for the
// real update. The component gets the object from take_prepared_exports().
inline void leave_for_commit(ComponentHost& host, std::shared_ptr<const void> result) {
  if (auto* const prepared = dynamic_cast<PreparedHost*>(&host))
    prepared->exports_of_copy = std::move(result);
}

// Returns the snapshot from which all components of a load read, or null outside of loads.
inline FileSnapshotPointer files_of_load(ComponentHost& host) {
  const auto* const prepared = dynamic_cast<PreparedHost*>(&host);
  return prepared != nullptr ? prepared->files_of_load : nullptr;
}

}  // namespace alloy

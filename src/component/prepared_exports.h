// With --config.on-failure=keep, the copy of a component has already read the file or asked the
// server for its new arguments. Its update() takes that result, because a second attempt could
// fail, or bring another text than the one that the users were tried with.
#pragma once

#include <memory>

#include "component/component.h"

namespace alloy {

// The runtime's hosts are of this kind.
struct PreparedHost {
  virtual ~PreparedHost() = default;
  std::shared_ptr<const void> exports_of_copy;
};

// Only update() may call this. Returns null if the component has to read for itself.
template <class Exports>
std::shared_ptr<const Exports> take_prepared_exports(ComponentHost& host) {
  auto* const prepared = dynamic_cast<PreparedHost*>(&host);
  if (prepared == nullptr) return nullptr;
  return std::static_pointer_cast<const Exports>(std::exchange(prepared->exports_of_copy, nullptr));
}

}  // namespace alloy

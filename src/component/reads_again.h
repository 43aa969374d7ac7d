// Each reader of a file notices changes by itself, so two files that are replaced in one step are
// noticed at different times. The runtime therefore lets the readers look again before it uses a
// new text together with theirs.
#pragma once

#include <memory>
#include <string>

#include "component/file_snapshot.h"

namespace alloy {

// Its methods may be called on any thread.
class ReadsAgain {
 public:
  virtual ~ReadsAgain() = default;
  // The component keeps `hold` until it has exported the result of a read that began after this
  // call, or has found that it needs none. It reads only from `files` until a call passes null.
  virtual void read_again(std::shared_ptr<const void> hold, FileSnapshotPointer files) = 0;
  // Returns the mount that contains the component's file; see mount_of().
  virtual std::string mount() const = 0;
};

}  // namespace alloy

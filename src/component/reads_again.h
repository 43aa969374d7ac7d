// Each reader of a file notices changes by itself, so two files that are replaced in one step are
// noticed at different times. The runtime therefore lets the readers look again before it uses a
// new text together with theirs.
#pragma once

#include <memory>

namespace alloy {

class ReadsAgain {
 public:
  virtual ~ReadsAgain() = default;
  // The component keeps `hold` until it has exported the result of a reading that began after this
  // call, or has found that it needs none. It may be called on any thread.
  virtual void read_again(std::shared_ptr<const void> hold) = 0;
};

}  // namespace alloy

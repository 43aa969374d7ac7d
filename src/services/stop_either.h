// Combines two stop tokens, for streams that end with either their reader or the server.
#pragma once

#include "base/task.h"

namespace alloy {

// This object must outlive everything that waits for its token.
class EitherStop {
 public:
  EitherStop(const StopToken& a, const StopToken& b)
      : on_a_(a, Ask{&source_}), on_b_(b, Ask{&source_}) {}
  StopToken token() const { return source_.get_token(); }

 private:
  struct Ask {
    StopSource* source;
    void operator()() const { source->request_stop(); }
  };
  StopSource source_;
  std::stop_callback<Ask> on_a_;
  std::stop_callback<Ask> on_b_;
};

}  // namespace alloy

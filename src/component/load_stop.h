// Ends the waits of an update() whose result nobody needs any more, because the program ends or the
// client of a plan has left.
#pragma once

#include "base/task.h"
#include "component/services.h"

namespace alloy {

struct LoadStop {
  StopToken token;

  static StopToken of(const Services& services) {
    const LoadStop* const stop = services.find<LoadStop>();
    return stop != nullptr ? stop->token : StopToken();
  }
};

}  // namespace alloy

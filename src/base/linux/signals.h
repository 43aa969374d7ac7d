// The signals that steer `alloy run`. They are blocked from the start and fetched by the main
// thread, so that one that comes early is remembered instead of ending the process.
#pragma once

#include <functional>

#include "base/error.h"

namespace alloy {

// Lets a SIGHUP wait for the `Signals` that this thread makes later, instead of ending the process.
void postpone_hangups();

class Signals {
 public:
  // Blocks SIGHUP, SIGINT and SIGTERM in this thread and those it starts; ignores SIGPIPE.
  Signals();
  ~Signals();  // Unblocks the signals again.
  Signals(const Signals&) = delete;
  Signals& operator=(const Signals&) = delete;

  struct Actions {
    std::function<void()> on_hangup;
    // This is called for the first SIGINT or SIGTERM. A second signal ends the process at once.
    std::function<void()> on_stop;
  };
  // Passes signals on until finish() is called.
  void handle_until_finished(const Actions& actions);
  // Makes handle_until_finished() return. Any thread may call it.
  void finish();

 private:
  int signals_ = -1;   // The signalfd that receives the signals.
  int finished_ = -1;  // The eventfd that finish() writes to.
};

}  // namespace alloy

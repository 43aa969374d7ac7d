// Ends a command that takes far more memory than its input explains. It watches the whole process,
// with all threads and libraries, so no code of a command can be forgotten.
#pragma once

#include <functional>
#include <future>
#include <string>
#include <thread>

namespace alloy::app {

class CommandWatchdog {
 public:
  // `give_up` gets the reason on another thread, and has to end the process.
  explicit CommandWatchdog(std::function<void(const std::string& reason)> give_up);
  ~CommandWatchdog();
  CommandWatchdog(const CommandWatchdog&) = delete;
  CommandWatchdog& operator=(const CommandWatchdog&) = delete;

 private:
  std::promise<void> end_;
  std::thread thread_;
};

}  // namespace alloy::app

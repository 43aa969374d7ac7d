// Marks a thread that checks the text of a client, who may learn nothing about this machine.
#pragma once

#include <utility>

namespace alloy {

// A validate() that would read files or environment variables checks is_hidden() first, and skips
// the check if it is true. The object must not live across a co_await.
class HiddenMachine {
 public:
  explicit HiddenMachine(bool is_hidden) : was_hidden_(std::exchange(is_hidden_, is_hidden)) {}
  ~HiddenMachine() { is_hidden_ = was_hidden_; }
  HiddenMachine(const HiddenMachine&) = delete;
  HiddenMachine& operator=(const HiddenMachine&) = delete;

  static bool is_hidden() { return is_hidden_; }

 private:
  static inline constinit thread_local bool is_hidden_ = false;

  const bool was_hidden_;
};

}  // namespace alloy

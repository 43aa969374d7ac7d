// Starts a thread. If the system has no thread left, it returns a temporary error instead of ending
// the program.
#pragma once

#include <system_error>
#include <thread>

#include "base/error.h"

namespace alloy {

template <class Function>
Result<std::thread> start_thread(Function function) {
  try {
    return std::thread(std::move(function));
  } catch (const std::system_error& error) {
    errno = error.code().value();
    return std::unexpected(Error::from_errno("starting a thread"));
  }
}

}  // namespace alloy

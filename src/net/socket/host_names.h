// Finds the names of senders without holding them up: a name server may be slow, or never answer.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/executor.h"

namespace alloy::net {

class HostNames {
 public:
  using Names = std::vector<std::string>;
  using Lookup = std::function<Task<Result<Names>>(std::string address)>;

  struct Options {
    Clock& clock;
    AnyExecutor executor;
    Lookup lookup;             // Resolves addresses; only a few calls run at a time.
    size_t size_max = 10'000;  // The number of addresses whose names are remembered.
    Duration timeout = 250ms;  // The longest wait for the name server.
  };
  explicit HostNames(Options options);
  // Asks /etc/hosts and the DNS.
  HostNames(Executor& executor, Clock& clock, size_t size_max = 10'000);

  // Returns the names of an address, as lookup_names() does. The list is empty if there are none or
  // if nobody knows them yet: while the name server is slow, the caller doesn't wait, and gets the
  // names with a later call. From any thread, from a coroutine on a strand.
  Task<std::shared_ptr<const Names>> names_of(std::string address, StopToken stop) const;

 private:
  struct State;
  // Look-ups can't be stopped, and may outlive this object.
  std::shared_ptr<State> state_;
};

}  // namespace alloy::net

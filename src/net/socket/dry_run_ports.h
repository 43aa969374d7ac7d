// Finds out in a dry run which of the needed ports are in use. On an executor with this service, a
// bind to such a port is recorded, and gets a substitute socket that no client knows.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include <boost/asio/execution_context.hpp>

#include "base/contains.h"
#include "base/error.h"
#include "base/mutex.h"
#include "base/task.h"
#include "net/socket/kept_ports.h"

namespace alloy::net {

// This class is thread-safe.
class DryRunPorts final : public boost::asio::execution_context::service {
 public:
  struct RefusedBind {
    std::string port;  // "tcp 4317" or "unix /a". It is empty if the address is wrong or forbidden.
    std::string host;  // Empty means all addresses.
    Error error;

    bool overlaps(const RefusedBind& other) const {
      return port == other.port && (host == other.host || host.empty() || other.host.empty());
    }
  };
  using key_type = DryRunPorts;
  static inline boost::asio::execution_context::id id;
  static constexpr const char* stand_in_address = "127.0.0.1:0";

  explicit DryRunPorts(boost::asio::execution_context& context) : service(context) {}
  static DryRunPorts& add_to(const AnyExecutor& executor) {
    return boost::asio::use_service<DryRunPorts>(context_of(executor));
  }
  // Returns null for an executor that isn't doing a dry run.
  static DryRunPorts* of(const AnyExecutor& executor) {
    return boost::asio::has_service<DryRunPorts>(context_of(executor)) ? &add_to(executor)
                                                                       : nullptr;
  }

  void note(RefusedBind refused) {
    const MutexLock lock(mutex_);
    refused_.push_back(std::move(refused));
  }
  // Returns false if the port has been noted before.
  bool note_bound(BoundPort where) {
    const MutexLock lock(mutex_);
    if (contains(bound_, where)) return false;
    bound_.push_back(std::move(where));
    return true;
  }
  // take_bound() and take() return the binds that were noted since their last call.
  std::vector<BoundPort> take_bound() {
    const MutexLock lock(mutex_);
    return std::exchange(bound_, {});
  }
  std::vector<RefusedBind> take() {
    const MutexLock lock(mutex_);
    return std::exchange(refused_, {});
  }

 private:
  static boost::asio::execution_context& context_of(const AnyExecutor& executor) {
    return boost::asio::query(executor, boost::asio::execution::context);
  }
  void shutdown() override {}

  Mutex mutex_;
  std::vector<RefusedBind> refused_ GUARDED_BY(mutex_);
  std::vector<BoundPort> bound_ GUARDED_BY(mutex_);
};

}  // namespace alloy::net

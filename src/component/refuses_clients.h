// The runtime closes a server whose new guard can't be applied. A component that others send to
// has to stay, so it keeps its own clients out instead.
#pragma once

#include <atomic>
#include <memory>

#include "base/current.h"

namespace alloy {

class RefusesClients {
 public:
  virtual ~RefusesClients() = default;
  // Lets nobody in until the next update. It may be called on any thread.
  virtual void refuse_clients() = 0;
};

// A component that checks credentials for the servers of others. Each of its arguments counts as a
// guard, so credentials that a failed block has replaced or removed let nobody in any more.
class Authenticator : public RefusesClients {
 public:
  struct Validity {
    mutable std::atomic<bool> is_revoked = false;
  };

  void refuse_clients() final {
    if (const auto present = validity_.get()) present->is_revoked = true;
  }

 protected:
  // Each update calls this for the credentials that it hands out.
  std::shared_ptr<const Validity> renew_validity() {
    auto renewed = std::make_shared<const Validity>();
    validity_.set(renewed);
    return renewed;
  }

 private:
  Current<Validity> validity_;
};

}  // namespace alloy

// The runtime closes a server whose new access control can't be applied. A component that others
// send to has to keep running, so it refuses its own clients instead.
#pragma once

#include <memory>

#include "base/current.h"

namespace alloy {

class RefusesClients {
 public:
  virtual ~RefusesClients() = default;
  // Lets nobody in until the next update. It may be called on any thread.
  virtual void refuse_clients() = 0;
};

// A component that checks credentials for other components' servers. All its arguments count as
// authentication settings, so old credentials stop working even if the update fails.
class Authenticator : public RefusesClients {
 public:
  // Tells whether the arguments are valid, but leave a server nothing that it could accept.
  virtual bool has_only_empty_credentials() const { return false; }
};

// All handlers that the component ever exported share its current credentials, since a server whose
// reload fails keeps its old handler. The credentials are null while all clients are refused.
template <class Credentials>
class AuthenticatorOf : public Authenticator {
 public:
  void refuse_clients() final { accepted_->set(nullptr); }

 protected:
  void accept(std::shared_ptr<const Credentials> next) { accepted_->set(std::move(next)); }
  std::shared_ptr<const Current<Credentials>> accepted() const { return accepted_; }

 private:
  const std::shared_ptr<Current<Credentials>> accepted_ = std::make_shared<Current<Credentials>>();
};

}  // namespace alloy

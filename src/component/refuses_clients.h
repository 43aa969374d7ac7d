// The runtime closes a server whose new guard can't be applied. A component that others send to
// has to stay, so it keeps its own clients out instead.
#pragma once

namespace alloy {

class RefusesClients {
 public:
  virtual ~RefusesClients() = default;
  // Lets nobody in until the next update. It may be called on any thread.
  virtual void refuse_clients() = 0;
};

}  // namespace alloy

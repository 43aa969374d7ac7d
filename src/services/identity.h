// The identity of this process in outgoing requests.
#pragma once

#include <string>

namespace alloy {

struct Identity {
  std::string uid;         // The id of the installation, for X-Alloy-Id and X-Agent-Id.
  std::string version;     // The program's version, such as "v1.18.0".
  std::string user_agent;  // For example "Alloy/v1.18.0 (linux; binary)".
};

}  // namespace alloy

// Symbols that profilers of other machines upload: receivers that end at a backend can tell where
// those requests go.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>

#include "net/http/client/http_client.h"
#include "signals/ask_once.h"
#include "signals/profiles_receiver.h"

namespace alloy::pyroscope {

struct DebugInfoEndpoint {
  std::shared_ptr<net::HttpClient> client;
  std::string url;  // The URL has no trailing slash.
  net::Headers headers;
  Duration upload_timeout = 2min;
};

// An additional interface that receivers of profiles implement.
class HasDebugInfoEndpoint {
 public:
  virtual ~HasDebugInfoEndpoint() = default;
  virtual std::optional<DebugInfoEndpoint> debug_info_endpoint() const = 0;
};

// Returns the first endpoint for symbol uploads that these receivers lead to.
inline std::optional<DebugInfoEndpoint> find_debug_info_endpoint(
    std::span<const ProfilesReceiverPointer> receivers) {
  for (const ProfilesReceiverPointer& receiver : receivers) {
    const auto* knows = dynamic_cast<const HasDebugInfoEndpoint*>(receiver.get());
    if (knows == nullptr) continue;
    if (auto endpoint = ask_once(receiver, [&] { return knows->debug_info_endpoint(); }))
      return endpoint;
  }
  return std::nullopt;
}

}  // namespace alloy::pyroscope

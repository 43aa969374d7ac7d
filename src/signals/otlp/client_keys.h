// The parts of a sender's identity that a component uses. Whoever stores or joins telemetry keeps
// only these: the other headers hold passwords, or differ in each request.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "signals/otlp/batch.h"

namespace alloy::otlp {

struct ClientKeys {
  std::set<std::string> headers;     // Header names, in lower case.
  std::set<std::string> attributes;  // Attribute names of the authenticated client.

  // Takes the name in any case. An empty name is left out.
  void add_header(std::string_view name);
  void add(const ClientKeys& more);
  bool operator==(const ClientKeys&) const = default;
};

// A consumer or an authenticator that uses the sender's identity, or passes it on to one that does.
class ReadsClient {
 public:
  virtual ~ReadsClient() = default;
  virtual ClientKeys client_keys() const = 0;
};

// Returns the client metadata keys that `user` reads; none unless it implements ReadsClient.
template <class T>
ClientKeys client_keys_of(const std::shared_ptr<T>& user) {
  const auto* const reader = dynamic_cast<const ReadsClient*>(user.get());
  return reader != nullptr ? reader->client_keys() : ClientKeys();
}

// Returns what the keys select of a context, which may be null. Senders that can't be told apart by
// these keys get equal bytes, and the bytes are empty if nothing is selected. They are stored.
std::string encode_client(const ClientContext* client, const ClientKeys& keys);
// Appends ClientContext::withheld_from to an encoded client, for passing the items on later.
std::string with_withheld(std::string encoded, const ClientContext* client);
std::string_view without_withheld(std::string_view encoded);
// Returns null for empty bytes.
std::shared_ptr<const ClientContext> decode_client(std::string_view encoded);

}  // namespace alloy::otlp

// Caches the Secrets and ConfigMaps that an operator's resources refer to. Lookups record the
// missing ones; the caller then fetches them and reads the resource again.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "components/shared/kubernetes/api/api_client.h"
#include "text/json_document.h"

namespace alloy::kubernetes {

class Secrets {
 public:
  explicit Secrets(std::shared_ptr<ApiClient> client) : client_(std::move(client)) {}

  // Returns the value for a selector {name, key}. The error not_found means that fetch() is needed.
  Result<std::string> secret(const std::string& name_space, JsonNode selector);
  // Returns the value for a selector {secret: {name, key}} or {configMap: {name, key}}.
  Result<std::string> secret_or_config_map(const std::string& name_space, JsonNode selector);

  bool has_missing() const { return !missing_.empty(); }
  // Fetches the Secrets and ConfigMaps that lookups have missed.
  static Task<> fetch(Secrets* self, StopToken stop);
  // Invalidates the cache, so that changes are seen. The old values stay in use if the server
  // doesn't answer.
  void forget();
  // Makes the next lookups fetch their values again, without the other effects of forget().
  void expire() { fetched_.clear(); }
  // Takes the values of an earlier cache, for the case that the server doesn't answer.
  void inherit(Secrets earlier);
  // Tells whether a value is unknown because of a temporary problem.
  bool is_incomplete() const { return is_incomplete_; }
  // Whether the server failed to answer since the last forget(), so that asking again soon helps.
  bool has_failed() const { return has_failed_; }

 private:
  struct Name {
    bool is_secret;
    std::string name_space;
    std::string name;
    auto operator<=>(const Name&) const = default;
  };
  using Data = std::map<std::string, std::string, std::less<>>;

  Result<std::string> value(Name name, std::string_view key);
  static Result<Data> read(std::string_view body, bool is_secret);

  const std::shared_ptr<ApiClient> client_;
  std::map<Name, Result<Data>> known_;
  std::map<Name, Result<Data>> former_;  // The values from before the last call of forget().
  bool has_failed_ = false;
  bool is_incomplete_ = false;
  std::set<Name> fetched_;
  std::set<Name> missing_;
};

}  // namespace alloy::kubernetes

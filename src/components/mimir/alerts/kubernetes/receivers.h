// Receivers of an AlertmanagerConfig as Alertmanager's configuration has them.
#pragma once

#include <string>

#include "components/shared/kubernetes/secrets.h"
#include "text/json_document.h"
#include "values/value.h"

namespace alloy::mimir::alerts_kubernetes {

// The namespace of a resource's Alertmanager receivers, and the global settings they can rely on.
struct ReceiverContext {
  std::string name_space;  // The namespace of the resource and its secrets.
  kubernetes::Secrets& secrets;
  bool has_smarthost = false;  // The global configuration names an SMTP smarthost.
  bool has_sender = false;
};

// Converts a receiver, except for its name. Fails if Alertmanager would refuse it, or with
// not_found if a secret isn't fetched yet.
Result<Value> read_receiver(JsonNode receiver, const ReceiverContext& context);

}  // namespace alloy::mimir::alerts_kubernetes

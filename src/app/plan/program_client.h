// Sends the request of a command to a running program.
#pragma once

#include <string>
#include <string_view>

#include "app/commands/flags.h"
#include "net/http/client/http_client.h"
#include "services/pages/json_writer.h"
#include "text/json_document.h"

namespace alloy::app::plan {

struct ProgramClient {
  std::string endpoint;
  net::BasicAuth login = {};
  net::TlsClientOptions tls = {};
  bool omits_proof = false;  // Don't prove ownership of the storage (owner_proof.h).

  // The flags point into this object.
  FlagSet flags();
  // `request` is a JSON object that isn't closed yet. An error in the answer is returned as such.
  Result<JsonDocument> post(std::string_view path, pages::JsonWriter request) const;
};

}  // namespace alloy::app::plan

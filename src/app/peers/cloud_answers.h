// Asks a cloud for its lists, which come as JSON.
#pragma once

#include <memory>
#include <string>

#include "components/shared/cloud_tokens/token_source.h"
#include "text/json_document.h"

namespace alloy::app {

// Each request to the cloud uses this context and a token from this source.
struct CloudClient {
  std::shared_ptr<clouds::CloudContext> cloud_context;
  std::shared_ptr<cloud_tokens::TokenSource> tokens;
};

// Fetches a JSON document, and retries temporary errors. Fails on an error response.
Task<Result<JsonDocument>> ask_cloud(CloudClient client, std::string url, StopToken stop);

}  // namespace alloy::app

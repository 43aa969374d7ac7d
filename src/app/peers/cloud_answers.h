// Asks a cloud for its lists, which come as JSON.
#pragma once

#include <memory>
#include <string>

#include "components/shared/cloud_tokens/token_source.h"
#include "text/json_document.h"

namespace alloy::app {

// Each question goes through these context and carries one of the tokens.
struct CloudClient {
  std::shared_ptr<clouds::CloudContext> cloud_context;
  std::shared_ptr<cloud_tokens::TokenSource> tokens;
};

// Fails unless the answer is good; what may pass is asked again.
Task<Result<JsonDocument>> ask_cloud(CloudClient client, std::string url, StopToken stop);

}  // namespace alloy::app

// Tokens to write to Azure's managed service for Prometheus (azuread).
#pragma once

#include "components/prometheus/remote_write/arguments.h"
#include "components/shared/cloud_tokens/azure.h"

namespace alloy::prometheus::remote_write {

Result<std::shared_ptr<cloud_tokens::TokenSource>> make_azure_tokens(
    const AzureAdArguments& arguments, std::shared_ptr<clouds::CloudContext> cloud_context);

}  // namespace alloy::prometheus::remote_write

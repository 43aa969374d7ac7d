// Translates the flags about clustering into the options of the cluster service.
#pragma once

#include <memory>

#include "app/run_options.h"
#include "base/executor.h"
#include "net/tls/tls_peer_context.h"
#include "services/cluster/cluster_service.h"

namespace alloy::app {

// Returns the TLS context for cluster connections, or null if they are unencrypted.
Result<std::shared_ptr<const net::TlsPeerContext>> cluster_tls(const ClusterOptions& o);

// `tls` is null for plain connections.
ClusterServiceOptions cluster_options(const ClusterOptions& o, Executor& executor,
                                      std::shared_ptr<const net::TlsPeerContext> tls);

}  // namespace alloy::app

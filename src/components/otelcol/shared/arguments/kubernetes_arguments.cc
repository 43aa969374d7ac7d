#include "components/otelcol/shared/arguments/kubernetes_arguments.h"

#include "components/shared/kubernetes/api/api_client.h"
#include "components/shared/kubernetes/api/url_in_cluster.h"

namespace alloy::otelcol {

Result<std::shared_ptr<kubernetes::ApiClient>> KubernetesArguments::connect(
    const Options& options) const {
  if (auth_type == KubernetesAuth::kube_config)
    return kubernetes::ApiClient::create_from_environment(options, context);
  kubernetes::ClientArguments client;
  if (auth_type == KubernetesAuth::none) {
    // As in the Collector, no file of the service account is needed, not even the authority's.
    TRY(client.api_server.text, kubernetes::url_in_cluster());
    client.http.tls.emplace().insecure_skip_verify = true;
  }
  return kubernetes::ApiClient::create(client, options);
}

}  // namespace alloy::otelcol

// The connection to a Kubernetes API server: by URL, from a kubeconfig file, or from inside a pod
// with the pod's credentials.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "net/http/client/http_client_options.h"

namespace alloy::kubernetes {

struct Connection {
  std::string url;  // Without a slash at the end.
  net::HttpClientOptions client;
  std::string name_space;  // The namespace of this program's pod, or of the kubeconfig's context.
};

// The folder with a pod's credentials.
inline constexpr std::string_view service_account_folder =
    "/var/run/secrets/kubernetes.io/serviceaccount";

// Errors read like client-go's: "stat x: no such file or directory", "unable to load in-cluster
// configuration, …". Reads files: small ones, at once.
Result<Connection> connection_from_kubeconfig(const std::string& path,
                                              std::string_view context = {});
Result<Connection> connection_in_cluster(std::string_view folder = service_account_folder);

// Uses the first existing file in KUBECONFIG, the credentials of the pod, or ~/.kube/config.
// `context` selects a context in the file; empty means the current one.
Result<Connection> connection_from_environment(std::string_view context = {});

// A context of a kubeconfig, by default its current one; paths in it are relative to `folder`.
Result<Connection> parse_kubeconfig(const std::string& text, const std::string& folder,
                                    std::string_view context = {});

}  // namespace alloy::kubernetes

// The connection to a Kubernetes API server: by URL, from a kubeconfig file, or from inside a pod
// with the pod's credentials.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "net/http/client/http_client_options.h"

namespace alloy::kubernetes {

struct Connection {
  std::string url;  // The URL has no trailing slash.
  net::HttpClientOptions client;
  std::string name_space;  // The namespace of this program's pod, or of the kubeconfig's context.
};

// The folder with a pod's credentials.
inline constexpr std::string_view service_account_folder =
    "/var/run/secrets/kubernetes.io/serviceaccount";

// These functions block briefly to read files. Their errors match those of client-go, such as "stat
// x: no such file or directory".
Result<Connection> connection_from_kubeconfig(const std::string& path,
                                              std::string_view context = {});
Result<Connection> connection_in_cluster(std::string_view folder = service_account_folder);

// Uses the first existing file in KUBECONFIG, the credentials of the pod, or ~/.kube/config.
// `context` selects a context in the file; empty means the current one.
Result<Connection> connection_from_environment(std::string_view context = {});

// Parses a context of a kubeconfig, by default the current one. Its paths are relative to `folder`.
Result<Connection> parse_kubeconfig(const std::string& text, const std::string& folder,
                                    std::string_view context = {});

}  // namespace alloy::kubernetes

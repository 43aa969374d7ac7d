// The common part of remote.kubernetes.secret and .configmap. They export the data of one object in
// the cluster and update it at an interval.
#pragma once

#include <map>
#include <string>

#include "component/component.h"
#include "components/shared/kubernetes/api/api_client.h"
#include "values/secret.h"

namespace alloy::remote {

struct KubernetesObjectArguments {
  std::string name_space;
  std::string name;
  Duration poll_frequency = 1min;
  Duration poll_timeout = 15s;
  kubernetes::ClientArguments client;

  static constexpr auto schema() {
    using T = KubernetesObjectArguments;
    return fields(required<&T::name_space>("namespace", "Namespace of the object."),
                  required<&T::name>("name", "The name of the object."),
                  optional<&T::poll_frequency>("poll_frequency", "How often to read the object."),
                  optional<&T::poll_timeout>("poll_timeout", "Timeout for a request."),
                  block<&T::client>("client", "How to connect to the API server."));
  }
  Result<> validate() const;
};

struct KubernetesObjectExports {
  std::map<std::string, OptionalSecret> data;

  static constexpr auto schema() {
    return fields(required<&KubernetesObjectExports::data>("data", "Data of the object, by key."));
  }
};

// A kind of Kubernetes object with a `data` map.
struct KubernetesDataKind {
  std::string_view name;    // For example, "secret".
  std::string_view plural;  // For example, "secrets".
  bool is_secret;           // The data of secrets is in base64.
};

class KubernetesObject
    : public AwaitingComponentWith<KubernetesObjectArguments, KubernetesObjectExports> {
 public:
  KubernetesObject(const KubernetesDataKind& kind, Options options)
      : AwaitingComponentWith(std::move(options)), kind_(kind) {}
  Task<Result<>> update(KubernetesObjectArguments arguments) override;
  Task<> run(StopToken stop) override;

 private:
  // The arguments and the API client for requests, which an update replaces together.
  struct Setup {
    KubernetesObjectArguments arguments;
    std::shared_ptr<kubernetes::ApiClient> client;
  };
  using Data = std::map<std::string, OptionalSecret>;

  static Task<Result<Data>> ask(const KubernetesDataKind& kind, std::shared_ptr<const Setup> setup,
                                StopToken stop);
  void publish(Data data);

  const KubernetesDataKind& kind_;
  std::shared_ptr<const Setup> setup_;
  StopSource updated_;  // Triggered when the setup is replaced.
};

}  // namespace alloy::remote

// Requests the names, images and labels of containers from Docker, containerd and CRI-O, because
// control groups don't have them.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/mutex.h"
#include "components/shared/docker_engine.h"
#include "components/shared/exporter/problems.h"
#include "components/shared/exporter/side_by_side.h"

namespace alloy::prometheus::exporter_cadvisor {

struct Container {
  std::string name;
  std::string image;
  std::map<std::string, std::string> labels;
  std::map<std::string, std::string> environment;
  double started = 0;       // The start time in Unix seconds.
  std::string process;      // The first process's pid; empty if unknown or not visible.
  bool has_network = true;  // False if the container uses another container's network.
  bool has_health_check = false;
  bool is_healthy = false;
  bool lowers_variables = false;  // Docker's environment variables become lower-case labels.
};

struct EngineOptions {
  std::string docker_host;
  std::optional<TlsClientArguments> docker_tls;
  std::string containerd_socket;
  std::string containerd_namespace;
  std::string crio_socket;
};

// Returns the id "a41b…" for a control group such as "/system.slice/docker-a41b….scope", or an
// empty text.
std::string container_id(std::string_view group);
// Parses containerd's response to a request for one container.
Result<Container> read_containerd_answer(std::string_view message);
// Parses CRI-O's response to a request for one container.
Result<Container> read_crio_answer(std::string_view json);

class Engines {
 public:
  Engines(EngineOptions options, AnyExecutor executor, Logger logger)
      : options_(std::move(options)),
        executor_(std::move(executor)),
        problems_(std::move(logger)) {}

  // Returns the containers that an engine knows, by id.
  Task<std::map<std::string, Container>> find(std::vector<std::string> ids, Duration timeout,
                                              StopToken stop);

 private:
  Task<std::optional<Container>> ask(std::string id, Duration timeout, StopToken stop);
  Task<Result<Container>> ask_docker(std::string id, Duration timeout, StopToken stop);
  Task<Result<Container>> ask_containerd(std::string id, Duration timeout, StopToken stop);
  Task<Result<Container>> ask_crio(std::string id, Duration timeout, StopToken stop);

  const EngineOptions options_;
  const AnyExecutor executor_;
  Problems problems_;
  Mutex mutex_;
  // Keyed by container id.
  std::map<std::string, std::optional<Container>> known_ GUARDED_BY(mutex_);
};

}  // namespace alloy::prometheus::exporter_cadvisor

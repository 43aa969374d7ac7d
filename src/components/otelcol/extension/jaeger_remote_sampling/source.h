// The sources of sampling strategies: the configuration, a file, or another server.
#pragma once

#include <memory>
#include <string>

#include "component/component.h"
#include "components/otelcol/extension/jaeger_remote_sampling/arguments.h"
#include "components/otelcol/extension/jaeger_remote_sampling/strategies.h"
#include "net/grpc/status.h"

namespace alloy::otelcol::extension_jaeger_remote_sampling {

constexpr std::string_view sampling_method = "/jaeger.api_v2.SamplingManager/GetSamplingStrategy";

class Source {
 public:
  virtual ~Source() = default;
  // Fails if a document can't be read.
  static Result<std::shared_ptr<Source>> create(const SourceArguments& arguments,
                                                const Options& options);

  // This may be called from any thread.
  virtual Task<std::expected<Strategy, net::grpc::Status>> find(std::string service,
                                                                StopToken stop) = 0;
  // Keeps the strategies up to date until it is asked to stop.
  virtual Task<> run(StopToken stop);
};

}  // namespace alloy::otelcol::extension_jaeger_remote_sampling

// Takes the traces and metrics that Beyla exports, on the loopback interface, and passes them on.
#pragma once

#include <memory>

#include "base/log.h"
#include "components/beyla/ebpf/arguments.h"
#include "net/http/http_message.h"
#include "signals/otlp/consumer.h"

namespace alloy::beyla::ebpf {

class TelemetryForwarder {
 public:
  explicit TelemetryForwarder(Logger logger) : logger_(std::move(logger)) {}

  void set_output(const OutputArguments& output);
  static Task<net::ServerResponse> answer(std::shared_ptr<TelemetryForwarder> self,
                                          net::ServerRequest request);

 private:
  const Logger logger_;
  Fanout<otlp::Batch> traces_;
  Fanout<otlp::Batch> metrics_;
};

}  // namespace alloy::beyla::ebpf

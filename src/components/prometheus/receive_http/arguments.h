// The arguments of prometheus.receive_http.
#pragma once

#include <string>
#include <vector>

#include "base/stability.h"
#include "components/shared/http_server_arguments.h"
#include "schema/fields.h"
#include "signals/metrics_receiver.h"
#include "wire/remote_write.h"

namespace alloy::prometheus::receive_http {

struct Arguments {
  HttpServerArguments server;
  std::vector<MetricsReceiverPointer> forward_to;
  bool append_metadata = false;
  bool enable_type_and_unit_labels = false;
  std::vector<std::string> accepted = {std::string(wire::write_request_v1)};

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        inlined<&T::server>(),
        required<&T::forward_to>("forward_to", "Components that receive the metrics."),
        optional<&T::append_metadata>("append_metadata",
                                      "Whether to pass on types, help texts and units."),
        optional<&T::enable_type_and_unit_labels>(
            "enable_type_and_unit_labels",
            "Whether to add the type and unit as labels to each series, for protocol 2.0."),
        optional<&T::accepted>(
            "accepted_remote_write_protobuf_messages",
            "Accepted protocols: prometheus.WriteRequest, io.prometheus.write.v2.Request."));
  }

  // Checks that the stability level allows the arguments and that the protocols exist.
  Result<> check(Stability allowed) const;
  bool accepts(wire::RemoteWriteProtocol protocol) const;
};

}  // namespace alloy::prometheus::receive_http

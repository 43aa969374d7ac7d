// The arguments of otelcol.receiver.jaeger.
#pragma once

#include <optional>
#include <string>

#include "components/otelcol/shared/arguments/server_arguments.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::receiver_jaeger {

struct GrpcArguments {
  GrpcServerArguments server = {.endpoint = "0.0.0.0:14250", .read_buffer_size = {}};

  static constexpr auto schema() { return fields(inlined<&GrpcArguments::server>()); }
  bool operator==(const GrpcArguments&) const = default;
};

struct ThriftHttpArguments {
  HttpServerArguments server = {.endpoint = "0.0.0.0:14268"};

  static constexpr auto schema() { return fields(inlined<&ThriftHttpArguments::server>()); }
  bool operator==(const ThriftHttpArguments&) const = default;
};

// The settings for datagrams of agents. The two protocols differ by their port.
template <int port>
struct DatagramArguments {
  std::string endpoint = "0.0.0.0:" + std::to_string(port);
  int64_t queue_size = 1000;
  ByteSize max_packet_size = ByteSize::kib(65);
  int64_t workers = 10;
  ByteSize socket_buffer_size;

  static constexpr auto schema() {
    using T = DatagramArguments;
    return fields(
        optional<&T::endpoint>("endpoint", "Address to listen on.").listens(),
        optional<&T::queue_size>("queue_size",
                                 "Number of datagrams that may wait for the next component."),
        optional<&T::max_packet_size>("max_packet_size", "Maximum size of a datagram."),
        optional<&T::workers>("workers", "Number of datagrams that are passed on in parallel."),
        optional<&T::socket_buffer_size>("socket_buffer_size",
                                         "Size of the socket's buffer; 0 means 4 MiB."));
  }
  Result<> check() const {
    if (queue_size > 0 && workers > 0 && max_packet_size.bytes > 0) return {};
    return fail("queue_size, workers and max_packet_size must be greater than 0",
                ErrorKind::invalid);
  }
  bool operator==(const DatagramArguments&) const = default;
};
using BinaryArguments = DatagramArguments<6832>;
using CompactArguments = DatagramArguments<6831>;

struct ProtocolArguments {
  std::optional<GrpcArguments> grpc;
  std::optional<ThriftHttpArguments> thrift_http;
  std::optional<BinaryArguments> thrift_binary;
  std::optional<CompactArguments> thrift_compact;

  static constexpr auto schema() {
    using T = ProtocolArguments;
    return fields(
        block<&T::grpc>("grpc", "Accepts spans over gRPC, as Jaeger's collector does."),
        block<&T::thrift_http>("thrift_http", "Accepts spans over HTTP, in Thrift."),
        block<&T::thrift_binary>("thrift_binary", "Accepts datagrams in Thrift's binary protocol."),
        block<&T::thrift_compact>("thrift_compact",
                                  "Accepts datagrams in Thrift's compact protocol."));
  }
  bool operator==(const ProtocolArguments&) const = default;
};

struct Arguments {
  ProtocolArguments protocols;
  std::optional<DebugMetricsArguments> debug_metrics;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(required_block<&T::protocols>("protocols", "Protocols to listen for."),
                  block<&T::debug_metrics>("debug_metrics", "The receiver's own metrics."),
                  required_block<&T::output>("output", "Components that receive the spans."));
  }
  bool operator==(const Arguments&) const = default;
};

}  // namespace alloy::otelcol::receiver_jaeger

// Accepts spans as Jaeger's agent does: each datagram is a batch in Thrift, and there are no
// responses. Batches that arrive too fast wait in a queue. Beyond its limit, datagrams are dropped
// and counted.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "components/otelcol/shared/receiving/forwarder.h"
#include "components/shared/incoming/admission.h"
#include "wire/thrift.h"

namespace alloy::otelcol::receiver_jaeger {

struct DatagramServerOptions {
  ThriftReader::Protocol protocol = ThriftReader::Protocol::compact;
  std::string_view transport;  // The transport's name in metrics.
  std::string endpoint;
  size_t queue_size = 0;
  size_t packet_bytes_max = 0;
  size_t workers = 0;
  size_t socket_buffer_bytes = 0;
};

class DatagramServer {
 public:
  static Result<std::unique_ptr<DatagramServer>> create(DatagramServerOptions options,
                                                        std::shared_ptr<Forwarder> forwarder,
                                                        incoming::Admission& admission,
                                                        const Options& component);
  ~DatagramServer();
  DatagramServer(const DatagramServer&) = delete;
  DatagramServer& operator=(const DatagramServer&) = delete;

  // Returns the address on which it really listens, such as "127.0.0.1:41234".
  std::string address() const;
  // Takes datagrams until asked to stop; what waits then is passed on first.
  Task<> run(StopToken stop);

 private:
  struct State;
  explicit DatagramServer(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace alloy::otelcol::receiver_jaeger

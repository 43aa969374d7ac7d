// Receives records over TCP or UDP, for protocols that consist of lines, messages or datagrams. The
// server handles reading, waiting for memory and shutdown; a LineSink knows the protocol and the
// next component.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "components/shared/incoming/admission.h"
#include "net/socket/host_names.h"
#include "net/tls/tls_server_options.h"

namespace alloy::incoming {

// Both ends of a connection or a datagram.
struct Ends {
  struct End {
    std::string ip;
    std::string port;
    // The address's host names: null unless the options ask for them, and empty until resolved.
    std::shared_ptr<const net::HostNames::Names> names;
  };
  End peer;
  End local;
};

// Makes records of the bytes of one connection, or of all datagrams of a port, and gathers them
// until they are passed on. All calls come from one strand.
class LineSink {
 public:
  virtual ~LineSink() = default;

  // Takes the next piece of the stream, or a whole datagram.
  virtual void add(std::string_view bytes, const Ends& ends) = 0;
  // Called when the stream has ended, with an error if it was broken off.
  virtual void finish(const Ends&, const Result<>&) {}
  // Takes over the unfinished record of a connection from the sink that served it until adapt().
  virtual void continue_from(LineSink& /*former*/, const Ends&) {}
  // Passes on the gathered records, retrying for `delivery_timeout` or until asked to stop. An
  // error of the kind `invalid` means that they were refused permanently.
  virtual Task<Result<>> pass_on(Duration delivery_timeout, StopToken stop) = 0;
  // Discards the gathered records and counts them as lost. The reason is "full", "refused",
  // "stopped" or "memory".
  virtual void drop(std::string_view reason, const Error& error) = 0;

  // Returns the size of the record that has begun and not ended.
  virtual size_t unfinished_bytes() const { return 0; }
  // Tells whether a new sink could read the stream from here on.
  virtual bool is_between_records() const { return false; }
  // Tells whether the gathered batch is so large that no further datagram should be added.
  virtual bool is_full() const { return false; }
  // Tells whether the connection is to be closed.
  virtual bool is_broken() const { return false; }
  // Returns the reply for the peer. It is called after a datagram was added or stream data passed
  // on.
  virtual std::string take_answer() { return {}; }
};

struct LineServerOptions {
  enum class Protocol : uint8_t { tcp, udp } protocol = Protocol::tcp;
  std::string listen_address;
  // The sink may reserve memory for what it unpacks, until its records are passed on.
  std::function<std::unique_ptr<LineSink>(net::RequestMemory& memory)> make_sink;
  // If set, the host name of each peer is looked up.
  std::shared_ptr<const net::HostNames> names = nullptr;
  bool names_local_end = false;  // If true, the name of the local address is resolved too.

  // The following options only apply to TCP.
  std::string unix_socket = {};  // A path to listen on in place of the address.
  std::optional<net::TlsServerOptions> tls = std::nullopt;
  Duration idle_timeout{};  // Zero means no limit.
  std::function<void(std::string_view reason)> on_refused_connection = nullptr;

  // The following options only apply to UDP.
  size_t datagram_bytes_max = 64 << 10;  // Longer datagrams are truncated.
  size_t datagrams_at_once = 64;
  int socket_buffer_bytes = 1 << 20;
  // Says how a datagram is counted if the socket's buffer has no room for it.
  FlowMeaning overflow = flow::lost(flow::logs, "overflow");
};

class LineServer {
 public:
  virtual ~LineServer() = default;

  // Binds the socket. Nothing is read from it until run().
  static Result<std::unique_ptr<LineServer>> create(LineServerOptions options, Admission& admission,
                                                    Executor& executor, Logger logger);

  // Returns the bound address, such as "127.0.0.1:41234", or the path of the Unix socket.
  virtual std::string address() const = 0;
  // Applies new options: further data goes to new sinks, and the socket and connections are kept.
  // Returns false if the options need another socket or other TLS settings. It is thread-safe.
  virtual bool adapt(LineServerOptions) { return false; }
  // Receives records until asked to stop. Records already read get one more second to be passed on.
  virtual Task<> run(StopToken stop) = 0;
};

}  // namespace alloy::incoming

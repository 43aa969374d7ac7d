// A gRPC server on a port or unix socket of its own: HTTP/2, plain or through TLS.
//
//   ServerOptions options{.listen_address = "0.0.0.0:4317"};
//   options.methods["/opentelemetry.proto.collector.trace.v1.TraceService/Export"] =
//       unary([this](Call call, std::string message) { return take(std::move(message)); });
//   TRY(server_, Server::create(executor, std::move(options)));
//   co_await server_->run(stop);
#pragma once

#include <atomic>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/task.h"
#include "net/grpc/message_stream.h"
#include "net/grpc/status.h"
#include "net/http/http_message.h"
#include "net/http/server/request_memory.h"
#include "net/tls/tls_server_options.h"

namespace alloy::net::grpc {

// Information about a call, besides its messages.
struct Call {
  std::string method;  // The full name, such as "/package.Service/Method".
  // Names are in lower case. Values of "-bin" fields are already decoded from base64.
  Headers metadata;
  std::string authority;           // The name that the client called.
  std::string remote_address;      // The peer, such as "127.0.0.1:41234"; "@" for a unix socket.
  std::string client_common_name;  // From the verified client certificate.
  SteadyTime deadline = SteadyTime::max();  // When the client stops waiting.
  StopToken stop;  // Triggered when the client leaves, the deadline passes or the server closes.
  std::shared_ptr<const void> sender;  // The caller, as the server's CallGate identified it.
};

// Decides about a call when its headers have come, before its message is read. It is called from
// any thread.
class CallGate {
 public:
  // The caller's identity, or the status with which the call is refused.
  using Sender = std::expected<std::shared_ptr<const void>, Status>;

  virtual ~CallGate() = default;
  // Authenticates a call without blocking. Returns nothing if identify_slowly() is needed.
  virtual std::optional<Sender> identify(const Call& call) const = 0;
  virtual Task<Sender> identify_slowly(Call call) const = 0;
  // Returns an object that reserves memory for a call until it is answered.
  virtual std::unique_ptr<RequestMemory> make_memory() const = 0;
  // Called when the server has closed a connection. The reason is a name of net::Rejection.
  virtual void note_closed(std::string_view /*reason*/) const {}
};

struct Reply {
  Reply() = default;
  Reply(Status s) : status(std::move(s)) {}  // NOLINT: a status is a whole answer.
  explicit Reply(std::string m) : message(std::move(m)) {}

  Status status;
  std::string message;  // Sent only if the status is ok.
  Headers metadata;     // Headers sent before the response message.
  Headers trailers;     // Headers after the message.
};

// Handles a call. It gets the whole decompressed message as one string, which it can pass on
// without a copy. The response is sent when the task returns, so a receiver returns once the data
// is durable. Calls run in parallel, each on its own strand, but may begin on the strand of their
// connection. A long computation without a suspension therefore blocks that connection.
using UnaryHandler = std::function<Task<Reply>(Call call, std::string message)>;

// For calls whose messages flow one way or both. The call ends when the task returns.
using StreamHandler =
    std::function<Task<Status>(Call call, std::shared_ptr<MessageStream> messages)>;

// The handler of a method; exactly one of the two is set.
struct Method {
  UnaryHandler unary;
  StreamHandler streaming;
};
inline Method unary(UnaryHandler handler) { return {.unary = std::move(handler)}; }
inline Method streaming(StreamHandler handler) { return {.streaming = std::move(handler)}; }

// Settings for the age and pings of connections. Zero disables a max_connection_* limit.
struct ServerKeepalive {
  Duration max_connection_idle{};       // A connection this long without calls is closed.
  Duration max_connection_age{};        // Even a busy connection closes at this age, +/- 10%.
  Duration max_connection_age_grace{};  // Extra time for calls in progress at that age.
  Duration time = 2h;                   // The client is pinged after this much silence.
  Duration timeout = 20s;               // The client has this long to answer a ping.
  Duration min_time = 5min;             // Clients that ping more often are disconnected.
  bool permit_without_stream = false;   // Whether clients may ping without an open call.
};

struct ServerOptions {
  std::string listen_address = "127.0.0.1:0";  // host:port; host may be empty (every address).
  std::string unix_socket;                     // A socket path to use instead of `listen_address`.
  std::optional<TlsServerOptions> tls;
  Logger logger = {};  // Logs certificate files that fail to reload.

  std::map<std::string, Method, std::less<>> methods;  // The key is the full name of the method.

  size_t message_bytes_max = 4 << 20;  // Limits a request, both compressed and decompressed.
  // Limits the size of all incomplete requests together, with their metadata. Beyond it, a call is
  // refused (unavailable).
  size_t unfinished_bytes_max = 512 << 20;
  // Limits the total size of large metadata that the gate hasn't checked yet. The limit is
  // separate, so that unauthenticated clients can't lock out known senders.
  size_t unchecked_bytes_max = 32 << 20;
  Duration stall_timeout = 1min;  // How long an incomplete request may go without new data.
  unsigned connections_max = 10'000;
  unsigned streams_max = 1'000;     // Calls side by side on one connection.
  size_t head_bytes_max = 1 << 20;  // The metadata limit per call.
  ServerKeepalive keepalive;
  // The maximum size of a read or write system call; 0 means a sensible default.
  size_t read_buffer_bytes = 0;
  size_t write_buffer_bytes = 0;
  Duration drain_timeout = 5s;  // How long calls in progress may take after a stop.

  std::shared_ptr<const CallGate> gate;  // If null, all calls are accepted.
};

struct ServerStats {
  std::atomic<uint64_t> connections_total = 0;
  std::atomic<int64_t> connections_open = 0;
  std::atomic<uint64_t> calls_total = 0;
  std::atomic<int64_t> calls_in_flight = 0;
};

class Server {
 public:
  // Binds and listens; connections wait until run(). Errors read like Go's ("listen tcp
  // 127.0.0.1:80: bind: permission denied").
  static Result<std::unique_ptr<Server>> create(AnyExecutor executor, ServerOptions options,
                                                Clock& clock = real_clock());
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // "127.0.0.1:41234" or the path of the socket: where it really listens.
  std::string address() const;

  // Serves until asked to stop; then takes no more calls, lets those in progress finish for at most
  // drain_timeout, and leaves nothing running.
  Task<> run(StopToken stop);

  const ServerStats& stats() const;

 private:
  struct State;
  explicit Server(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace alloy::net::grpc

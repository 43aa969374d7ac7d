// A gRPC client for one target and set of options, shared by all its callers. It keeps its
// connections, runs any number of calls on them concurrently, and reconnects when one is lost.
//
//   TRY(auto client, Client::create(executor, {.target = "host:4317", .tls = TlsClientOptions{}}));
//   const Response response = co_await client->call("/package.Service/Method", message, {}, stop);
//   if (!response.status.is_ok()) ...
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/duration.h"
#include "base/error.h"
#include "base/executor.h"
#include "base/task.h"
#include "net/grpc/compression.h"
#include "net/grpc/message_stream.h"
#include "net/grpc/status.h"
#include "net/http/client/http_client_options.h"
#include "net/http/http_message.h"
#include "net/tls/tls_state.h"

namespace alloy::net::grpc {

// Settings for detecting that a server is gone. The names are those of the users' arguments.
struct ClientKeepalive {
  // The server is pinged after this much silence. With 0, it is only pinged during calls, at an
  // interval that every server allows.
  Duration ping_wait{};
  Duration ping_response_timeout = 20s;
  bool ping_without_stream = false;  // Tells whether to ping even without a call in progress.
};

// This decides how a name with several addresses is used.
enum class Balancer : uint8_t {
  pick_first,   // The first address that answers gets all calls.
  round_robin,  // The addresses get calls in turn.
};

struct ClientOptions {
  // "host:port", "dns:///host:port", "passthrough:///host:port", "unix:path", "unix:///path".
  std::string target;
  std::string address;  // An IP address to connect to in place of the target's host.
  std::optional<TlsClientOptions> tls;  // Without a value, TLS is off.
  std::string authority;                // Replaces the target's host, also for TLS.
  std::string user_agent = "grpc-c++";
  Headers metadata;  // Sent with every call, before the call's own metadata.
  Compression compression = Compression::none;
  size_t message_bytes_max = 4 << 20;  // Limits a response, both compressed and decompressed.
  Balancer balancer = Balancer::pick_first;
  ClientKeepalive keepalive;
  // Tells whether HTTPS_PROXY and NO_PROXY apply.
  bool uses_proxy = true;
  // The maximum size of a read or write system call; 0 means a sensible default.
  size_t read_buffer_bytes = 0;
  size_t write_buffer_bytes = 0;
};

struct CallOptions {
  // Names are in lower case; values of names that end in "-bin" are any bytes.
  Headers metadata = {};
  // Includes the time for connecting; 0 means none. It is sent to the server.
  Duration timeout = {};
  // Whether to wait for a connection without a limit, or to fail if there is none.
  bool wait_for_ready = false;
  // If true, a successful response may contain errors, so credentials are masked in its message.
  bool success_has_errors = false;
  // Gets what the TLS of the connection agreed on. Borrowed until the call is over.
  TlsState* tls_state = nullptr;
};

struct Response {
  Status status;
  std::string message;
  Headers metadata;  // The headers before the message; trailers follow it.
  Headers trailers;
  // The status of an answer that isn't gRPC's, such as the page of a proxy; 0 otherwise.
  int http_status = 0;
};

class Client {
 public:
  // Checks the options, but doesn't connect yet. DNS lookups run on the executor's blocking pool,
  // or on `blocking`.
  static Result<std::shared_ptr<Client>> create(Executor& executor, ClientOptions options,
                                                Clock& clock = real_clock());
  static Result<std::shared_ptr<Client>> create(AnyExecutor executor, AnyExecutor blocking,
                                                ClientOptions options);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // Sends a message and waits for the response. Any failure becomes a status, worded as by Go's
  // client ("connection error: desc = …", code unavailable). `message` is borrowed until the
  // return. It may be called from any strand; `stop` cancels the call at once.
  Task<Response> call(std::string method, Pieces message, CallOptions options, StopToken stop);
  // Begins a streaming call. The call may have ended already; finish() then says why.
  Task<std::unique_ptr<ClientCall>> open(std::string method, CallOptions options, StopToken stop);

 private:
  struct State;
  explicit Client(std::shared_ptr<State> state);
  std::shared_ptr<State> state_;
};

}  // namespace alloy::net::grpc

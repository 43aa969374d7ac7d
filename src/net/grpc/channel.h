// A client's calls and the backends that they go to. Everything happens on its strand.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "net/grpc/backend.h"
#include "net/grpc/client.h"
#include "net/grpc/target.h"
#include "net/http2/alarm.h"

namespace alloy::net::grpc {

// A call from its beginning to its end, whatever connection carries it.
struct PendingCall {
  std::list<std::shared_ptr<PendingCall>>::iterator at;  // The call's place in the channel's list.
  bool is_listed = false;
  std::string method;
  std::shared_ptr<Outgoing> request;  // The request message; null for a streaming call.
  CallOptions options;
  Compression compression = Compression::none;
  SteadyTime deadline = SteadyTime::max();

  // The stream of the last try, or null if no connection was found.
  std::shared_ptr<ClientStream> stream;
  std::shared_ptr<ClientConnection> connection;
  unsigned tries = 0;
  bool is_over = false;
  Response response;                // The response without its message.
  std::function<void()> on_placed;  // Called once, when the call gets a stream or never will.
  std::function<void()> on_over;    // Called once, when the call has ended.
};

class Channel : public std::enable_shared_from_this<Channel> {
 public:
  struct Options {
    ClientOptions client;
    Target target;
  };
  static Result<Options> check(ClientOptions options);
  // `blocking` returns the executor for DNS lookups; it is only called when one is needed.
  Channel(const AnyExecutor& executor, std::function<AnyExecutor()> blocking, Options options,
          Clock& clock);

  const AnyExecutor& strand() const { return strand_; }
  const ClientOptions& options() const { return options_; }
  Clock& clock() const { return clock_; }

  void begin(const std::shared_ptr<PendingCall>& call);
  void cancel(const std::shared_ptr<PendingCall>& call, Status why);
  void close();

 private:
  using CallPointer = std::shared_ptr<PendingCall>;

  void place(const CallPointer& call);
  void send(const CallPointer& call, std::shared_ptr<ClientConnection> connection);
  void end_try(const CallPointer& call);
  void finish(const CallPointer& call, Status status);
  void place_waiting();
  void ring();

  // Starts a DNS lookup if one is due. Returns true if calls must wait for it, having no backend.
  bool resolve();
  static Task<> run_resolution(std::shared_ptr<Channel> self);
  void use(const std::vector<Endpoint>& endpoints);
  std::shared_ptr<Backend> make_backend(std::vector<Endpoint> endpoints);
  void backend_changed();

  const std::function<AnyExecutor()> blocking_;
  const ClientOptions options_;
  const Target target_;
  const std::string authority_;
  Clock& clock_;
  const AnyExecutor strand_;
  http2::Alarm alarm_;
  bool is_closed_ = false;
  std::list<CallPointer> calls_;  // All unfinished calls.

  std::vector<std::shared_ptr<Backend>> backends_;
  size_t next_ = 0;  // The index of the backend for the next call.
  bool is_resolving_ = false;
  bool is_stale_ = true;
  SteadyTime resolve_at_ = SteadyTime::min();  // The earliest time of the next lookup.
  Status problem_;                             // The problem of the last resolution.
};

}  // namespace alloy::net::grpc

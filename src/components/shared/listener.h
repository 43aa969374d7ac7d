// A port that stays open across reloads. A server is replaced only when its arguments have changed,
// and the old one goes on if the new one can't listen. On the same address, the new one gets the
// open socket.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/task.h"
#include "net/socket/kept_ports.h"
#include "net/socket/system_error.h"

namespace alloy {

// `Server` has address() and run(stop), like net::HttpServer, and listens until it is destroyed or
// stopped. `Arguments` must be comparable and have the listen address in `endpoint`. Use the
// listener on the component's strand.
template <class Server, class Arguments>
class Listener {
 public:
  using Strands = TaskGroup::Strands;
  // Binds a server.
  using Make = std::function<Result<std::unique_ptr<Server>>(const Arguments&)>;
  // Applies new arguments to the running server, which keeps its connections. Returns false if they
  // need a new server.
  using Adapt = std::function<bool(Server&, const Arguments&)>;

  explicit Listener(AnyExecutor executor, Strands strands = Strands::one_each)
      : executor_(std::move(executor)), strands_(strands) {}

  // Listens with the given arguments, or stops listening if there are none.
  Task<Result<>> update(std::optional<Arguments> arguments, Make make, Adapt adapt = nullptr) {
    if (arguments == arguments_ && (current_ != nullptr || !arguments)) co_return Result<>();
    forget_ended();
    if (!arguments) {
      retire();
      arguments_.reset();
      co_return Result<>();
    }
    if (current_ && adapt && adapt(*current_->server, *arguments)) {
      arguments_ = std::move(arguments);
      co_return Result<>();
    }
    auto made = make(*arguments);
    if (!made && is_in_the_way(*arguments, made.error())) {
      net::KeptPorts kept;
      co_await kept.keep_closed_by(take_over(*arguments, make, &made));
      if (!made) {
        // Another program uses the new address, so the old server is restored.
        if (auto former = make(*arguments_)) open(*std::move(former));
      }
    }
    if (!made) co_return std::unexpected(std::move(made).error());
    retire();
    open(*std::move(made));
    arguments_ = std::move(arguments);
    co_return Result<>();
  }
  // Starts serving. Servers that later updates create start immediately.
  void start() {
    is_started_ = true;
    if (current_) serve();
  }
  Task<> stop() {
    is_started_ = false;
    retire();
    arguments_.reset();
    for (const auto& each : retired_) co_await each->tasks.join();
    retired_.clear();
  }
  // The present server; null if there is none.
  const Server* server() const { return current_ ? current_->server.get() : nullptr; }
  // The arguments of the present server.
  const std::optional<Arguments>& arguments() const { return arguments_; }
  bool is_open() const { return current_ != nullptr; }
  std::string address() const { return current_ ? current_->server->address() : ""; }

 private:
  struct Running {
    Running(const AnyExecutor& executor, Strands strands) : tasks(executor, strands) {}
    std::unique_ptr<Server> server;
    StopSource stop;
    TaskGroup tasks;
  };

  // Tells whether binding failed because the current server has the port. Only ports are compared,
  // since "localhost:80" and "0.0.0.0:80" conflict.
  bool is_in_the_way(const Arguments& arguments, const Error& error) const {
    const auto port_of = [](std::string_view endpoint) {
      return endpoint.substr(endpoint.rfind(':') + 1);
    };
    return current_ != nullptr && net::is_address_in_use(error) &&
           (port_of(arguments.endpoint) == port_of(address()) ||
            port_of(arguments.endpoint) == port_of(arguments_->endpoint));
  }

  // Lets the old server end and binds the new one as soon as the port is free. That is before the
  // old one has answered its last requests.
  Task<> take_over(Arguments arguments, Make make, Result<std::unique_ptr<Server>>* made) {
    retire();
    for (bool is_free = false;; co_await sleep_for(1ms, {})) {
      forget_ended();
      *made = make(arguments);
      if (*made || is_free || !net::is_address_in_use(made->error())) co_return;
      is_free = retired_.empty();
      // On the same address, the probe below would take the kept socket and close it.
      if (arguments.endpoint == arguments_->endpoint) continue;
      // If the old address can be bound again, the old server isn't what blocks the new address.
      const auto former = make(*arguments_);
      is_free = is_free || former || !net::is_address_in_use(former.error());
    }
  }

  void open(std::unique_ptr<Server> server) {
    current_ = std::make_unique<Running>(executor_, strands_);
    current_->server = std::move(server);
    if (is_started_) serve();
  }
  void serve() { current_->tasks.spawn(current_->server->run(current_->stop.get_token())); }
  void retire() {
    if (!current_) return;
    current_->stop.request_stop();
    retired_.push_back(std::move(current_));
  }
  void forget_ended() {
    std::erase_if(retired_, [](const auto& each) { return each->tasks.running() == 0; });
  }

  AnyExecutor executor_;
  const Strands strands_;
  std::optional<Arguments> arguments_;
  std::unique_ptr<Running> current_;
  // Stopped servers that may still be answering requests.
  std::vector<std::unique_ptr<Running>> retired_;
  bool is_started_ = false;
};

}  // namespace alloy

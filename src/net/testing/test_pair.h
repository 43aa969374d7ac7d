// A server and a client that calls it, for tests.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/executor.h"
#include "net/grpc/client.h"
#include "net/grpc/server.h"

namespace alloy::net::grpc {

struct TestPair {
  explicit TestPair(ServerOptions server_options, ClientOptions client_options = {},
                    Clock& clock = real_clock()) {
    server = *Server::create(executor.any(), std::move(server_options), clock);
    running.spawn(server->run(stop.get_token()));
    client_options.uses_proxy = false;
    if (client_options.target.empty()) client_options.target = server->address();
    client = *Client::create(executor, std::move(client_options), clock);
  }
  ~TestPair() {
    client.reset();
    stop.request_stop();
    executor.run(running.join());
  }

  Response call(std::string method, std::string_view message = "", CallOptions options = {},
                StopToken call_stop = {}) {
    Response response;
    struct Calling {
      static Task<> run(TestPair* pair, std::string method, std::string_view message,
                        CallOptions options, StopToken stop, Response* response) {
        *response = co_await pair->client->call(std::move(method), message, std::move(options),
                                                std::move(stop));
      }
    };
    executor.run(Calling::run(this, std::move(method), message, std::move(options),
                              std::move(call_stop), &response));
    return response;
  }

  Executor executor{2};
  TaskGroup running{executor.any()};
  StopSource stop;
  std::unique_ptr<Server> server;
  std::shared_ptr<Client> client;
};

}  // namespace alloy::net::grpc

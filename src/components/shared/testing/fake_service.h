// A fake HTTP service for exporters to query in tests.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "base/executor.h"
#include "base/mutex.h"
#include "base/task.h"
#include "net/http/server/http_server.h"

namespace alloy {

class FakeService {
 public:
  // Returns the response to a request, which has the form "GET /path?query".
  using Answer = std::function<net::ServerResponse(const std::string& request)>;

  explicit FakeService(Answer answer) : answer_(std::move(answer)) {
    auto server = net::HttpServer::create(executor_.any(), {}, [this](net::ServerRequest request) {
      return respond(this, std::move(request));
    });
    REQUIRE(server);
    server_ = *std::move(server);
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~FakeService() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  FakeService(const FakeService&) = delete;
  FakeService& operator=(const FakeService&) = delete;

  std::string url() const { return "http://" + server_->address(); }
  std::vector<std::string> requests() const {
    const MutexLock lock(mutex_);
    return requests_;
  }

 private:
  static Task<net::ServerResponse> respond(FakeService* self, net::ServerRequest request) {
    const std::string text = request.method + " " + request.target;
    const MutexLock lock(self->mutex_);
    self->requests_.push_back(text);
    co_return self->answer_(text);
  }

  const Answer answer_;
  Executor executor_{1};
  mutable Mutex mutex_;  // The mutex is also held while `answer_` runs.
  std::vector<std::string> requests_ GUARDED_BY(mutex_);
  StopSource stop_;
  TaskGroup tasks_{executor_.any()};
  std::unique_ptr<net::HttpServer> server_;
};

}  // namespace alloy

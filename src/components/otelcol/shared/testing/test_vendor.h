// For tests: a vendor's HTTP interface that remembers what it was asked and answers as
// it is told to.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "base/executor.h"
#include "base/mutex.h"
#include "net/http/body_codec.h"
#include "net/http/server/http_server.h"

namespace alloy::otelcol {

class TestVendor {
 public:
  struct Taken {
    std::string method;
    std::string target;
    net::Headers headers;
    std::string body;  // Unpacked.
  };

  explicit TestVendor(Executor& executor) : executor_(executor), tasks_(executor.any()) {
    auto server = net::HttpServer::create(executor.any(), {}, [this](net::ServerRequest request) {
      return answer(this, std::move(request));
    });
    REQUIRE(server);
    server_ = *std::move(server);
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~TestVendor() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  TestVendor(const TestVendor&) = delete;
  TestVendor& operator=(const TestVendor&) = delete;

  std::string url() const { return "http://" + server_->address(); }
  // Whenever these requests come, unless answer_next() says otherwise: a part of the target or of
  // the body tells them.
  void answer(std::string part, std::string body) {
    const MutexLock lock(mutex_);
    standing_answers_.emplace_back(std::move(part), std::move(body));
  }
  // Requests with this part get no answer.
  void ignore(std::string part) {
    const MutexLock lock(mutex_);
    ignored_ = std::move(part);
  }
  // The next requests are answered so, one each; later ones with 200.
  void answer_next(net::ServerResponse response) {
    const MutexLock lock(mutex_);
    answers_.push_back(std::move(response));
  }
  std::vector<Taken> taken() const {
    const MutexLock lock(mutex_);
    return taken_;
  }
  size_t count() const { return taken().size(); }

 private:
  static Task<net::ServerResponse> answer(TestVendor* self, net::ServerRequest request) {
    auto body = co_await request.body->read_all(64 << 20);
    if (!body) co_return net::text_response(400, body.error().message());
    auto unpacked = net::unpack_body(request.headers.get("Content-Encoding"), *body, 64 << 20);
    if (!unpacked) co_return net::text_response(400, unpacked.error().message());
    if (self->is_ignored(*unpacked)) {
      Event never;
      co_await never.wait(request.stop);
    }
    const MutexLock lock(self->mutex_);
    self->taken_.push_back({request.method, request.target, request.headers, *std::move(unpacked)});
    const Taken& asked = self->taken_.back();
    if (self->answers_.empty()) {
      for (const auto& [part, answer] : self->standing_answers_) {
        const bool fits = asked.target.contains(part) || asked.body.contains(part);
        if (fits) co_return net::ServerResponse{.status = 200, .body = answer};
      }
      co_return net::ServerResponse{.status = 200};
    }
    net::ServerResponse response = std::move(self->answers_.front());
    self->answers_.pop_front();
    co_return response;
  }

  bool is_ignored(std::string_view body) const {
    const MutexLock lock(mutex_);
    return !ignored_.empty() && body.contains(ignored_);
  }

  Executor& executor_;
  TaskGroup tasks_;
  StopSource stop_;
  std::unique_ptr<net::HttpServer> server_;
  mutable Mutex mutex_;
  std::deque<net::ServerResponse> answers_ GUARDED_BY(mutex_);
  std::vector<std::pair<std::string, std::string>> standing_answers_ GUARDED_BY(mutex_);
  std::vector<Taken> taken_ GUARDED_BY(mutex_);
  std::string ignored_ GUARDED_BY(mutex_);
};

}  // namespace alloy::otelcol

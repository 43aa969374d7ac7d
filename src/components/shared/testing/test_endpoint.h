// An HTTP endpoint for tests of writers, which records the bodies of snappy-compressed requests.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include <snappy.h>

#include "base/executor.h"
#include "base/mutex.h"
#include "base/testing/wait_until.h"
#include "net/http/server/http_server.h"

namespace alloy::outgoing {

class TestEndpoint {
 public:
  // Decides how a request is answered; by default 204.
  using Answer = std::function<net::ServerResponse(const net::ServerRequest&)>;

  explicit TestEndpoint(Executor& executor) : executor_(executor), tasks_(executor.any()) {
    auto server = net::HttpServer::create(executor.any(), {}, [this](net::ServerRequest request) {
      return take(this, std::move(request));
    });
    server_ = *std::move(server);
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~TestEndpoint() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }

  std::string url() const { return "http://" + server_->address() + "/api/v1/write"; }

  void set_answer(Answer answer) {
    const MutexLock lock(mutex_);
    answer_ = std::move(answer);
  }
  void set_status(int status) {
    set_answer(
        [status](const net::ServerRequest&) { return net::ServerResponse{.status = status}; });
  }

  // Requests get no response until resume() is called.
  void pause() { is_paused_ = true; }
  void resume() { is_paused_ = false; }

  // The unpacked bodies that were answered with success.
  std::vector<std::string> bodies() const {
    const MutexLock lock(mutex_);
    return bodies_;
  }
  size_t requests() const { return requests_; }
  // Headers of the last request, names in lower case.
  std::map<std::string, std::string> headers() const {
    const MutexLock lock(mutex_);
    return headers_;
  }
  // Waits in real time until the condition is true.
  bool wait_until(const std::function<bool()>& condition) const {
    return alloy::wait_until(condition);
  }
  // Tells whether these texts have arrived in this order.
  bool has_in_order(const std::vector<std::string>& texts) const {
    std::string all;
    for (const std::string& body : bodies()) all += body;
    size_t place = 0;
    for (const std::string& text : texts) {
      place = all.find(text, place);
      if (place == std::string::npos) return false;
      place += text.size();
    }
    return true;
  }
  size_t count(const std::string& text) const {
    size_t found = 0;
    for (const std::string& body : bodies()) {
      for (size_t at = body.find(text); at != std::string::npos; at = body.find(text, at + 1)) {
        ++found;
      }
    }
    return found;
  }

 private:
  static Task<net::ServerResponse> take(TestEndpoint* self, net::ServerRequest request) {
    ++self->requests_;
    const auto body = co_await request.body->read_all(16 << 20);
    if (!body) co_return net::text_response(400, body.error().message());
    while (self->is_paused_) co_await sleep_for(1ms, {});
    std::string unpacked;
    if (!snappy::Uncompress(body->data(), body->size(), &unpacked)) {
      co_return net::text_response(400, "not snappy");
    }
    const MutexLock lock(self->mutex_);
    self->headers_.clear();
    for (const net::Header& header : request.headers) {
      std::string name = header.name;
      for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
      self->headers_[name] = header.value;
    }
    net::ServerResponse response{.status = 204};
    if (self->answer_) response = self->answer_(request);
    if (response.status / 100 == 2) self->bodies_.push_back(std::move(unpacked));
    co_return response;
  }

  Executor& executor_;
  TaskGroup tasks_;
  StopSource stop_;
  std::unique_ptr<net::HttpServer> server_;
  std::atomic<size_t> requests_ = 0;
  std::atomic<bool> is_paused_ = false;
  mutable Mutex mutex_;
  Answer answer_ GUARDED_BY(mutex_);
  std::vector<std::string> bodies_ GUARDED_BY(mutex_);
  std::map<std::string, std::string> headers_ GUARDED_BY(mutex_);
};

}  // namespace alloy::outgoing

// For tests: a receiver that remembers the profiles it was given, and a backend to send them to.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/executor.h"
#include "base/mutex.h"
#include "net/http/server/http_server.h"
#include "signals/profiles_receiver.h"

namespace alloy::pyroscope {

class TestCollector final : public ProfilesReceiver {
 public:
  struct Taken {
    std::string labels;  // {a="b"}
    std::vector<std::string> profiles;
    bool is_ingest = false;
  };

  Result<> receive(const ProfileBatch& batch) override {
    const MutexLock lock(mutex_);
    if (!refusal_.empty()) return fail(refusal_, ErrorKind::full);
    Taken& taken = taken_.emplace_back(
        Taken{.labels = describe(batch.labels), .is_ingest = batch.ingest != nullptr});
    for (const RawProfile& profile : batch.profiles) taken.profiles.emplace_back(profile.encoded);
    return {};
  }
  std::vector<Taken> taken() const {
    const MutexLock lock(mutex_);
    return taken_;
  }
  void refuse(std::string why) {
    const MutexLock lock(mutex_);
    refusal_ = std::move(why);
  }

 private:
  mutable Mutex mutex_;
  std::vector<Taken> taken_ GUARDED_BY(mutex_);
  std::string refusal_ GUARDED_BY(mutex_);
};

class TestBackend {
 public:
  struct Request {
    std::string target;
    net::Headers headers;
    std::string body;
  };

  explicit TestBackend(Executor& executor) : executor_(executor), tasks_(executor.any()) {
    server_ = *net::HttpServer::create(executor.any(), {}, [this](net::ServerRequest request) {
      return answer(this, std::move(request));
    });
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~TestBackend() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }

  std::string address() const { return server_->address(); }
  std::string url() const { return "http://" + server_->address(); }
  // Sets the response to all requests from now on.
  void set_answer(net::ServerResponse answer) {
    const MutexLock lock(mutex_);
    answer_ = std::move(answer);
  }
  // Answers requests that contain this text with an error of the server, whatever the others get.
  void fail_on(std::string text) {
    const MutexLock lock(mutex_);
    failing_text_ = std::move(text);
  }
  std::vector<Request> requests() const {
    const MutexLock lock(mutex_);
    return requests_;
  }

 private:
  static Task<net::ServerResponse> answer(TestBackend* self, net::ServerRequest request) {
    auto body = co_await request.body->read_all(16 << 20);
    const MutexLock lock(self->mutex_);
    self->requests_.push_back({request.target, request.headers, body.value_or("")});
    net::ServerResponse response;
    if (!self->failing_text_.empty() && body.value_or("").contains(self->failing_text_)) {
      response.status = 500;
      co_return response;
    }
    response.status = self->answer_.status;
    response.headers = self->answer_.headers;
    response.body = self->answer_.body;
    co_return response;
  }

  Executor& executor_;
  TaskGroup tasks_;
  StopSource stop_;
  std::unique_ptr<net::HttpServer> server_;
  mutable Mutex mutex_;
  net::ServerResponse answer_ GUARDED_BY(mutex_){
      .headers = {{"Content-Type", "application/proto"}}};
  std::string failing_text_ GUARDED_BY(mutex_);
  std::vector<Request> requests_ GUARDED_BY(mutex_);
};

}  // namespace alloy::pyroscope

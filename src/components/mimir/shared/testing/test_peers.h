// For tests: a Mimir that remembers what it is asked, and the way to a fake API server.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>

#include "base/mutex.h"
#include "components/shared/testing/fake_api_server.h"

namespace alloy::mimir {

// A Mimir that keeps what it is given.
class Mimir {
 public:
  Mimir() {
    auto server = net::HttpServer::create(executor_.any(), {}, [this](net::ServerRequest request) {
      return answer(this, std::move(request));
    });
    REQUIRE(server);
    server_ = *std::move(server);
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~Mimir() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  std::string url() const { return "http://" + server_->address(); }
  // Tells whether there was a request whose method and target begin with this text.
  bool was_asked(std::string_view request) const {
    const MutexLock lock(mutex_);
    for (const std::string& one : requests_)
      if (one.starts_with(request)) return true;
    return false;
  }
  std::string last_body() const {
    const MutexLock lock(mutex_);
    return last_body_;
  }
  void set_list(std::string list) {
    const MutexLock lock(mutex_);
    list_ = std::move(list);
  }
  // From now on, the server refuses every post that contains this text for good.
  void refuse_text(std::string text) {
    const MutexLock lock(mutex_);
    refused_text_ = std::move(text);
  }
  void refuse(int times, int status = 500) {
    const MutexLock lock(mutex_);
    refusals_ = times;
    refusal_status_ = status;
  }

 private:
  static Task<net::ServerResponse> answer(Mimir* self, net::ServerRequest request) {
    const std::string method = request.method;
    const std::string target = request.target;
    std::string body;
    if (auto read = co_await request.body->read_all(1 << 20)) body = *std::move(read);
    const MutexLock lock(self->mutex_);
    self->requests_.push_back(method + " " + target);
    net::ServerResponse response;
    if (self->refusals_ > 0) {
      --self->refusals_;
      response.status = self->refusal_status_;
      response.body = "broken";
    } else if (!self->refused_text_.empty() && body.contains(self->refused_text_)) {
      response.status = 400;
    } else if (method == "POST") {
      self->last_body_ = std::move(body);
    } else if (method == "GET") {
      response.body = self->list_;
    }
    co_return response;
  }

  Executor executor_{1};
  mutable Mutex mutex_;
  std::vector<std::string> requests_ GUARDED_BY(mutex_);
  std::string list_ GUARDED_BY(mutex_);
  std::string last_body_ GUARDED_BY(mutex_);
  std::string refused_text_ GUARDED_BY(mutex_);
  int refusals_ GUARDED_BY(mutex_) = 0;
  int refusal_status_ GUARDED_BY(mutex_) = 500;
  StopSource stop_;
  TaskGroup tasks_{executor_.any()};
  std::unique_ptr<net::HttpServer> server_;
};

// A kubeconfig that leads to the fake API server, for as long as it lives.
class KubeConfig {
 public:
  explicit KubeConfig(const std::string& url)
      : path_(std::filesystem::temp_directory_path() /
              fmt::format("kubeconfig-{}", reinterpret_cast<uintptr_t>(this))) {
    std::ofstream(path_) << "current-context: c\nclusters:\n- name: k\n  cluster:\n    server: "
                         << url << "\ncontexts:\n- name: c\n  context:\n    cluster: k\n";
    ::setenv("KUBECONFIG", path_.c_str(), 1);
  }
  ~KubeConfig() {
    ::unsetenv("KUBECONFIG");
    std::filesystem::remove(path_);
  }
  KubeConfig(const KubeConfig&) = delete;
  KubeConfig& operator=(const KubeConfig&) = delete;

 private:
  std::filesystem::path path_;
};

}  // namespace alloy::mimir

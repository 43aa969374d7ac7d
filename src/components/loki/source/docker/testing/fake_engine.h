// A Docker engine for tests, which answers what a test says.
#pragma once

#include <atomic>
#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/executor.h"
#include "base/mutex.h"
#include "net/http/server/http_server.h"

namespace alloy::loki {

// Makes a frame of stdout (1), of stderr (2), or with an error of the engine (3).
inline std::string frame_of(char kind, int second, const std::string& text) {
  const std::string payload = fmt::format("1970-01-01T00:00:0{}Z {}", second, text);
  return std::string{kind,
                     0,
                     0,
                     0,
                     0,
                     0,
                     static_cast<char>(payload.size() >> 8),
                     static_cast<char>(payload.size())} +
         payload;
}

// Knows containers with a terminal; what it has sent of their logs ends there.
class FakeEngine {
 public:
  FakeEngine() {
    auto server = net::HttpServer::create(executor_.any(), {}, [this](net::ServerRequest request) {
      return answer(this, std::move(request));
    });
    REQUIRE(server);
    server_ = *std::move(server);
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~FakeEngine() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  void set_logs(const std::string& id, std::string logs) {
    const MutexLock lock(mutex_);
    logs_[id] = std::move(logs);
  }
  // The driver `local` keeps rotated files and compresses them.
  void set_local_driver() { is_local_ = true; }
  // As in Docker 20.10, a request with a time doesn't get these lines.
  void set_archives(std::string lines) {
    const MutexLock lock(mutex_);
    archives_ = std::move(lines);
  }
  // The present logs of the container become the latest archive.
  void rotate(const std::string& id, std::string logs) {
    const MutexLock lock(mutex_);
    archives_ += std::exchange(logs_[id], std::move(logs));
  }
  void set_next_answer(std::string text) {
    const MutexLock lock(mutex_);
    next_answer_ = std::move(text);
  }
  // The next answer ends only when end_answer() is called.
  void keep_open() { keeps_open_ = true; }
  void end_answer() { may_end_.notify(); }
  void set_framed() { has_terminal_ = false; }
  // From now on the containers have ended, at this time.
  void set_finished(std::string when) {
    const MutexLock lock(mutex_);
    finished_ = std::move(when);
  }
  void remove(const std::string& id) {
    const MutexLock lock(mutex_);
    logs_.erase(id);
  }
  std::string url() const { return "http://" + server_->address(); }
  // Returns the number of requests about containers.
  size_t looks() const {
    const MutexLock lock(mutex_);
    return looks_;
  }
  // The `since` of each request for a whole log.
  std::vector<std::string> sinces() const {
    const MutexLock lock(mutex_);
    return sinces_;
  }

  std::atomic<bool> is_podman = false;
  std::atomic<bool> is_old = false;    // It is Docker 20.10, and its files are small.
  std::atomic<int> failing_looks = 0;  // So many further requests about containers fail.

 private:
  static Task<net::ServerResponse> answer(FakeEngine* self, net::ServerRequest request) {
    const MutexLock lock(self->mutex_);
    if (request.path == "/_ping" && self->is_podman)
      co_return net::ServerResponse{
          .headers = {{"Api-Version", "1.44"}, {"Libpod-Api-Version", "5.8.0"}}};
    const std::string version = self->is_old ? "1.41" : "1.44";
    if (request.path == "/_ping")
      co_return net::ServerResponse{.headers = {{"Api-Version", version}}};
    for (const auto& [id, logs] : self->logs_) {
      if (request.path == fmt::format("/v{}/containers/{}/json", version, id)) {
        ++self->looks_;
        if (self->failing_looks-- > 0) co_return net::ServerResponse{.status = 500};
        co_return net::ServerResponse{
            .body =
                fmt::format(R"({{"Config":{{"Tty":{}}},"State":{{"Running":{},)"
                            R"("FinishedAt":"{}"}},"HostConfig":{{"LogConfig":{{"Type":"{}",)"
                            R"("Config":{{"max-size":"{}"}}}}}}}})",
                            self->has_terminal_.load(), self->finished_.empty(), self->finished_,
                            self->is_local_ ? "local" : "json-file", self->is_old ? "100k" : "")};
      }
      if (request.path != fmt::format("/v{}/containers/{}/logs", version, id)) continue;
      if (!request.query.contains("&tail=&")) co_return net::ServerResponse{.body = logs};
      const size_t begin = request.query.find("since=") + 6;
      self->sinces_.push_back(request.query.substr(begin, request.query.find('&', begin) - begin));
      std::string text = self->sinces_.back() == "0" ? self->archives_ + logs : logs;
      if (!self->next_answer_.empty()) text = std::exchange(self->next_answer_, {});
      if (!self->keeps_open_.exchange(false)) co_return net::ServerResponse{.body = text};
      net::ServerResponse response;
      response.stream = [self, text](std::shared_ptr<net::BodyWriter> writer) {
        return send_and_break(self, text, std::move(writer));
      };
      co_return response;
    }
    co_return net::ServerResponse{.status = 404, .body = R"({"message":"No such container"})"};
  }

  static Task<Result<>> send_and_break(FakeEngine* self, std::string text,
                                       std::shared_ptr<net::BodyWriter> writer) {
    CO_TRY(co_await writer->write(text));
    co_await self->may_end_.wait(self->stop_.get_token());
    co_return fail("the connection breaks");
  }

  Executor executor_{1};
  Event may_end_;
  std::atomic<bool> keeps_open_ = false;
  std::atomic<bool> has_terminal_ = true;
  std::atomic<bool> is_local_ = false;
  mutable Mutex mutex_;
  std::string archives_ GUARDED_BY(mutex_);
  std::map<std::string, std::string> logs_ GUARDED_BY(mutex_);
  std::string next_answer_ GUARDED_BY(mutex_);
  std::string finished_ GUARDED_BY(mutex_);
  size_t looks_ GUARDED_BY(mutex_) = 0;
  std::vector<std::string> sinces_ GUARDED_BY(mutex_);
  StopSource stop_;
  TaskGroup tasks_{executor_.any()};
  std::unique_ptr<net::HttpServer> server_;
};

}  // namespace alloy::loki

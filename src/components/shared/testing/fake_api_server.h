// A Kubernetes API server for tests. It lists pods or other objects, has logs, streams changes to
// watchers, and can forget old versions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <doctest/doctest.h>

#include "base/clock.h"
#include "base/executor.h"
#include "base/mutex.h"
#include "net/http/server/http_server.h"
#include "net/url.h"

namespace alloy::kubernetes {

class FakeApiServer {
 public:
  // Decides whether lists can be streamed. With `plain`, the feature is off; with `old_etcd`, it
  // is on but the storage can't do it, which the server says within the stream.
  enum class Lists : unsigned char { streamed, plain, old_etcd };

  explicit FakeApiServer(Lists lists = Lists::plain) : lists_(lists) {
    net::HttpServerOptions options;
    options.drain_timeout = 10ms;
    auto server = net::HttpServer::create(
        executor_.any(), options,
        [this](net::ServerRequest request) { return answer(this, std::move(request)); });
    REQUIRE(server);
    server_ = *std::move(server);
    tasks_.spawn(server_->run(stop_.get_token()));
  }
  ~FakeApiServer() {
    stop_.request_stop();
    executor_.run(tasks_.join());
  }
  FakeApiServer(const FakeApiServer&) = delete;
  FakeApiServer& operator=(const FakeApiServer&) = delete;

  std::string url() const { return "http://" + server_->address(); }

  // Adds or changes an object below a path ("/api/v1/pods") and notifies watchers. `rest` is the
  // JSON after the metadata and begins with a comma; `meta` adds metadata and ends with a comma.
  void put(const std::string& path, const std::string& name, const std::string& rest,
           const std::string& meta = "") {
    MutexLock lock(mutex_);
    const bool has_own_namespace =
        path.ends_with("/namespaces") || meta.contains(R"("namespace":)");
    const std::string object = fmt::format(R"({{"metadata":{{"name":"{0}",{3}"uid":"u-{0}",)"
                                           R"("resourceVersion":"{1}"}}{2}}})",
                                           name, ++version_, rest,
                                           meta + (has_own_namespace ? "" : R"("namespace":"d",)"));
    const bool is_new = objects_[path].insert_or_assign(name, object).second;
    events_.push_back(
        {version_, path,
         fmt::format(R"({{"type":"{}","object":{}}})", is_new ? "ADDED" : "MODIFIED", object)});
  }
  void remove(const std::string& path, const std::string& name) {
    MutexLock lock(mutex_);
    // The event has the object's last state, with the version of its removal.
    std::string object = objects_[path].at(name);
    constexpr std::string_view key = R"("resourceVersion":")";
    const size_t begin = object.find(key) + key.size();
    object.replace(begin, object.find('"', begin) - begin, std::to_string(++version_));
    events_.push_back({version_, path, fmt::format(R"({{"type":"DELETED","object":{}}})", object)});
    objects_[path].erase(name);
  }
  // Makes each of the next `count` watches report an error with this code in its stream.
  void fail_watches(int count, int code) {
    MutexLock lock(mutex_);
    failing_watches_ = count;
    watch_failure_ = code;
  }
  // The next request that continues a list is refused with this status.
  void refuse_next_page(int status) {
    MutexLock lock(mutex_);
    page_refusal_ = status;
  }
  // Sets the response for simple requests ("/version", or a single object).
  void answer_with(const std::string& path, std::string body) {
    MutexLock lock(mutex_);
    texts_[path] = std::move(body);
  }
  // Adds a line, "<time> <text>", to the log at a path ("/api/v1/namespaces/d/pods/p/log").
  void add_log_line(const std::string& path, const std::string& line) {
    MutexLock lock(mutex_);
    if (logs_[path].empty()) logs_[path].emplace_back();
    logs_[path].back().push_back(line + "\n");
  }
  // Begins a new file. Open answers stay in theirs, as with a kubelet that misses the rotation.
  void rotate_log(const std::string& path) {
    MutexLock lock(mutex_);
    logs_[path].emplace_back();
  }
  // Sends a bookmark event, which advances the version without changing an object.
  void bookmark(const std::string& path) {
    MutexLock lock(mutex_);
    events_.push_back(
        {++version_, path,
         fmt::format(R"({{"type":"BOOKMARK","object":{{"metadata":{{"resourceVersion":"{}"}}}}}})",
                     version_)});
  }
  // Ends all watches. Watches from earlier versions then get 410 Gone.
  void forget() {
    MutexLock lock(mutex_);
    ++generation_;
    oldest_ = ++version_;
  }
  // Ends all watches and logs: `proper` as servers do after some time, `abrupt` as proxies do.
  enum class End : unsigned char { proper, abrupt };
  void disconnect(End end = End::proper) {
    MutexLock lock(mutex_);
    ++generation_;
    end_ = end;
  }
  // Watches that are open, or begin while this is set, stay silent forever, as behind a proxy that
  // has lost its backend.
  void set_silent(bool is_silent) {
    MutexLock lock(mutex_);
    silent_before_ = is_silent ? SIZE_MAX : requests_.size();
  }
  // Refuses all requests whose path contains `part` with this status. Status 0 ends the refusals.
  void refuse(int status, std::string part = "") {
    MutexLock lock(mutex_);
    refusal_ = status;
    refused_part_ = std::move(part);
  }
  std::vector<std::string> requests() const {
    MutexLock lock(mutex_);
    return requests_;
  }
  size_t count(std::string_view part) const {
    size_t n = 0;
    for (const std::string& request : requests()) n += request.contains(part) ? 1 : 0;
    return n;
  }

 private:
  struct EventLine {
    unsigned version;
    std::string path;
    std::string line;
  };

  struct Watch {
    std::string path;
    std::string first;  // The lines of the initial list.
    unsigned seen;
    unsigned generation;
    size_t number;  // The sequence number of the watch's request.
    SteadyTime end;
  };

  static Task<net::ServerResponse> answer(FakeApiServer* self, net::ServerRequest request) {
    std::map<std::string, std::string> query;
    for (auto& [name, value] : net::parse_query(request.query)) query[name] = value;
    MutexLock lock(self->mutex_);
    self->requests_.push_back(request.target);
    if (self->refusal_ != 0 && request.path.contains(self->refused_part_))
      co_return self->refusal(request.path);
    if (const auto text = self->texts_.find(request.path); text != self->texts_.end()) {
      net::ServerResponse response;
      response.body = text->second;
      co_return response;
    }
    if (self->logs_.contains(request.path)) co_return self->log(request, query);
    if (query["watch"] != "true") co_return self->list(request.path, query);
    if (self->failing_watches_ > 0) {
      --self->failing_watches_;
      co_return error_event(self->watch_failure_, "etcdserver: leader changed");
    }
    const bool is_initial = query["sendInitialEvents"] == "true";
    if (is_initial && self->lists_ == Lists::plain)
      co_return status(
          422,
          "sendInitialEvents is forbidden for watch unless the WatchList feature gate is enabled");
    if (is_initial && self->lists_ == Lists::old_etcd)
      co_return error_event(500, "the required storage feature RequestWatchProgress is disabled");
    const auto from = static_cast<unsigned>(std::atoi(query["resourceVersion"].c_str()));
    if (!is_initial && from < self->oldest_) co_return error_event(410, "too old resource version");
    net::ServerResponse response;
    response.headers.set("Content-Type", "application/json");
    std::string first;
    if (is_initial) {
      for (const auto& [name, object] : self->objects_[request.path])
        first += fmt::format("{{\"type\":\"ADDED\",\"object\":{}}}\n", object);
      first += fmt::format(
          "{{\"type\":\"BOOKMARK\",\"object\":{{\"metadata\":{{\"resourceVersion\":\"{}\","
          "\"annotations\":{{\"k8s.io/initial-events-end\":\"true\"}}}}}}}}\n",
          self->version_);
    }
    const Watch wanted{.path = request.path,
                       .first = first,
                       .seen = is_initial ? self->version_ : from,
                       .generation = self->generation_,
                       .number = self->requests_.size(),
                       .end = real_clock().steady() +
                              std::chrono::seconds(std::atoi(query["timeoutSeconds"].c_str()))};
    response.stream = [self, wanted, stop = request.stop](std::shared_ptr<net::BodyWriter> writer) {
      return watch(self, wanted, stop, std::move(writer));
    };
    co_return response;
  }

  net::ServerResponse log(const net::ServerRequest& request,
                          std::map<std::string, std::string> query) REQUIRES(mutex_) {
    net::ServerResponse response;
    const auto& files = logs_[request.path];
    if (query.contains("limitBytes")) {
      if (const auto& lines = files.back(); !lines.empty())
        response.body = query.contains("tailLines") ? lines.back() : lines.front();
      return response;
    }
    // The log of a previous run ends, as one does after disconnect().
    response.stream = [this, path = request.path, file = files.size() - 1,
                       since = query["sinceTime"],
                       generation = generation_ - (query["previous"] == "true" ? 1U : 0U),
                       stop = request.stop](std::shared_ptr<net::BodyWriter> writer) {
      return follow_log(this, path, file, since, generation, stop, std::move(writer));
    };
    return response;
  }

  static net::ServerResponse status(int code, std::string_view message) {
    net::ServerResponse response{.status = code, .headers = {}, .body = {}};
    response.headers.set("Content-Type", "application/json");
    response.body = fmt::format(R"({{"kind":"Status","message":"{}","code":{}}})", message, code);
    return response;
  }

  // A watch that has been accepted reports its failure with status 200.
  static net::ServerResponse error_event(int code, std::string_view message) {
    net::ServerResponse response = status(code, message);
    response.status = 200;
    response.body = fmt::format("{{\"type\":\"ERROR\",\"object\":{}}}\n", response.body);
    return response;
  }

  // The message doesn't contain the number of the status.
  net::ServerResponse refusal(std::string_view path) const REQUIRES(mutex_) {
    const std::string_view resource = path.substr(path.rfind('/') + 1);
    return status(refusal_,
                  refusal_ == 403 ? fmt::format("{} is forbidden: not now", resource) : "not now");
  }

  // As with a real server's cache, a list at version 0 ignores the limit. Other lists have pages.
  net::ServerResponse list(const std::string& path, std::map<std::string, std::string> query)
      REQUIRES(mutex_) {
    if (!query["continue"].empty() && page_refusal_ != 0)
      return status(std::exchange(page_refusal_, 0), "not this page");
    const int limit = query["resourceVersion"] == "0" ? 0 : std::atoi(query["limit"].c_str());
    std::string items;
    std::string next;
    int count = 0;
    for (const auto& [name, object] : objects_[path]) {
      if (name < query["continue"]) continue;
      if (limit > 0 && count++ == limit) {
        next = fmt::format(R"(,"continue":"{}")", name);
        break;
      }
      items += (items.empty() ? "" : ",") + object;
    }
    net::ServerResponse response;
    response.headers.set("Content-Type", "application/json");
    response.body = fmt::format(R"({{"metadata":{{"resourceVersion":"{}"{}}},"items":[{}]}})",
                                version_, next, items);
    return response;
  }

  static Task<Result<>> watch(FakeApiServer* self, Watch wanted, StopToken stop,
                              std::shared_ptr<net::BodyWriter> writer) {
    // The empty line flushes the response headers at once, as a real server does.
    CO_TRY(co_await writer->write(wanted.first + "\n"));
    while (!stop.stop_requested() && !self->stop_.stop_requested()) {
      std::string lines;
      if (MutexLock lock(self->mutex_); wanted.number > self->silent_before_) {
        if (self->generation_ != wanted.generation) co_return self->end();
        if (real_clock().steady() >= wanted.end) break;
        for (const EventLine& event : self->events_) {
          if (event.version <= wanted.seen || event.path != wanted.path) continue;
          wanted.seen = event.version;
          lines += event.line + "\n";
        }
      }
      if (!lines.empty()) CO_TRY(co_await writer->write(lines));
      co_await sleep_for(5ms, stop);
    }
    co_return Result<>();
  }

  // Sends the log lines from the second `since` on, and then new ones until disconnect() is called.
  static Task<Result<>> follow_log(FakeApiServer* self, std::string path, size_t file,
                                   std::string since, unsigned generation, StopToken stop,
                                   std::shared_ptr<net::BodyWriter> writer) {
    size_t next = 0;
    while (!stop.stop_requested() && !self->stop_.stop_requested()) {
      std::string text;
      {
        MutexLock lock(self->mutex_);
        const auto& lines = self->logs_[path][file];
        for (; next < lines.size(); ++next)
          if (since.empty() || lines[next].substr(0, 19) >= since.substr(0, 19))
            text += lines[next];
        if (text.empty() && self->generation_ != generation) co_return self->end();
      }
      if (!text.empty()) CO_TRY(co_await writer->write(text));
      co_await sleep_for(5ms, stop);
    }
    co_return Result<>();
  }

  Result<> end() const REQUIRES(mutex_) { return end_ == End::proper ? Result<>() : fail("cut"); }

  Lists lists_;
  Executor executor_{1};
  mutable Mutex mutex_;
  std::map<std::string, std::map<std::string, std::string>> objects_ GUARDED_BY(mutex_);
  std::map<std::string, std::string> texts_ GUARDED_BY(mutex_);
  std::map<std::string, std::vector<std::vector<std::string>>> logs_ GUARDED_BY(mutex_);
  std::vector<EventLine> events_ GUARDED_BY(mutex_);
  std::vector<std::string> requests_ GUARDED_BY(mutex_);
  unsigned version_ GUARDED_BY(mutex_) = 100;
  unsigned oldest_ GUARDED_BY(mutex_) = 0;
  unsigned generation_ GUARDED_BY(mutex_) = 0;
  size_t silent_before_ GUARDED_BY(mutex_) = 0;
  End end_ GUARDED_BY(mutex_) = End::proper;
  int failing_watches_ GUARDED_BY(mutex_) = 0;
  int watch_failure_ GUARDED_BY(mutex_) = 0;
  int page_refusal_ GUARDED_BY(mutex_) = 0;
  int refusal_ GUARDED_BY(mutex_) = 0;
  std::string refused_part_ GUARDED_BY(mutex_);
  StopSource stop_;
  TaskGroup tasks_{executor_.any()};
  std::unique_ptr<net::HttpServer> server_;
};

}  // namespace alloy::kubernetes

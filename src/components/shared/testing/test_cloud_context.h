// A fake cloud environment for tests, which uses no real time and contacts no real service.
#pragma once

#include <map>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "components/shared/clouds/cloud_context.h"

namespace alloy::clouds {

// On this clock, sleeping takes no real time: it only moves the clock forward.
class HastyClock final : public Clock {
 public:
  WallTime wall() const override { return clock_.wall(); }
  SteadyTime steady() const override { return clock_.steady(); }
  Task<Wake> sleep_until(SteadyTime when, StopToken stop) override {
    if (stop.stop_requested()) co_return Wake::stopped;
    if (when > steady()) clock_.advance(when - steady());
    co_return Wake::elapsed;
  }
  void advance(Duration by) { clock_.advance(by); }

 private:
  ManualClock clock_;
};

class TestCloudContext final : public CloudContext {
 public:
  struct Answer {
    int status = 200;
    std::string body;
    net::Headers headers = {};
  };
  std::map<std::string, std::string> variables;
  std::map<std::string, std::string> files;
  std::map<std::string, std::string> outputs;  // Maps command lines to their output.
  // The responses by request ("GET http://host/path", without the query). They are used in order,
  // and the last one repeats. Other requests time out.
  std::map<std::string, std::vector<Answer>> answers;
  std::vector<CloudRequest> asked;
  std::vector<Command> commands;

  Clock& clock() override { return clock_; }
  void advance(Duration by) { clock_.advance(by); }
  std::string variable(const std::string& name) const override {
    const auto found = variables.find(name);
    return found == variables.end() ? "" : found->second;
  }
  Task<Result<std::string>> read(std::string path) override {
    const auto found = files.find(path);
    if (found == files.end()) co_return fail(path + ": no such file", ErrorKind::not_found);
    co_return found->second;
  }
  Task<bool> exists(std::string path) override { co_return files.contains(path); }
  Task<Result<>> write(std::string path, std::string text) override {
    files[path] = std::move(text);
    co_return Result<>();
  }
  Task<Result<std::string>> run(Command command, StopToken) override {
    commands.push_back(command);
    const auto found = outputs.find(command.line);
    if (found == outputs.end()) co_return fail("exit status 127: not found");
    co_return found->second;
  }
  Task<Result<net::Response>> ask_once(CloudRequest request, StopToken) override {
    asked.push_back(request);
    const std::string place = request.url.substr(0, request.url.find('?'));
    const auto found = answers.find(fmt::format("{} {}", request.method, place));
    if (found == answers.end()) co_return fail("nobody answers at " + place, ErrorKind::timeout);
    const Answer answer = found->second.front();
    if (found->second.size() > 1) found->second.erase(found->second.begin());
    co_return net::Response{.status = answer.status,
                            .status_line = std::to_string(answer.status),
                            .headers = answer.headers,
                            .body = answer.body};
  }
  // Returns the method and URL of each request, without consecutive duplicates.
  std::vector<std::string> places() const {
    std::vector<std::string> all;
    for (const CloudRequest& request : asked) {
      std::string place = request.method + " " + request.url;
      if (all.empty() || all.back() != place) all.push_back(std::move(place));
    }
    return all;
  }

 private:
  HastyClock clock_;
};

// Returns the result of a coroutine that runs on an executor: its component's, if it has one.
template <class T>
T run_on(Executor& executor, Task<T> task) {
  struct Run {
    static Task<> into(Task<T> task, std::optional<T>* out) { *out = co_await std::move(task); }
  };
  std::optional<T> result;
  executor.run(Run::into(std::move(task), &result));
  return *std::move(result);
}

// Returns the result of a coroutine that needs no other executor.
template <class T>
T run_now(Task<T> task) {
  Executor executor(1);
  return run_on(executor, std::move(task));
}

}  // namespace alloy::clouds

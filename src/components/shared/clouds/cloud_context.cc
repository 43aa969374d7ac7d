#include "components/shared/clouds/cloud_context.h"

#include <fcntl.h>
#include <unistd.h>

#include "base/file.h"
#include "base/system/environment.h"

namespace alloy::clouds {
namespace {

// Responses with credentials or metadata are small, so larger ones are rejected.
constexpr size_t answer_bytes_max = size_t{4} << 20;

Result<> replace_file(const std::string& path, const std::string& text) {
  const std::string fresh = path + ".new";
  const int file = ::open(fresh.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (file < 0) return std::unexpected(Error::from_errno("open " + fresh));
  const bool is_written =
      ::write(file, text.data(), text.size()) == static_cast<ssize_t>(text.size());
  const bool is_closed = ::close(file) == 0;
  if (!is_written || !is_closed || ::rename(fresh.c_str(), path.c_str()) != 0) {
    auto error = Error::from_errno("write " + path);
    ::unlink(fresh.c_str());
    return std::unexpected(std::move(error));
  }
  return {};
}

class OfProgram final : public CloudContext {
 public:
  OfProgram(Executor& executor, Clock& clock, std::unique_ptr<net::HttpClient> internet,
            std::unique_ptr<net::HttpClient> machine)
      : executor_(executor),
        clock_(clock),
        internet_(std::move(internet)),
        machine_(std::move(machine)) {}

  Clock& clock() override { return clock_; }
  std::string variable(const std::string& name) const override { return environment(name.c_str()); }
  Task<Result<std::string>> read(std::string path) override {
    co_return co_await run_blocking(executor_.blocking(), [path] { return read_file(path); });
  }
  Task<bool> exists(std::string path) override {
    co_return co_await run_blocking(executor_.blocking(),
                                    [path] { return ::access(path.c_str(), F_OK) == 0; });
  }
  Task<Result<>> write(std::string path, std::string text) override {
    co_return co_await run_blocking(executor_.blocking(),
                                    [path, text] { return replace_file(path, text); });
  }
  Task<Result<std::string>> run(Command command, StopToken stop) override {
    co_return co_await run_blocking(executor_.blocking(),
                                    [command, stop] { return run_command(command, stop); });
  }
  Task<Result<net::Response>> ask_once(CloudRequest request, StopToken stop) override {
    net::HttpClient& client = request.whom == Whom::machine ? *machine_ : *internet_;
    co_return co_await client.fetch({.method = request.method,
                                     .url = request.url,
                                     .headers = request.headers,
                                     .body = request.body,
                                     .timeout = request.timeout,
                                     .body_size_max = answer_bytes_max},
                                    std::move(stop));
  }

 private:
  Executor& executor_;
  Clock& clock_;
  const std::unique_ptr<net::HttpClient> internet_;
  const std::unique_ptr<net::HttpClient> machine_;
};

}  // namespace

Task<Result<net::Response>> CloudContext::ask(CloudRequest request, StopToken stop,
                                              RetryPolicy retry_policy) {
  Retries retries(clock(), retry_policy);
  while (true) {
    auto answer = co_await ask_once(request, stop);
    const auto pause = retries.next_pause(answer);
    if (!pause || co_await clock().sleep(*pause, stop) != Wake::elapsed) co_return answer;
  }
}

Result<std::shared_ptr<CloudContext>> make_context(Executor& executor, Clock& clock,
                                                   net::HttpClientOptions internet) {
  const std::string user_agent = internet.user_agent;
  TRY(auto to_internet, net::HttpClient::create(executor.any(), std::move(internet)));
  TRY(auto to_machine, net::HttpClient::create(executor.any(), {.user_agent = user_agent}));
  return std::make_shared<OfProgram>(executor, clock, std::move(to_internet),
                                     std::move(to_machine));
}

}  // namespace alloy::clouds

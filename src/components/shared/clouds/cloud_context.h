// The environment in which credentials are searched: variables, files, commands and HTTP. Clients
// of clouds use nothing else to find an identity. A test can therefore replace it to observe the
// whole search, and no real service is asked.
#pragma once

#include <memory>
#include <string>

#include "base/clock.h"
#include "base/executor.h"
#include "base/system/command.h"
#include "components/shared/clouds/retries.h"
#include "net/http/client/http_client.h"

namespace alloy::clouds {

// The destination of a request.
enum class Whom : unsigned char {
  internet,  // A remote service, reached through the proxy if there is one.
  // A service of this machine. It is never asked through a proxy, because the response would
  // describe the proxy's machine.
  machine,
};

struct CloudRequest {
  std::string method = "GET";
  std::string url;
  net::Headers headers = {};
  std::string body = {};
  Whom whom = Whom::internet;
  Duration timeout = 30s;
};

// The methods may be called from any thread.
class CloudContext {
 public:
  virtual ~CloudContext() = default;

  virtual Clock& clock() = 0;
  // Returns an environment variable, or an empty string if it isn't set.
  virtual std::string variable(const std::string& name) const = 0;
  virtual Task<Result<std::string>> read(std::string path) = 0;
  virtual Task<bool> exists(std::string path) = 0;
  // Replaces a file as a whole, readable only for its owner.
  virtual Task<Result<>> write(std::string path, std::string text) = 0;
  virtual Task<Result<std::string>> run(Command command, StopToken stop) = 0;
  virtual Task<Result<net::Response>> ask_once(CloudRequest request, StopToken stop) = 0;

  // Sends the request and retries it after transient failures.
  Task<Result<net::Response>> ask(CloudRequest request, StopToken stop,
                                  RetryPolicy retry_policy = {});
};

// Returns this program's environment. `internet` determines how clouds are reached; by default,
// through the proxy in the environment.
Result<std::shared_ptr<CloudContext>> make_context(Executor& executor, Clock& clock,
                                                   net::HttpClientOptions internet = {
                                                       .proxy = {.from_environment = true}});

}  // namespace alloy::clouds

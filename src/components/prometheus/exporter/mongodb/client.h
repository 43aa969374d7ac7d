// A connection to MongoDB servers through libmongoc, which is loaded when the first exporter needs
// it. It blocks and therefore needs its own thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/error.h"
#include "components/prometheus/exporter/mongodb/document.h"

namespace alloy::prometheus::exporter_mongodb {

// Checks whether the client library exists.
Result<> check_library();

class Client {
 public:
  virtual ~Client() = default;
  // `command` is a document in JSON. Fails for what the server refuses, with the kind invalid.
  virtual Result<Document> run(const std::string& database, const std::string& command) = 0;
  // Sets the limits for a further scrape with this client. Returns false if the client won't wait
  // that long, since the library keeps the timeouts of the first scrape.
  virtual bool set_limits(SteadyTime deadline, StopToken stop) = 0;

  // All documents of a command that answers with a cursor.
  Result<std::vector<Document>> list(const std::string& database, const std::string& command);
};

struct ClientOptions {
  std::string uri;
  bool is_direct = false;  // Use only the named server, not others that it knows of.
  SteadyTime deadline;
  StopToken stop;
};
// Returns a client that connects at its first command, without retrying.
Result<std::unique_ptr<Client>> connect(ClientOptions options);

// Returns the hosts, such as "a:27017,b:27017" for "mongodb://user:pass@a:27017,b:27017/admin".
std::string hosts_of(std::string_view uri);

}  // namespace alloy::prometheus::exporter_mongodb

// The configuration of one librdkafka client. It overrides the library's defaults where they differ
// from those of Go's clients. Only wrappers of librdkafka should include this file.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/linux/file_in_memory.h"
#include "components/shared/kafka/library.h"
#include "components/shared/kafka/settings.h"

namespace alloy::kafka {

class Configuration {
 public:
  // Loads the library. Fails for settings that it refuses.
  static Result<Configuration> create(const Settings& settings);

  // Returns the raw configuration, for example to register callbacks.
  rd_kafka_conf_t* get() { return configuration_.get(); }
  // Creates a client, which consumes the configuration. The caller owns the client.
  Result<rd_kafka_t*> make_client(rd_kafka_type_t type);

 private:
  Configuration() = default;
  Result<> set(const std::string& name, const std::string& value);

  std::unique_ptr<rd_kafka_conf_t, void (*)(rd_kafka_conf_t*)> configuration_{nullptr, nullptr};
  std::unique_ptr<FileInMemory> certificates_;
};

// For certificate callbacks: tells whether a chain is acceptable despite OpenSSL's verification
// result `problem`, and clears the result if so.
bool accept_chain_result(int* problem);

// Adds the real cause to a message of the library where this version of it is known to be at fault.
std::string explained(std::string_view message, int version = library().version());

}  // namespace alloy::kafka

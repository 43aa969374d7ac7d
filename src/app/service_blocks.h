// The blocks with which a configuration sets up services of the program: `http`, `livedebugging`
// and so on.
#pragma once

#include <memory>
#include <vector>

#include "app/run_options.h"
#include "runtime/controller.h"
#include "runtime/validation/validate.h"
#include "services/http/http_service.h"

namespace alloy::app {

class ServiceBlocks {
 public:
  ServiceBlocks(HttpService& http, LiveDebugging& debugging, const Logger& logger);

  std::vector<runtime::ConfiguredService*> all() const;

 private:
  std::vector<std::unique_ptr<runtime::ConfiguredService>> blocks_;
};

// Returns the names and schemas of the service blocks, to check a configuration without running it.
std::vector<runtime::ServiceBlock> describe_service_blocks();

// Returns the schema of a component, a service or another top-level block; null if it is unknown.
const Schema* schema_of_block(std::string_view name);
// Returns the options for judging a text strictly, as a program with these flags would run it.
runtime::ValidateOptions strict_validation(const SourceOptions& options);

const Schema& http_block_schema();
// The http block, on its own for tests.
std::unique_ptr<runtime::ConfiguredService> make_http_block(HttpService& http, Logger logger);

}  // namespace alloy::app

// Answers GraphQL requests about the running program: its build and its components.
#pragma once

#include <string>

#include "component/directory.h"
#include "services/graphql/execution.h"
#include "services/http/served_page.h"

namespace alloy::graphql {

struct BuildDetails {
  std::string branch;
  std::string date;
  std::string user;
  std::string revision;
  std::string version;
};

// The source of the answers. The directories are null while they don't exist.
struct ProgramView {
  BuildDetails build;
  bool is_ready = false;
  const ComponentDirectory* components = nullptr;
  const ComponentDirectory* remote_components = nullptr;
  std::shared_ptr<PageMemory> memory = std::make_shared<PageMemory>(nullptr);
};

// Returns the root object of queries. The view must outlive it.
ObjectValue program_query(const ProgramView& program);

}  // namespace alloy::graphql

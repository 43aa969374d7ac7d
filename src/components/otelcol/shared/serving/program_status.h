// Asks the program's own server how the program and its components are.
#pragma once

#include <string>
#include <vector>

#include "base/task.h"
#include "component/services.h"

namespace alloy::otelcol {

struct ProgramStatus {
  struct Part {
    std::string id;
    std::string health;  // One of "healthy", "unhealthy", "unknown" and "exited".
    std::string message;
  };
  bool is_ready = false;  // The first configuration has been loaded.
  // The list is empty if --server.http.ui-path-prefix has moved the API.
  std::vector<Part> components;
};

Task<ProgramStatus> ask_program_status(const Services* services);

}  // namespace alloy::otelcol

// Names and versions of programs and operating systems in the header User-Agent, by the rules of
// uap-core (github.com/ua-parser/uap-core).
#pragma once

#include <string>
#include <string_view>

namespace alloy::ottl {

struct UserAgent {
  std::string name = "Other";
  std::string version;
  std::string system = "Other";
  std::string system_version;
};

// Compiles the rules when it is first called, which takes a moment.
UserAgent parse_user_agent(std::string_view text);

}  // namespace alloy::ottl

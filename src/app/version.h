// Identifies this build for --version, alloy_build_info and the User-Agent.
#pragma once

#include <string>
#include <string_view>

namespace alloy::app {

struct Version {
  std::string_view version;      // "v1.18.0-devel": the release of Grafana Alloy this one matches.
  std::string_view own_version;  // "1.0.0": the release of this project.
  std::string_view branch;
  std::string_view revision;
  std::string_view build_user;
  std::string_view build_date;
  std::string_view compiler;
  std::string_view platform;  // For example "linux/amd64".
  std::string_view tags;
};

const Version& version();

// Returns the output of --version for a program with this name.
std::string version_text(std::string_view program);

}  // namespace alloy::app

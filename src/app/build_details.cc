#include "app/build_details.h"

#include "app/version.h"

namespace alloy::app {

BuildLabels build_labels() {
  const Version& v = version();
  const auto slash = v.platform.find('/');
  return {.branch = std::string(v.branch),
          .goarch = std::string(v.platform.substr(slash + 1)),
          .goos = std::string(v.platform.substr(0, slash)),
          .goversion = std::string(v.compiler),
          .revision = std::string(v.revision),
          .tags = std::string(v.tags),
          .version = std::string(v.version)};
}

graphql::ApiOptions graphql_options(const RunOptions& options) {
  const Version& v = version();
  return {.is_enabled = options.enable_graphql,
          .has_playground = options.enable_graphql_playground,
          .build = {.branch = std::string(v.branch),
                    .date = std::string(v.build_date),
                    .user = std::string(v.build_user),
                    .revision = std::string(v.revision),
                    .version = std::string(v.version)}};
}

}  // namespace alloy::app

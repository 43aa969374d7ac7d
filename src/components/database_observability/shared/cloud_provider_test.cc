#include "components/database_observability/shared/cloud_provider.h"

#include <doctest/doctest.h>

namespace alloy::database_observability {

TEST_CASE("the resource group of a database in Azure stands for its region") {
  const auto place =
      find_cloud_place(CloudArguments{.azure = {{"subscription", "group", "server"}}});
  REQUIRE(place);
  CHECK(place->region == "group");
  CHECK(place->account == "subscription");
}

}  // namespace alloy::database_observability

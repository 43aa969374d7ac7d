#include "convert/agent/remote_write_name.h"

#include <doctest/doctest.h>

#include "convert/source_file.h"

namespace alloy::convert::agent {

TEST_CASE("remote_write configs without a name get the one that the agent gives them") {
  const auto name_of = [](const std::string& yaml) {
    return remote_write_name("a", *read_source_file(yaml));
  };
  CHECK(name_of("url: http://localhost:9009/api/prom/push") == "a-04b53d");
  CHECK(name_of("url: https://prometheus.example.com/api/prom/push\n"
                "basic_auth: {username: \"100\", password: secret}") == "a-f1d6bf");
  CHECK(name_of("url: https://backup.example.com/write\n"
                "oauth2: {client_id: agent, client_secret: secret, scopes: [metrics.write],\n"
                "  token_url: https://id.example.com/token}\n"
                "tls_config: {insecure_skip_verify: true}") == "a-39111f");
  CHECK(name_of("url: http://localhost:9012/api/prom/push\nsigv4: {}") == "a-7f4a4f");
  CHECK(name_of("url: http://localhost:9012/api/prom/push\n"
                "azuread: {managed_identity: {client_id: "
                "00000000-0000-0000-0000-000000000000}}") == "a-d547ec");
}

}  // namespace alloy::convert::agent

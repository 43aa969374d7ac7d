#include "app/trial_load.h"

#include <doctest/doctest.h>

namespace alloy::app {
namespace {

std::string found_by_loading(std::string text) {
  const auto found = find_mistakes_by_loading(runtime::config_from_text("f", std::move(text)),
                                              {.stability_min = Stability::experimental});
  return found.empty() ? "" : found.to_string();
}

TEST_CASE("a trial load finds what a computing component refuses when it is built") {
  CHECK(found_by_loading(R"(
loki.echo "e" { }
loki.process "p" {
  forward_to = [loki.echo.e.receiver]
  stage.drop { }
})")
            .starts_with("f:3:1: Failed to build component: building component: invalid stage"));
  CHECK(found_by_loading("declare \"m\" {\n  m \"x\" { }\n}\n").contains("self reference"));
}

TEST_CASE("a trial load blames nothing that depends on the machine or on another component") {
  CHECK(found_by_loading(R"(
import.git "g" {
  repository = "http://127.0.0.1:1/x.git"
  path       = "x"
}
g.thing "t" { })") == "");
  CHECK(found_by_loading(R"(
local.file "f" { filename = "/no/such/file" }
loki.process "a" {
  forward_to = []
  stage.drop { expression = local.file.f.content }
}
loki.process "b" {
  forward_to = []
  stage.drop { expression = sys.env("NOT_SET_ANYWHERE") }
}
loki.process "c" {
  forward_to = []
  stage.geoip {
    source  = "ip"
    db      = "/no/such.mmdb"
    db_type = "city"
  }
}
loki.secretfilter "d" {
  forward_to      = []
  gitleaks_config = "/no/such.toml"
}
otelcol.processor.batch "e" {
  output { }
})") == "");
}

}  // namespace
}  // namespace alloy::app

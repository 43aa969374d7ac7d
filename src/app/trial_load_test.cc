#include "app/trial_load.h"

#include <doctest/doctest.h>

namespace alloy::app {
namespace {

std::string found_by_loading(std::string text, Stability allowed = Stability::experimental) {
  const auto found = find_errors_by_loading(runtime::config_from_text("f", std::move(text)),
                                            {.stability_min = allowed, .community_enabled = true});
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

TEST_CASE("a trial load follows an import within a declare") {
  CHECK(found_by_loading(R"(
declare "outer" {
  import.string "m" { content = `declare "d" { loki.echo "e" { } }` }
  m.d "x" { }
}
outer "o" { })") == "");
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

TEST_CASE("a trial load applies the start rules of components that it doesn't build") {
  CHECK(found_by_loading("local.file \"f\" {\n filename = \"x\"\n poll_frequency = \"0s\"\n}") ==
        "f:1:1: Failed to build component: building component: poll_frequency must be greater "
        "than 0");
  CHECK(found_by_loading("otelcol.receiver.jaeger \"j\" {\n protocols { }\n output { }\n}")
            .contains("at least one protocol must be enabled"));
  const std::string writer = R"(
prometheus.remote_write "w" {
  endpoint {
    url              = "http://127.0.0.1:1"
    protobuf_message = "io.prometheus.write.v2.Request"
  }
})";
  CHECK(found_by_loading(writer) == "");
  CHECK(found_by_loading(writer, Stability::generally_available).contains("stability.level"));
}

TEST_CASE("a key from the environment is no mistake, and hides none before the exporter") {
  const std::string exporter = R"(
otelcol.exporter.datadog "d" {
  api { api_key = sys.env("NOT_SET_ANYWHERE") }
})";
  CHECK(found_by_loading(exporter) == "");
  CHECK(found_by_loading(exporter + R"(
otelcol.receiver.filelog "f" {
  include  = ["/x"]
  start_at = "middle"
  output { logs = [otelcol.exporter.datadog.d.input] }
})")
            .contains("invalid start_at location 'middle'"));
}

TEST_CASE("a trial load finds the mistakes of modules whose text and arguments it knows") {
  const auto with_argument = [](const std::string& value) {
    return found_by_loading(R"(
discovery.file "d" { files = ["/x.json"] }
declare "m" {
  argument "v" { }
  export "first" { value = argument.v.value[0] }
}
m "a" { v = )" + value + " }");
  };
  CHECK(with_argument("[]").contains("out of range"));
  CHECK(with_argument("[1]") == "");
  CHECK(with_argument("discovery.file.d.targets") == "");
  CHECK(with_argument(R"(encoding.from_json(sys.env("NOT_SET_ANYWHERE")))") == "");
  CHECK(found_by_loading(R"(
import.string "m" { content = "declare \"d\" {\n local.file \"f\" { filename = 1 + \"x\" }\n}" }
m.d "x" { })")
            .starts_with("f:2:1: in the imported text, m:2:"));
  CHECK(found_by_loading("import.string \"m\" { content = sys.env(\"NOT_SET_ANYWHERE\") }\n"
                         "m.d \"x\" { }") == "");
  CHECK(found_by_loading(R"(
foreach "f" {
  collection = [{a = "x"}, {b = "y"}]
  var        = "item"
  template {
    local.file "f" { filename = item.a }
  }
})")
            .contains(R"(field "a" does not exist)"));
}

}  // namespace
}  // namespace alloy::app

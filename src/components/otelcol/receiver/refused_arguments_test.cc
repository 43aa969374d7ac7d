// Tests a table of errors in the arguments of receivers.
#include "components/otelcol/shared/testing/test_receiver.h"

namespace alloy {

extern const ComponentType otelcol_receiver_cloudflare;
extern const ComponentType otelcol_receiver_datadog;
extern const ComponentType otelcol_receiver_file_stats;
extern const ComponentType otelcol_receiver_fluentforward;
extern const ComponentType otelcol_receiver_influxdb;
extern const ComponentType otelcol_receiver_otlp;
extern const ComponentType otelcol_receiver_tcplog;

namespace {

struct RefusedCase {
  const ComponentType& type;
  std::string_view arguments;
  std::string_view message;
};

const std::initializer_list<RefusedCase> errors = {
    {otelcol_receiver_cloudflare, "endpoint = \"\"", "endpoint"},
    {otelcol_receiver_cloudflare, "endpoint = \"localhost\"", "port"},
    {otelcol_receiver_cloudflare, "endpoint = \"h:1\"\ntls { }", "key file"},
    {otelcol_receiver_datadog, "intake { behavior = \"proxy\" }", "proxy block"},
    {otelcol_receiver_datadog, "intake { behavior = \"x\" }", "\"x\""},
    {otelcol_receiver_file_stats,
     "include = \"/x\"\nresource_attributes {\n file.name {\n metrics_include { }\n }\n }",
     "strict or regexp"},
    {otelcol_receiver_file_stats,
     "include = \"/x\"\nresource_attributes {\n file.path {\n metrics_exclude {\n regexp = \"(\"\n "
     "}\n }\n }",
     "missing closing )"},
    {otelcol_receiver_fluentforward, "endpoint = \"\"", "endpoint must not be empty"},
    {otelcol_receiver_influxdb, "endpoint = \"\"", "endpoint cannot be empty"},
    {otelcol_receiver_otlp, "debug_metrics {\n level = \"x\"\n }",
     "test:2:10: \"x\" unrecognized debug level \"x\""},
    {otelcol_receiver_otlp, "http {\n logs_url_path = \"\"\n }", "logs_url_path cannot be empty"},
    {otelcol_receiver_otlp, "http {\n traces_url_path = \"/%zz\"\n }", "invalid traces_url_path"},
    {otelcol_receiver_tcplog, "listen_address = \"127.0.0.1:0\"\nmultiline { }",
     "line_start_pattern or line_end_pattern"},
};

}  // namespace

TEST_CASE("receivers refuse arguments that can't be") {
  for (const RefusedCase& error : errors) {
    CAPTURE(error.arguments);
    ComponentHarness harness(error.type);
    const auto updated = harness.update(std::string(error.arguments) + "\noutput { }");
    REQUIRE_FALSE(updated);
    CHECK_MESSAGE(updated.error().message().contains(error.message), updated.error().message());
  }
}

}  // namespace alloy

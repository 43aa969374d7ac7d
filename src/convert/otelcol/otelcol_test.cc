// Settings of a Collector that ours spell otherwise, or don't have.
#include "convert/otelcol/otelcol.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "convert/otelcol/kinds.h"
#include "convert/source_file.h"
#include "schema/byte_size.h"
#include "schema/fields.h"

namespace alloy::convert::otelcol {
namespace {

struct Lines {
  ByteSize size = ByteSize::mib(1);
  static constexpr auto schema() {
    return fields(optional<&Lines::size>("max_log_size", "The size of a line."));
  }
};

struct Output {
  std::vector<std::string> logs;
  static constexpr auto schema() {
    return fields(optional<&Output::logs>("logs", "Next."),
                  optional<&Output::logs>("metrics", "Next."));
  }
};

struct Receiver {
  ByteSize size = ByteSize::mib(1);
  std::optional<Lines> tcp;
  std::vector<std::string> topics;
  Output output;
  static constexpr auto schema() {
    return fields(optional<&Receiver::size>("max_log_size", "The size of a line."),
                  optional<&Receiver::topics>("topics", "Texts."),
                  block<&Receiver::tcp>("tcp", "Lines."),
                  block<&Receiver::output>("output", "Next."));
  }
};

struct Client {
  bool is_unchecked = false;
  std::string other;
  static constexpr auto schema() {
    return fields(optional<&Client::is_unchecked>("insecure_skip_verify", "Whether."),
                  optional<&Client::other>("timeout", "Any."),
                  optional<&Client::other>("idle_conn_timeout", "Any."),
                  optional<&Client::other>("max_idle_conns", "Any."),
                  optional<&Client::other>("max_idle_conns_per_host", "Any."));
  }
};

struct Events {
  Value names;
  static constexpr auto schema() {
    return fields(optional<&Events::names>("otel_to_hec_fields", "Any."));
  }
};

struct Exporter {
  Client client;
  Events splunk;
  static constexpr auto schema() {
    return fields(block<&Exporter::client>("client", "HTTP."),
                  block<&Exporter::splunk>("splunk", "Events."));
  }
};

constexpr ComponentType lines = {
    .name = "otelcol.receiver.tcplog", .doc = "A test.", .arguments = &schema_of<Receiver>};
constexpr ComponentType syslog = {
    .name = "otelcol.receiver.syslog", .doc = "A test.", .arguments = &schema_of<Receiver>};
constexpr ComponentType sink = {
    .name = "otelcol.exporter.splunkhec", .doc = "A test.", .arguments = &schema_of<Exporter>};
constexpr ComponentType limiter = {.name = "otelcol.processor.memory_limiter",
                                   .doc = "A test.",
                                   .arguments = &schema_of<Receiver>};
constexpr ComponentType graph = {
    .name = "otelcol.connector.servicegraph", .doc = "A test.", .arguments = &schema_of<Receiver>};
const ComponentType* const types[] = {&lines, &syslog, &sink, &limiter, &graph};

Conversion converted(std::string_view receiver, std::string_view exporter) {
  return convert({.text = fmt::format("receivers:\n  {}\nexporters:\n  {}\n"
                                      "service: {{pipelines: {{logs: {{receivers: [{}], "
                                      "exporters: [{}]}}}}}}\n",
                                      receiver, exporter, receiver.substr(0, receiver.find(':')),
                                      exporter.substr(0, exporter.find(':'))),
                  .extra_arguments = {},
                  .catalogue = types});
}

}  // namespace

TEST_CASE("sizes of log lines keep the Collector's units") {
  const auto size = [](std::string_view given) {
    const std::string text =
        converted(fmt::format("tcplog: {{max_log_size: {}}}", given), "splunk_hec:").text;
    constexpr std::string_view name = "max_log_size = \"";
    const size_t begin = text.find(name);
    if (begin == std::string::npos) return text;
    const std::string value = text.substr(begin + name.size());
    return value.substr(0, value.find('"'));
  };
  CHECK(size("1kb") == "1000B");
  CHECK(size("2 MiB") == "2MiB");
  CHECK(size("1.5KIB") == "1KiB512B");
  CHECK(size("3000") == "2KiB952B");
  CHECK(converted("syslog: {tcp: {max_log_size: 1kb}}", "splunk_hec:").text.contains("\"1000B\""));
}

TEST_CASE("settings of HTTP clients that ours don't have are left out, and named") {
  const auto [text, diagnostics, guards] = converted(
      "tcplog:", "splunk_hec: {tls: {insecure: true, ca_file: x}, headers: {a: b}, auth: {}}");
  CHECK(text.contains("insecure_skip_verify"));
  CHECK_FALSE(diagnostics.has(Severity::critical));
  for (const std::string_view name : {"tls", "headers", "auth"})
    CHECK(diagnostics.text_with_lines().contains(
        fmt::format("no counterpart of \"{}\" (line 4)", name)));
  CHECK(converted("tcplog:", "splunk_hec: {hedaers: {}}").diagnostics.has(Severity::critical));
}

TEST_CASE("how the Collector collects garbage doesn't matter to ours") {
  const auto [text, diagnostics, guards] = convert(
      {.text = "receivers: {tcplog: }\nexporters: {splunk_hec: }\n"
               "processors: {memory_limiter: {min_gc_interval_when_soft_limited: 1s}}\n"
               "service: {pipelines: {logs: {receivers: [tcplog], processors: [memory_limiter], "
               "exporters: [splunk_hec]}}}\n",
       .extra_arguments = {},
       .catalogue = types});
  CHECK(text.contains("otelcol.processor.memory_limiter"));
  CHECK(diagnostics.has(Severity::warning));
}

TEST_CASE("a text with commas may stand for a list") {
  CHECK(converted("tcplog: {topics: 'a,b'}", "splunk_hec:").text.contains(R"(= ["a", "b"])"));
  CHECK(converted("tcplog: {topics: '${env:TOPICS}'}", "splunk_hec:")
            .text.contains(R"(= string.split(coalesce(sys.env("TOPICS"), ""), ","))"));
}

TEST_CASE("a connector that can't be connected in the text is named") {
  const auto warns = [](std::string_view pipeline) {
    return convert({.text = fmt::format(
                        "receivers: {{tcplog: }}\nexporters: {{splunk_hec: }}\n"
                        "connectors: {{servicegraph: }}\nservice:\n  pipelines:\n"
                        "    logs: {{receivers: [tcplog], exporters: [servicegraph]}}\n"
                        "    {}: {{receivers: [servicegraph], exporters: [splunk_hec]}}\n",
                        pipeline),
                    .extra_arguments = {},
                    .catalogue = types})
        .diagnostics.text()
        .contains("otelcol.connector.servicegraph.default has no output");
  };
  CHECK(warns("metrics/graph"));
  CHECK_FALSE(warns("metrics"));
}

TEST_CASE("files of Kerberos keep their names") {
  auto settings = read_source_file("auth: {kerberos: {config_file: krb5.conf, keytab_file: key}}");
  REQUIRE(settings);
  find_kind(Section::receiver, "kafka")->reshape(Settings(*settings));
  const YamlNode* authentication = settings->find("authentication");
  REQUIRE(authentication);
  CHECK(authentication->find("kerberos")->text_of("config_file") == "krb5.conf");
  CHECK(authentication->find("kerberos")->text_of("keytab_file") == "key");
}

}  // namespace alloy::convert::otelcol

// What Beyla is told for the arguments of Grafana Alloy 1.18.
#include "components/beyla/ebpf/two_names.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/beyla/ebpf/beyla_config.h"
#include "schema/decode.h"
#include "schema/testing/schema_test_types.h"

namespace alloy::beyla::ebpf {
namespace {

// Returns Beyla's configuration for the body of a beyla.ebpf block, or the error.
std::string told(std::string_view body) {
  const auto file = schema_test::parsed(body);
  REQUIRE(file != nullptr);
  EvaluationBudget budget;
  auto decoded = decode<Arguments>(schema_test::block_of(file).body, {Variables(), "", budget});
  if (!decoded) return decoded.error().message();
  const auto arguments = with_beylas_names(*std::move(decoded));
  return arguments ? make_beyla_config(*arguments, {.metrics_port = 9000})
                   : arguments.error().message();
}

// Puts statements into blocks: inside("a b", "c = 1") is "a { b { c = 1 } }".
std::string inside(std::string_view blocks, std::string_view statements) {
  std::string text(statements);
  for (size_t end = blocks.size(); end != std::string_view::npos && end > 0;) {
    const size_t space = blocks.substr(0, end).rfind(' ');
    const size_t begin = space == std::string_view::npos ? 0 : space + 1;
    text = fmt::format("{} {{\n{}\n}}", blocks.substr(begin, end - begin), text);
    end = space;
  }
  return text;
}

struct TwoNames {
  std::string_view blocks;
  std::string_view name_of_1_18;
  std::string_view beylas_name;
  std::string_view told;
};

constexpr TwoNames arguments_with_two_names[] = {
    {"metrics buckets", "gen_ai_token_usage_histogram = [1, 4]",
     "gen_ai_client_token_usage_histogram = [1, 4]",
     "  buckets:\n    gen_ai_client_token_usage_histogram:\n    - 1\n    - 4\n"},
    {"metrics buckets", "gen_ai_client_duration_histogram = [0.5]",
     "gen_ai_client_operation_duration_histogram = [0.5]",
     "  buckets:\n    gen_ai_client_operation_duration_histogram:\n    - 0.5\n"},
    {"stats geo_ip", "ipinfo_path = \"i\"", "ipinfo { path = \"i\" }",
     "stats:\n  geo_ip:\n    ipinfo:\n      path: i\n"},
    {"stats geo_ip", "maxmind_asn_path = \"a\"", "maxmind { asn_path = \"a\" }",
     "stats:\n  geo_ip:\n    maxmind:\n      asn_path: a\n"},
    {"stats geo_ip", "maxmind_country_path = \"c\"", "maxmind { country_path = \"c\" }",
     "stats:\n  geo_ip:\n    maxmind:\n      country_path: c\n"},
    {"stats geo_ip", "cache_ttl = \"5m\"", "cache_expiry = \"5m\"",
     "stats:\n  geo_ip:\n    cache_expiry: 5m0s\n"},
    {"stats reverse_dns", "cache_ttl = \"5m\"", "cache_expiry = \"5m\"",
     "stats:\n  reverse_dns:\n    cache_expiry: 5m0s\n"},
    {"metrics network geo_ip", "cache_ttl = \"5m\"", "cache_expiry = \"5m\"",
     "network:\n  geo_ip:\n    cache_expiry: 5m0s\n"},
    {"metrics network reverse_dns", "cache_ttl = \"5m\"", "cache_expiry = \"5m\"",
     "network:\n  reverse_dns:\n    cache_expiry: 5m0s\n"},
    {"injector", "propagators = [\"b3\"]", "trace_propagators = [\"b3\"]",
     "injector:\n  trace_propagators:\n  - b3\n"},
    {"injector", "sampler { name = \"always_on\" }", "trace_sampler { name = \"always_on\" }",
     "injector:\n  trace_sampler:\n    name: always_on\n"},
    {"ebpf payload_extraction http", "genai { openai { enabled = true } }",
     "openai { enabled = true }", "      genai:\n        openai:\n          enabled: true\n"},
    {"ebpf payload_extraction http", "genai { retrieval { enabled = true } }",
     "retrieval { enabled = true }", "      genai:\n        retrieval:\n          enabled: true\n"},
    {"ebpf payload_extraction http enrichment", "rule { action = \"include\" }",
     "rules { action = \"include\" }",
     "      enrichment:\n        rules:\n        - action: include\n"},
};

}  // namespace

TEST_CASE("beyla.ebpf: arguments have the same effect with their names of Grafana Alloy 1.18") {
  for (const auto& [blocks, name_of_1_18, beylas_name, config] : arguments_with_two_names) {
    CAPTURE(name_of_1_18);
    const std::string seen = told(inside(blocks, name_of_1_18));
    CHECK(seen.contains(config));
    CHECK(seen == told(inside(blocks, beylas_name)));
    CHECK(told(inside(blocks, fmt::format("{}\n{}", name_of_1_18, beylas_name)))
              .contains("are two names of the same argument"));
  }
}

TEST_CASE("beyla.ebpf: an argument with both of its names is refused with its place") {
  CHECK(told(inside("stats reverse_dns", "cache_expiry = \"1m\"\ncache_ttl = \"2m\"")) ==
        "stats.reverse_dns: cache_ttl and cache_expiry are two names of the same argument: give "
        "only one of them");
}

TEST_CASE("beyla.ebpf: CUDA is instrumented as said with a word or with an earlier number") {
  const std::pair<std::string_view, std::string_view> modes[] = {
      {"\"auto\"", "auto"}, {"\"on\"", "\"on\""}, {"\"off\"", "\"off\""},
      {"2", "auto"},        {"1", "\"on\""},      {"0", "\"off\""}};
  for (const auto& [given, mode] : modes) {
    CHECK(told(inside("ebpf", fmt::format("instrument_cuda = {}", given)))
              .contains(fmt::format("ebpf:\n  instrument_cuda: {}\n", mode)));
  }
  CHECK_FALSE(told(inside("ebpf", "instrument_cuda = \"\"")).contains("cuda"));
  CHECK(told(inside("ebpf", "instrument_cuda = \"yes\"")).contains("(valid: auto, on, off)"));
}

TEST_CASE("beyla.ebpf: further arguments of Grafana Alloy 1.18 reach Beyla") {
  const std::string metrics =
      told(inside("metrics", "native_histograms = true\nspan_service_cache_size = 500"));
  CHECK(metrics.contains("  service_cache_size: 500\n"));
  CHECK_FALSE(metrics.contains("native_histograms"));
  CHECK(told(inside("discovery instrument", "exe_path = \"/a\"\ntarget_pids = [12, 34]"))
            .contains("  - exe_path: /a\n    target_pids:\n    - 12\n    - 34\n"));
}

}  // namespace alloy::beyla::ebpf

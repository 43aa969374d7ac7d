// Telemetry of any content through the processors and connectors that look into it: they take or
// refuse it, and what they pass on is well formed and within the budget of the request. The first
// byte chooses the signal.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>

#include <fmt/format.h>

#include "component/registry.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/shared/consumer.h"
#include "components/otelcol/shared/processing/unsent_files.h"
#include "signals/otlp/request_budget.h"

namespace alloy::processors_fuzz {
namespace {

struct Setup {
  std::string_view type;
  std::string_view arguments;
  std::string_view output;
};

constexpr std::string_view all_signals = "traces = [next]\nmetrics = [next]\nlogs = [next]";
constexpr Setup setups[] = {
    {"otelcol.processor.groupbyattrs", R"(keys = ["a", "k"])", all_signals},
    {"otelcol.processor.transform", R"(statements {
       trace  = [`merge_maps(span.attributes, resource.attributes, "upsert")`]
       metric = [`merge_maps(datapoint.attributes, resource.attributes, "upsert")`]
       log    = [`set(log.attributes["body"], log.body)`]
     })",
     all_signals},
    {"otelcol.processor.cumulativetodelta", "", all_signals},
    {"otelcol.processor.deltatocumulative", "", all_signals},
    {"otelcol.processor.interval", "", all_signals},
    {"otelcol.processor.tail_sampling", "policy {\nname = \"a\"\ntype = \"always_sample\"\n}",
     all_signals},
    {"otelcol.connector.count", "", "metrics = [next]"},
    {"otelcol.connector.servicegraph", R"(dimensions = ["a"])", "metrics = [next]"},
    {"otelcol.connector.spanlogs", "spans = true\nevents = true", "logs = [next]"},
    {"otelcol.connector.spanmetrics",
     "dimension {\nglob = \"a*\"\n}\nhistogram {\nexponential {}\n}", "metrics = [next]"}};

class Inspector final : public otelcol::Consumer {
 public:
  explicit Inspector(size_t input_bytes) : budget_(input_bytes) {}
  Result<> receive(const otlp::Batch& batch) override {
    const auto items = otlp::check_and_count(batch.signal, batch.encoded);
    if (!items || *items != batch.items || !budget_.add_bytes(batch.encoded.size())) std::abort();
    return {};
  }

 private:
  otlp::RequestBudget budget_;
};

void pass_through(const Setup& setup, const otlp::Batch& batch) {
  ComponentHarness harness(
      **std::ranges::find(built_in_components(), setup.type, &ComponentType::name));
  harness.variables().set(
      "next", encapsulate<otelcol::Consumer>(std::make_shared<Inspector>(batch.encoded.size())));
  if (!harness.update(fmt::format("{}\noutput {{\n{}\n}}", setup.arguments, setup.output)))
    std::abort();
  harness.start();
  const auto taken = harness.exports<otelcol::ConsumerExports>()->input->receive(batch);
  if (!taken && taken.error().kind() != ErrorKind::invalid) std::abort();
  harness.stop();
}

}  // namespace
}  // namespace alloy::processors_fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  if (size == 0) return 0;
  const auto signal = static_cast<otlp::Signal>(data[0] % otlp::signal_count);
  const std::string_view encoded(reinterpret_cast<const char*>(data + 1), size - 1);
  // Earlier releases kept refused batches in such files.
  (void)otelcol::decode_unsent(encoded);
  const auto items = otlp::check_and_count(signal, encoded);
  if (!items || *items == 0) return 0;
  for (const auto& setup : processors_fuzz::setups) {
    processors_fuzz::pass_through(setup, {.signal = signal, .encoded = encoded, .items = *items});
  }
  return 0;
}

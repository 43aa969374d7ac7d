// Puts a rule behind each output of every component that passes log lines on, and checks that a
// source would see it. Otherwise, a file that is removed with its masking is read on unmasked.
#include <map>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "component/registry.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/shared/consumer.h"
#include "components/shared/outgoing/storage/line_rules.h"
#include "signals/logs_receiver.h"

namespace alloy::app {
namespace {

template <class Batch>
struct Masking final : Receiver<Batch>, outgoing::LineRules {
  explicit Masking(const std::string& rule) : LineRules(Services()) {
    announce_rules({rule}, std::vector<LogsReceiverPointer>());
  }
  Result<> receive(const Batch&) override { return {}; }
};

template <class Batch>
bool is_receiver_of(const MemberType& type) {
  return type.name == CapsuleTraits<Receiver<Batch>>::name;
}

// Finds all outputs for logs, and names them by their paths, such as route_output_logs.
void add_maskings(const Schema& schema, const std::string& path, std::set<const Schema*> around,
                  std::map<std::string, Value>& found) {
  if (!around.insert(&schema).second) return;  // Stages contain stages.
  for (const Field& field : schema.fields) {
    const std::string name = path + std::string(field.name);
    const MemberType* type = field.type;
    while (type->element != nullptr && type->kind != MemberKind::custom) type = type->element;
    if (type->kind == MemberKind::structure)
      add_maskings(type->schema(), name + "_", around, found);
    else if (is_receiver_of<LogBatch>(*type))
      found[name] = encapsulate<LogsReceiver>(std::make_shared<Masking<LogBatch>>(name));
    else if (is_receiver_of<otlp::Batch>(*type) && field.name != "metrics" &&
             field.name != "traces")
      found[name] =
          encapsulate<Receiver<otlp::Batch>>(std::make_shared<Masking<otlp::Batch>>(name));
  }
}

std::string arguments_of(std::string_view type, const std::map<std::string, Value>& maskings) {
  std::map<std::string_view, std::string> rows = {
      {"loki.enrich", "targets = []\ntarget_match_label = \"job\""},
      {"otelcol.connector.failover",
       "priority_level {\noutput { logs = [priority_level_output_logs] }\n}"},
      {"otelcol.connector.routing",
       "route {\ncondition = \"true\"\noutput { logs = [route_output_logs] }\n}"},
      {"otelcol.processor.discovery", "targets = []"},
      {"otelcol.processor.gen_ai_normalizer", "source { name = \"openllmetry\" }"},
      {"otelcol.processor.tail_sampling", "policy {\nname = \"a\"\ntype = \"always_sample\"\n}"},
      {"otelcol.processor.memory_limiter", "check_interval = \"1s\"\nlimit = \"1GiB\""}};
  return rows[type] + (maskings.contains("forward_to") ? "\nforward_to = [forward_to]" : "") +
         (maskings.contains("output_logs") ? "\noutput { logs = [output_logs] }" : "");
}

template <class Batch>
bool check_input(const ComponentType& type, const Field& input) {
  std::map<std::string, Value> maskings;
  if (is_receiver_of<Batch>(*input.type)) add_maskings(*type.arguments, "", {}, maskings);
  if (maskings.empty()) return false;
  SeriesStore store;
  ComponentHarness harness(type);
  harness.services().add(store);
  for (const auto& [name, masking] : maskings) harness.variables().set(name, masking);
  if (const Result<> updated = harness.update(arguments_of(type.name, maskings)); !updated) {
    FAIL_CHECK(type.name, " needs a row in seen_rules_test.cc: ", updated.error().message());
    return false;
  }
  const auto exports = std::const_pointer_cast<void>(harness.exports<void>());
  outgoing::LineRules source{Services()};
  source.announce_rules(
      {}, std::vector{*static_cast<ReceiverPointer<Batch>*>(input.member(exports.get()))});
  for (const auto& each : maskings)
    CHECK_MESSAGE(source.rules_on_the_way().contains(each.first), type.name, " hides ", each.first);
  return true;
}

}  // namespace

TEST_CASE("a source sees the rules behind every component that passes lines on") {
  // These pass on no lines that their inputs get.
  const std::set<std::string_view> without_lines = {
      "database_observability.postgres",   "otelcol.connector.count",
      "otelcol.connector.host_info",       "otelcol.connector.servicegraph",
      "otelcol.connector.signaltometrics", "otelcol.connector.spanmetrics",
      "otelcol.receiver.googlecloudpubsub"};
  size_t checked = 0;
  for (const ComponentType* type : built_in_components()) {
    if (type->exports == nullptr || without_lines.contains(type->name)) continue;
    for (const Field& field : type->exports->fields)
      if (check_input<LogBatch>(*type, field) || check_input<otlp::Batch>(*type, field)) ++checked;
  }
  CHECK(checked > 15);
}

}  // namespace alloy::app

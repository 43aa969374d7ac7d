// otelcol.connector.routing sends each item to the outputs of the first route that matches it.
#include <fmt/format.h>

#include "components/otelcol/connector/routing/route_condition.h"
#include "components/otelcol/shared/processing/books.h"
#include "components/otelcol/shared/processing/processor.h"

namespace alloy::otelcol::connector_routing {
namespace {

using otlp::Signal;

enum class Action : unsigned char { move, copy };
constexpr auto enum_names(Action) {
  return std::array{EnumName{Action::move, "move"}, EnumName{Action::copy, "copy"}};
}

const std::vector<ConsumerPointer>& consumers_of(const OutputArguments& output, Signal signal) {
  if (signal == Signal::traces) return output.traces;
  return signal == Signal::logs ? output.logs : output.metrics;
}

struct RouteArguments {
  std::string context;
  std::string condition;
  Action action = Action::move;
  OutputArguments output;

  static constexpr auto schema() {
    using T = RouteArguments;
    return fields(
        optional<&T::context>(
            "context",
            "Context of the condition: `resource`, `span`, `metric`, `datapoint`, "
            "`log` or `request`. By default it is part of the paths, or `resource`."),
        required<&T::condition>("condition", "Condition of OTTL for the items of this route."),
        optional<&T::action>(
            "action", "With `move`, later routes don't see the items; with `copy`, they do."),
        required_block<&T::output>("output", "Components that receive the items."));
  }
  bool operator==(const RouteArguments&) const = default;

  Result<> validate() const {
    TRY(RouteCondition::compile(context, condition));
    return {};
  }
};

struct Arguments {
  ottl::ErrorMode error_mode = ottl::ErrorMode::propagate;
  std::vector<RouteArguments> routes;
  OutputArguments output;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::error_mode>(
            "error_mode",
            "What to do if a condition fails: with `ignore` and `silent` it counts as false, and "
            "`propagate` refuses the batch."),
        required_blocks<&T::routes>("route", "Routes, which are tried in order."),
        block<&T::output>("output", "Components that receive the items that no route has moved."));
  }
  bool operator==(const Arguments&) const = default;
};

// Picks the items of one route out of whole batches. Routes are the branches of a fan-out, so one
// that refuses a batch doesn't keep it from the others, and only that one gets it again.
class Route final : public Consumer, public otlp::ReadsClient {
 public:
  struct Rule {
    ottl::ErrorMode error_mode = ottl::ErrorMode::propagate;
    std::vector<std::shared_ptr<const RouteCondition>> moved_before;
    std::shared_ptr<const RouteCondition> own;  // Null for the route that takes the rest.
  };

  // The options belong to the Router, which is the only one to call this.
  Route(const Options& options, Rule rule, const OutputArguments& output)
      : options_(options), rule_(std::move(rule)), outputs_(options) {
    outputs_.set(output);
  }

  Result<> receive(const otlp::Batch& batch) override {
    EditedBatch edited(batch, options_.clock);
    ottl::Tally tally(options_.logger);
    for (const auto& earlier : rule_.moved_before)
      TRY(earlier->remove(RouteCondition::Items::matching, batch, edited, rule_.error_mode, tally));
    if (rule_.own)
      TRY(rule_.own->remove(RouteCondition::Items::others, batch, edited, rule_.error_mode, tally));
    TRY(const otlp::Batch picked, edited.result());
    if (outputs_.has(batch.signal)) return outputs_.receive(picked);
    options_.metrics
        .counter(
            fmt::format("otelcol_connector_routing_unrouted_{}_total", items_name_of(batch.signal)),
            "Items that no route took.", flow::left_out(books_of(batch.signal), "no_route"))
        .add(static_cast<double>(picked.items));
    return {};
  }

  otlp::ClientKeys client_keys() const override {
    otlp::ClientKeys keys;
    if (rule_.own) keys = rule_.own->client_keys();
    for (const Signal signal : {Signal::traces, Signal::metrics, Signal::logs})
      keys.add(outputs_.client_keys(signal));
    return keys;
  }

 private:
  const Options& options_;
  const Rule rule_;
  Outputs outputs_;
};

class Router final : public Processor<Arguments> {
 public:
  using Processor::Processor;

  Result<> configure(const Arguments& arguments) override {
    // Batches that are under way keep the routes that they began with.
    OutputArguments branches;
    std::array<Route::Rule, otlp::signal_count> rules;
    rules.fill({.error_mode = arguments.error_mode});
    for (const RouteArguments& route : arguments.routes) {
      TRY(const auto condition, RouteCondition::compile(route.context, route.condition));
      for (const Signal signal : {Signal::traces, Signal::metrics, Signal::logs}) {
        if (consumers_of(route.output, signal).empty()) continue;
        TRY(condition->check_signal(signal));
        Route::Rule& rule = rules[static_cast<size_t>(signal)];
        add_branch(signal, {rule.error_mode, rule.moved_before, condition}, route.output, branches);
        if (route.action == Action::move) rule.moved_before.push_back(condition);
      }
    }
    for (const Signal signal : {Signal::traces, Signal::metrics, Signal::logs}) {
      if (consumers_of(branches, signal).empty() && consumers_of(arguments.output, signal).empty())
        continue;
      add_branch(signal, rules[static_cast<size_t>(signal)], arguments.output, branches);
    }
    outputs().set(branches);
    return {};
  }
  void set_outputs(const OutputArguments& /*output*/) override {}

 private:
  void add_branch(Signal signal, Route::Rule rule, const OutputArguments& output,
                  OutputArguments& branches) {
    auto& consumers = signal == Signal::traces ? branches.traces
                      : signal == Signal::logs ? branches.logs
                                               : branches.metrics;
    consumers.push_back(std::make_shared<Route>(options(), std::move(rule), output));
  }

  Result<> take(const otlp::Batch& batch) override { return pass(batch); }
};

}  // namespace
}  // namespace alloy::otelcol::connector_routing

namespace alloy {

extern constexpr ComponentType otelcol_connector_routing = {
    .name = "otelcol.connector.routing",
    .doc = "Sends telemetry to different outputs by conditions of OTTL.",
    .stability = Stability::experimental,
    .is_pure = true,
    .arguments = &schema_of<otelcol::connector_routing::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::connector_routing::Router>>,
};

}  // namespace alloy

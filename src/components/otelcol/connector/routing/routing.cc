// otelcol.connector.routing sends each item to the outputs of the first route that matches it.
#include "components/otelcol/connector/routing/route_table.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::otelcol::connector_routing {
namespace {

struct RouteArguments {
  std::string context;
  std::string condition;
  std::string statement;
  Action action = Action::move;
  OutputArguments output;

  static constexpr auto schema() {
    using T = RouteArguments;
    return fields(
        optional<&T::context>(
            "context",
            "Context of the condition: `resource`, `span`, `metric`, `datapoint`, "
            "`log`, `otelcol` or `request`. By default it is part of the paths, or `resource`."),
        required<&T::condition>("condition", "Condition of OTTL for the items of this route."),
        optional<&T::statement>("statement", "Statement of OTTL that changes these items."),
        optional<&T::action>(
            "action", "With `move`, later routes don't see the items; with `copy`, they do."),
        required_block<&T::output>("output", "Components that receive the items."));
  }
  bool operator==(const RouteArguments&) const = default;

  Result<> validate() const {
    TRY(RouteCondition::compile({context, condition, statement}));
    return {};
  }
};

struct Arguments {
  ottl::ErrorMode error_mode = ottl::ErrorMode::ignore;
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

class Router final : public Processor<Arguments> {
 public:
  using Processor::Processor;

  Result<> configure(const Arguments& arguments) override {
    auto table = std::make_shared<RouteTable>(options(), counts(), arguments.error_mode);
    std::vector<KnownRoute> routes;
    for (const RouteArguments& route : arguments.routes)
      routes.push_back(
          {{route.context, route.condition, route.statement}, route.action, route.output});
    routes = history_.with_former(std::move(routes), arguments.output);
    for (const KnownRoute& route : routes)
      if (auto added = table->add(route); !added && !route.is_former()) return added;
    table->add_rest(arguments.output);
    history_.set(std::move(routes));
    const MutexLock lock(mutex_);
    table_.swap(table);
    if (auto* const stored = options().services.find<outgoing::StoredData>())
      stored->note_new_destinations();
    return {};
  }
  void set_outputs(const OutputArguments& /*output*/) override {}
  bool accepts(otlp::Signal signal) const override { return table()->has(signal); }
  otlp::ClientKeys client_keys() const override { return table()->client_keys(); }
  outgoing::OutputIdentity destinations(otlp::Signal signal) const override {
    history_.follow_destinations();
    return table()->destinations(signal);
  }

 private:
  Result<> take(const otlp::Batch& batch) override { return table()->receive(batch); }

  // Batches that are under way keep the table that they began with.
  std::shared_ptr<RouteTable> table() const {
    const MutexLock lock(mutex_);
    return table_;
  }

  mutable RouteHistory history_{options()};
  mutable Mutex mutex_;
  std::shared_ptr<RouteTable> table_ GUARDED_BY(mutex_);
};

}  // namespace
}  // namespace alloy::otelcol::connector_routing

namespace alloy {

extern constexpr ComponentType otelcol_connector_routing = {
    .name = "otelcol.connector.routing",
    .doc = "Sends telemetry to different outputs by conditions of OTTL.",
    .stability = Stability::experimental,
    .is_ours = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::connector_routing::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::ProcessorComponent<otelcol::connector_routing::Router>>,
};

}  // namespace alloy

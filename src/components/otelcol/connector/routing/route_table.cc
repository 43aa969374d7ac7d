#include "components/otelcol/connector/routing/route_table.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/contains.h"
#include "components/otelcol/shared/branch_number.h"
#include "components/otelcol/shared/processing/flow_signal.h"
#include "components/shared/outgoing/storage/ways.h"
#include "components/shared/outgoing/storage/withholding.h"

namespace alloy::otelcol::connector_routing {
namespace {

using otlp::Signal;

bool is_withheld_from(const otlp::Batch& batch, uint64_t destination) {
  return batch.client && contains(batch.client->withheld_from, destination);
}

}  // namespace

struct RouteTable::Route {
  Route(const Options& options, const OutputArguments& output) : outputs(options) {
    outputs.set(output);
  }

  bool applies_to(const otlp::Batch& batch) const {
    if (!gone) return outputs.has(batch.signal);
    return std::ranges::any_of((*gone)[static_cast<size_t>(batch.signal)],
                               [&](uint64_t each) { return is_withheld_from(batch, each); });
  }
  // Tells whether a queue in front keeps the batch from all of the route's destinations.
  bool is_closed_to(const otlp::Batch& batch) const {
    if (!outputs.has(batch.signal)) return gone.has_value();
    return batch.client && !batch.client->withheld_from.empty() &&
           std::ranges::all_of(outputs.destinations(batch.signal), [&](const auto& each) {
             return is_withheld_from(batch, number_of(each));
           });
  }

  Outputs outputs;
  std::optional<DestinationNumbers> gone;   // A removed route's destinations.
  std::optional<RouteCondition> condition;  // The route's condition; unset for the default route.
  Action action = Action::move;
  uint64_t number = 0;     // Identifies the items that the route moves, or is 0 if it moves none.
  uint64_t selection = 0;  // Routes with equal values get the same part of a batch, in any table.
};

RouteTable::RouteTable(const Options& options, ItemCounts& counts, ottl::ErrorMode error_mode)
    : options_(options), counts_(counts), error_mode_(error_mode), fanout_(new_branch_number()) {}

Result<> RouteTable::add(const KnownRoute& known) {
  auto route = std::make_shared<Route>(options_, known.output);
  TRY(route->condition, RouteCondition::compile(known.source));
  for (const Signal signal : otlp::all_signals)
    if (!known.destinations[static_cast<size_t>(signal)].empty()) {
      TRY(route->condition->check_signal(signal));
      conditions_.add(otlp::name_of(signal));
    }
  if (known.is_former()) route->gone = known.gone;
  route->action = known.action;
  const auto& [context, condition, statement] = known.source;
  if (known.action == Action::move)
    route->number =
        std::hash<std::string>()(options_.global_id() + context + "\n" + condition + statement);
  conditions_.add(fmt::format("{}\n{}\n{}\n{}", context, condition, statement, known.is_former()));
  route->selection = conditions_.add(static_cast<uint64_t>(known.action)).hash();
  routes_.push_back(std::move(route));
  return {};
}

void RouteTable::add_rest(const OutputArguments& output) {
  routes_.push_back(std::make_shared<Route>(options_, output));
  routes_.back()->selection = conditions_.add("").hash();
}

size_t RouteTable::count_routes(Signal signal) const {
  return static_cast<size_t>(std::ranges::count_if(
      routes_, [signal](const auto& route) { return !route->gone && route->outputs.has(signal); }));
}

otlp::ClientKeys RouteTable::client_keys() const {
  otlp::ClientKeys keys;
  for (const auto& route : routes_) {
    if (route->condition && !route->gone) keys.add(route->condition->client_keys());
    for (const Signal signal : otlp::all_signals) keys.add(route->outputs.client_keys(signal));
  }
  return keys;
}

outgoing::OutputIdentity RouteTable::destinations(Signal signal) const {
  outgoing::OutputIdentity all;
  for (const auto& route : routes_) {
    if (route->gone || !route->outputs.has(signal)) continue;
    outgoing::OutputIdentity own = route->outputs.destinations(signal);
    if (route->number != 0) own = behind_route(route->number, std::move(own));
    std::ranges::move(own, std::back_inserter(all));
  }
  return all;
}

Result<> RouteTable::receive(const otlp::Batch& batch) {
  // If a condition fails, no route gets anything.
  TRY(const std::vector<Part> parts, divide(batch));
  // Sources with this kind of Delivery retry with the same one, though observed times may differ.
  if (batch.delivery && (batch.delivery->follows_branches() || batch.delivery->is_stored()))
    return hand_out(parts, batch.delivery);
  const bool has_headers = batch.client && !batch.client->metadata.empty();
  const std::string sender =
      has_headers ? otlp::encode_client(batch.client.get(), client_keys()) : "";
  return refused_->pass(batch, sender,
                        [&](const DeliveryPointer& own) { return hand_out(parts, own); });
}

Result<std::vector<RouteTable::Part>> RouteTable::divide(const otlp::Batch& batch) const {
  ottl::Tally tally(options_.logger);
  std::vector<Part> parts;
  otlp::Batch rest = batch;
  for (size_t i = 0; i < routes_.size() && !rest.empty(); ++i) {
    const Route& route = *routes_[i];
    if (!route.condition) {
      parts.push_back({i, rest});
    } else if (route.applies_to(batch)) {
      TRY(auto division,
          route.condition->divide(rest, route.action, {options_.clock, error_mode_, tally}));
      if (!division.matching.empty()) parts.push_back({i, std::move(division.matching)});
      rest = std::move(division.rest);
    }
  }
  return parts;
}

// This is what a Fanout does, but with another batch for each receiver.
Result<> RouteTable::hand_out(const std::vector<Part>& parts, const DeliveryPointer& delivery) {
  if (parts.size() > 1 && delivery->is_stored() && delivery->admit() != Admit::unstored)
    delivery->mark_shared();
  Result<> result;
  std::vector<std::shared_ptr<Route>> takers;
  for (const Part& part : parts) {
    const std::shared_ptr<Route>& route = routes_[part.route];
    const Delivery::Branch branch{
        .fanout = fanout_, .receiver = part.route, .way = delivery->way()};
    if (delivery->skips(branch) || delivery->is_taken_by(this, route.get())) continue;
    otlp::Batch own = part.batch;
    own.delivery = Delivery::for_branch(delivery, branch);
    // The address of counts_ identifies the connector, because a reload replaces the table.
    const Delivery::Fork fork(delivery.get(), &counts_, route->selection);
    auto taken = offer(*route, own);
    if (taken) {
      takers.push_back(route);
    } else if (result || result.error().kind() == ErrorKind::invalid) {
      result = std::move(taken);  // A temporary error takes precedence over a permanent one.
    }
  }
  if (result) delivery->forget_takers(this);
  if (result) return result;
  for (std::shared_ptr<Route>& taker : takers) delivery->mark_taken_by(this, std::move(taker));
  return result;
}

Result<> RouteTable::offer(Route& route, const otlp::Batch& part) {
  if (const bool is_closed = route.is_closed_to(part);
      is_closed || !route.outputs.has(part.signal)) {
    options_.metrics
        .counter(fmt::format("otelcol_connector_routing_{}_{}_total",
                             is_closed ? "withheld" : "unrouted", items_name_of(part.signal)),
                 is_closed ? "Items of a backlog that is not for the destinations of their route."
                           : "Items that no route took.",
                 flow::left_out(flow_signal_of(part.signal),
                                is_closed ? "other_destination" : "no_route"))
        .add(static_cast<double>(part.items));
    return {};
  }
  counts_.add_outgoing(part);
  auto taken = route.outputs.receive(part);
  if (taken || taken.error().kind() != ErrorKind::full || count_routes(part.signal) < 2 ||
      part.delivery->admit() != Admit::within_size)
    return taken;
  // A sender that is refused waits, and with it the data that it has for the other routes.
  part.delivery->set_admit(Admit::beyond_size);
  return route.outputs.receive(part);
}

}  // namespace alloy::otelcol::connector_routing

#include "services/pages/pages_api.h"

#include <algorithm>
#include <array>
#include <optional>
#include <ranges>

#include <fmt/format.h>

#include "base/formats/url_credentials.h"
#include "base/memory/memory_limit.h"
#include "base/text.h"
#include "services/http/component_json.h"
#include "services/pages/api_answers.h"
#include "services/pages/flow_graph.h"
#include "services/pages/load_json.h"
#include "services/pages/shortened_json.h"
#include "services/stop_either.h"

namespace alloy::pages {
namespace {

using net::ServerRequest;
using net::ServerResponse;

constexpr Duration event_interval = 2s;
constexpr size_t concerns_max = 8;
constexpr size_t causes_max = 8;
constexpr size_t list_items_max = 100;  // The limit for lists in a component's values.
constexpr size_t nodes_max = 400;       // The most nodes that a readable graph can have.
constexpr size_t side_nodes_max = 100;  // Limits the nodes shown up- or downstream of a component.

constexpr std::array parts = {std::pair{Part::in, std::string_view("in")},
                              std::pair{Part::out, std::string_view("out")},
                              std::pair{Part::waiting, std::string_view("waiting")},
                              std::pair{Part::lost, std::string_view("lost")},
                              std::pair{Part::left_out, std::string_view("left_out")},
                              std::pair{Part::refused, std::string_view("refused")}};

void write_history(JsonWriter& json, const History& history) {
  json.open('[');
  for (const float value : history) json.number(static_cast<double>(value));
  json.close(']');
}

void add(History& sum, const History& other) {
  for (size_t i = 0; i < history_steps; ++i) sum[i] += other[i];
}

// The totals of a signal in the whole program: what sources bring in, what destinations send, and
// what is lost.
struct SignalSum {
  double in = 0;
  double out = 0;
  double lost = 0;
  double left_out = 0;
  double waiting = 0;
  History in_history{};
  History out_history{};
  History lost_history{};
  bool is_used = false;
  // Tells whether a source counts its data; the program's own log doesn't.
  bool has_source = false;

  void add_flow(const FlowRate& flow, bool is_brought, bool is_taken);
};

// `is_brought`: a source brought the data in. `is_taken`: a destination sent it out.
void SignalSum::add_flow(const FlowRate& flow, bool is_brought, bool is_taken) {
  is_used = true;
  if (flow.part == Part::lost) {
    lost += flow.rate;
    add(lost_history, flow.history);
  }
  if (flow.part == Part::left_out) left_out += flow.rate;
  if (flow.part == Part::waiting) waiting += flow.rate;
  if (is_brought) {
    has_source = true;
    in += flow.rate;
    add(in_history, flow.history);
  }
  if (is_taken) {
    out += flow.rate;
    add(out_history, flow.history);
  }
}

std::array<SignalSum, signals_count> sum_signals(const ProgramState& state) {
  std::array<SignalSum, signals_count> sums;
  for (const ComponentState& component : state.components) {
    if (component.flows.empty()) continue;
    const bool is_first = component.info.role == Role::source;
    const bool is_last = component.info.role == Role::destination;
    // Some sources count their input, and others their output.
    std::array<bool, signals_count> counts_in{};
    for (const FlowRate& flow : component.flows)
      if (flow.part == Part::in) counts_in[static_cast<size_t>(flow.signal)] = true;
    for (const FlowRate& flow : component.flows) {
      const auto signal = static_cast<size_t>(flow.signal);
      const Part brought = counts_in[signal] ? Part::in : Part::out;
      sums[signal].add_flow(flow, is_first && flow.part == brought,
                            is_last && flow.part == Part::out);
    }
  }
  return sums;
}

void write_signals(JsonWriter& json, const ProgramState& state) {
  const auto sums = sum_signals(state);
  json.key("signals").open('[');
  for (size_t i = 0; i < signals_count; ++i) {
    const SignalSum& sum = sums[i];
    if (!sum.is_used) continue;
    json.open('{').key("signal").text(name_of(static_cast<Signal>(i)));
    if (sum.has_source) json.key("in").number(sum.in);
    json.key("out").number(sum.out).key("lost").number(sum.lost);
    json.key("left_out").number(sum.left_out).key("waiting").number(sum.waiting);
    json.key("history").open('{').key("in");
    write_history(json, sum.in_history);
    json.key("out");
    write_history(json, sum.out_history);
    json.key("lost");
    write_history(json, sum.lost_history);
    json.close('}').close('}');
  }
  json.close(']');
}

void write_time(JsonWriter& json, WallTime time) { json.text(format_local_time(time)); }

// Writes the current losses, the largest first.
void write_losses(JsonWriter& json, const ProgramState& state) {
  struct Loss {
    const ComponentState* component;
    const FlowRate* flow;
  };
  std::vector<Loss> losses;
  for (const ComponentState& component : state.components)
    for (const FlowRate& flow : component.flows)
      if (flow.part == Part::lost && flow.rate > 0) losses.push_back({&component, &flow});
  std::ranges::sort(losses, std::greater(), [](const Loss& loss) { return loss.flow->rate; });
  if (losses.size() > causes_max) losses.resize(causes_max);
  json.key("losses").open('[');
  for (const auto& [component, flow] : losses) {
    json.open('{').key("component").text(component->id).key("signal").text(name_of(flow->signal));
    json.key("reason").text(flow->reason).key("rate").number(flow->rate).close('}');
  }
  json.close(']');
}

void write_concerns(JsonWriter& json, const ProgramState& state) {
  json.key("concerns").open('[');
  for (const ComponentState& component : state.components | std::views::take(concerns_max)) {
    if (component.concern <= Concern::notice) break;
    json.open('{').key("component").text(component.id);
    json.key("concern").text(name_of(component.concern)).key("why").text(component.why).close('}');
  }
  json.close(']');
}

void write_flows(JsonWriter& json, const ComponentState& component) {
  json.key("flows").open('[');
  for (const FlowRate& flow : component.flows) {
    json.open('{').key("signal").text(name_of(flow.signal));
    json.key("part").text(
        std::ranges::find(parts, flow.part, &decltype(parts)::value_type::first)->second);
    if (!flow.reason.empty()) json.key("reason").text(flow.reason);
    json.key("rate").number(flow.rate).key("total").raw(fmt::format("{:.0f}", flow.total));
    json.key("history");
    write_history(json, flow.history);
    json.close('}');
  }
  json.close(']');
}

void write_log_line(JsonWriter& json, const LogLine& line) {
  constexpr std::array<std::string_view, 4> levels = {"debug", "info", "warn", "error"};
  json.open('{').key("time");
  write_time(json, line.time);
  json.key("level").text(levels[static_cast<size_t>(line.level)]);
  json.key("message").text(summary_of(line.text));
  json.key("line").text(line.text).close('}');
}

void write_component(JsonWriter& json, const ComponentState& component) {
  const ComponentInfo& info = component.info;
  json.open('{').key("id").text(component.id).key("name").text(info.name);
  json.key("module").text(info.module_id).key("health").open('{');
  json.key("state").text(name_of(info.health.state)).key("message").text(info.health.message);
  json.key("since");
  write_time(json, info.health.updated);
  json.close('}').key("concern").text(name_of(component.concern)).key("why").text(component.why);
  json.key("live").flag(info.supports_live_debugging);
  write_flows(json, component);
  if (component.problem) write_log_line(json.key("problem"), *component.problem);
  json.close('}');
}

ServerResponse components_answer(const PagesApi& api, const ServerRequest& request,
                                 const StopToken& stop) {
  const auto query = ListQuery::parse(request.query, api.restate, stop);
  if (!query) return error_answer(400, query.error().message());
  const auto state = api.watch.look();
  const std::string order = query_parameter(request.query, "sort").value_or("concern");
  std::vector<const ComponentState*> list;
  const bool only_live = query_parameter(request.query, "live") == "1";
  for (const ComponentState& component : state->components)
    if (!only_live || component.info.supports_live_debugging) list.push_back(&component);
  if (order == "id") {
    std::ranges::sort(list, {}, [](const auto* component) { return component->id; });
  } else if (const auto part =
                 std::ranges::find(parts, order, &decltype(parts)::value_type::second);
             part != parts.end()) {
    std::ranges::sort(list, [&](const auto* a, const auto* b) {
      const double more = a->rate(part->first) - b->rate(part->first);
      return more != 0 ? more > 0 : a->id < b->id;
    });
  } else if (order != "concern") {
    return error_answer(400,
                        "sort must be concern, id, in, out, waiting, lost, left_out or refused");
  }
  JsonWriter json;
  write_list(
      json, list, *query,
      [](const ComponentState* one) {
        return fmt::format("{} {} {}", one->id, name_of(one->info.health.state), one->why);
      },
      [](JsonWriter& out, const ComponentState* one) { write_later(out, *one, write_component); });
  return json_answer(json, stop);
}

void write_ids(JsonWriter& json, std::string_view name, const ComponentInfo& info,
               const std::vector<std::string>& local_ids) {
  json.key(name).open('[');
  for (const std::string& id : local_ids)
    json.text(info.module_id.empty() ? id : fmt::format("{}/{}", info.module_id, id));
  json.close(']');
}

// Long lists are cut. Passwords in URLs are hidden, although Grafana Alloy's API shows them.
void write_shown_values(JsonWriter& json, LazyJson values) {
  const size_t kept_bytes = values.written_bytes();
  auto write = [rest = ShortenedJson(std::move(values), list_items_max)](JsonWriter& out) mutable {
    auto piece = rest.take_piece();
    if (!piece) return false;
    out.raw_part(hide_url_credentials(*std::move(piece)));
    return true;
  };
  json.later(std::move(write), kept_bytes);
}

// Returns the arguments, exports and debug information of a component.
ServerResponse values_answer(const PagesApi& api, std::string_view id, const StopToken& stop) {
  const ComponentDirectory* directory = api.directory_of(id);
  auto info = directory == nullptr ? std::nullopt : directory->find_component(id);
  if (!info && directory != nullptr) {
    for (const ComponentInfo& block : directory->unhealthy_blocks())
      if (block.global_id() == id) info = block;
  }
  if (!info) return error_answer(404, fmt::format("there is no component {}", id));
  JsonWriter json;
  write_shown_values(json.open('{').key("arguments"), std::move(info->arguments));
  write_shown_values(json.key("exports"), std::move(info->exports));
  write_shown_values(json.key("details"), std::move(info->debug_info));
  return json_answer(json.close('}'), stop);
}

// Returns a component's current state, its neighbours in the graph, and its log.
ServerResponse component_answer(const PagesApi& api, std::string_view id) {
  const auto state = api.watch.look();
  const auto found = std::ranges::find(state->components, id, &ComponentState::id);
  if (found == state->components.end())
    return error_answer(404, fmt::format("there is no component {}", id));
  const ComponentInfo& info = found->info;
  JsonWriter json;
  json.open('{').key("state");
  write_component(json, *found);
  write_ids(json, "uses", info, info.references_to);
  write_ids(json, "used_by", info, info.referenced_by);
  json.key("modules").open('[');
  for (const std::string& module : info.created_module_ids) json.text(module);
  json.close(']').key("health").open('[');
  for (const Health& health : info.health_history) {
    json.open('{').key("state").text(name_of(health.state)).key("message").text(health.message);
    json.key("since");
    write_time(json, health.updated);
    json.close('}');
  }
  json.close(']').key("log").open('[');
  if (api.log != nullptr)
    for (const LogLine& line : api.log->of(id)) write_log_line(json, line);
  json.close(']').close('}');
  return json_answer(json);
}

void write_node(JsonWriter& json, const ComponentState& node) {
  json.open('{').key("id").text(node.id).key("module").text(node.info.module_id);
  json.key("concern").text(name_of(node.concern)).key("why").text(node.why);
  json.key("lost").number(node.rate(Part::lost)).key("modules").open('[');
  for (const std::string& module : node.info.created_module_ids) json.text(module);
  json.close(']').close('}');
}

void write_edge(JsonWriter& json, const FlowEdge& edge) {
  json.open('{').key("from").text(edge.from->id).key("to").text(edge.to->id);
  json.key("flow").flag(edge.is_flow).key("rates").open('{');
  for (size_t i = 0; i < signals_count; ++i)
    if (edge.rates[i] > 0) json.key(name_of(static_cast<Signal>(i))).number(edge.rates[i]);
  json.close('}').close('}');
}

// Returns a module's graph, with the modules in ?open=a,b expanded. A large graph is cut down to
// the surroundings of one component.
ServerResponse graph_answer(const PagesApi& api, const ServerRequest& request) {
  std::set<std::string, std::less<>> modules = {
      query_parameter(request.query, "module").value_or("")};
  const std::string opened = query_parameter(request.query, "open").value_or("");
  for (const std::string_view module : split(opened, ','))
    if (!module.empty()) modules.emplace(module);
  const auto around = query_parameter(request.query, "around");
  const auto state = api.watch.look();
  const auto total =
      static_cast<size_t>(std::ranges::count_if(state->components, [&](const auto& component) {
        return modules.contains(component.info.module_id);
      }));
  const bool is_too_large = total > nodes_max && !around;
  FlowGraph graph = is_too_large ? FlowGraph() : make_flow_graph(*state, modules);
  const size_t left_out = around ? keep_around(graph, *around, side_nodes_max) : 0;
  JsonWriter json;
  json.open('{').key("total").count(total).key("too_large").flag(is_too_large);
  json.key("left_out").count(left_out).key("nodes").open('[');
  for (const ComponentState* node : graph.nodes) write_node(json, *node);
  json.close(']').key("edges").open('[');
  for (const FlowEdge& edge : graph.edges) write_edge(json, edge);
  json.close(']').close('}');
  return json_answer(json);
}

ServerResponse cluster_answer(const PagesApi& api) {
  JsonWriter json;
  json.open('{').key("clustered").flag(api.is_clustered).key("nodes").open('[');
  for (const Peer& peer : api.peers()) {
    json.open('{').key("name").text(peer.name).key("address").text(peer.address);
    json.key("self").flag(peer.is_self).key("state").text(peer.state);
    json.key("share").number(peer.share);
    json.key("other_configuration").flag(peer.has_other_configuration).close('}');
  }
  write_cluster_load(json.close(']').key("load"), api.cluster);
  json.close('}');
  return json_answer(json);
}

std::string overview_json(const PagesApi& api) {
  const auto state = api.watch.look();
  JsonWriter json;
  json.open('{').key("version").text(api.version).key("started");
  write_time(json, api.started);
  json.key("time");
  write_time(json, state->time);
  json.key("memory_bytes").count(resident_bytes());
  json.key("components").open('{').key("total").count(state->components.size());
  for (const Concern concern : {Concern::failure, Concern::warning, Concern::notice})
    json.key(name_of(concern)).count(state->count(concern));
  json.close('}');
  TargetCounts targets;
  for (const ComponentState& component : state->components) {
    targets.up += component.targets.up;
    targets.down += component.targets.down;
    targets.unknown += component.targets.unknown;
  }
  json.key("targets").open('{').key("up").count(targets.up).key("down").count(targets.down);
  json.key("unknown").count(targets.unknown).close('}');
  if (api.last_load) json.key("last_load").raw(api.last_load());
  write_signals(json, *state);
  write_losses(json, *state);
  write_concerns(json, *state);
  json.close('}');
  return json.take();
}

// The text of the overview. All open pages get the same.
using OverviewText = SharedLook<std::string>;

Task<Result<>> stream_events(std::shared_ptr<const PagesApi> api,
                             std::shared_ptr<OverviewText> overview, StopToken hung_up,
                             std::shared_ptr<net::BodyWriter> writer) {
  const EitherStop stop(hung_up, api->closing);
  do {
    CO_TRY(co_await writer->write(fmt::format("event: overview\ndata: {}\n\n", *overview->look())));
  } while (co_await api->clock.sleep(event_interval, stop.token()) == Wake::elapsed);
  co_return Result<>();
}

ServerResponse events_answer(const std::shared_ptr<const PagesApi>& api,
                             const std::shared_ptr<OverviewText>& overview,
                             const ServerRequest& request) {
  ServerResponse response{
      .headers = {{"Content-Type", "text/event-stream"}, {"Cache-Control", "no-store"}}};
  if (request.method == "HEAD") return response;
  response.stream = [api, overview, stop = request.stop](std::shared_ptr<net::BodyWriter> writer) {
    return stream_events(api, overview, stop, std::move(writer));
  };
  return response;
}

}  // namespace

void PagesApi::add_routes(HttpRouter& router, const std::string& api,
                          const ClientEvaluations& clients) const {
  const std::vector<std::string> reading = {"GET", "HEAD"};
  const auto self = std::make_shared<const PagesApi>(*this);
  const auto overview =
      std::make_shared<OverviewText>(clock, [self] { return overview_json(*self); });
  router.add(
      api + "overview",
      [overview](ServerRequest) {
        JsonWriter json;
        json.raw(*overview->look());
        return ready(json_answer(json));
      },
      reading);
  router.add(
      api + "events",
      [self, overview](ServerRequest request) {
        return ready(events_answer(self, overview, request));
      },
      reading);
  router.add(api + "components",
             clients.page([self](const ServerRequest& request, const StopToken& stop) {
               return components_answer(*self, request, stop);
             }),
             reading);
  router.add(api + "graph", clients.page([self](const ServerRequest& request, const StopToken&) {
    return graph_answer(*self, request);
  }),
             reading);
  router.add(
      api + "cluster", [self](ServerRequest) { return ready(cluster_answer(*self)); }, reading);
  const std::string one = api + "components/";
  const auto show_one = [self, size = one.size()](const ServerRequest& request,
                                                  const StopToken& stop) {
    const std::string_view id = std::string_view(request.path).substr(size);
    const bool wants_values = query_parameter(request.query, "with") == "values";
    return wants_values ? values_answer(*self, id, stop) : component_answer(*self, id);
  };
  router.add_prefix(one, clients.page(show_one));
}

}  // namespace alloy::pages

#include "services/pages/discovery_api.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "component/named_components.h"
#include "services/pages/api_answers.h"
#include "services/pages/relabel_trace.h"
#include "signals/targets.h"

namespace alloy::pages {
namespace {

using net::ServerRequest;
using net::ServerResponse;

// Returns the list of targets in a member of the arguments or exports, or an empty list.
TargetList targets_in(const Value& values, std::string_view name) {
  if (!values.is_object()) return TargetList();
  const Value* found = values.as_object()->find(name);
  if (found == nullptr || !found->is_array()) return TargetList();
  auto targets = to_targets(*found);
  return targets ? TargetList(*std::move(targets)) : TargetList();
}

// A component that finds targets, or changes the labels of those that others have found.
struct Finder {
  std::string id;
  TargetList targets;         // The targets before any relabelling.
  RelabelRulesPointer rules;  // Null if the component doesn't relabel.
  RelabelTrace trace;
};
using FinderPointer = std::shared_ptr<const Finder>;

bool is_relabelled(const ComponentInfo& info) {
  return std::ranges::any_of(info.data_flow_edges_to, [](std::string_view to) {
    return target_role_of(to.substr(0, to.rfind('.'))) == TargetRole::relabels;
  });
}

// Lists the components that find or relabel targets. Relabelled targets appear under the
// relabeller.
std::vector<FinderPointer> find_finders(const DiscoveryApi& api, std::string_view only) {
  static const RelabelRules no_rules;
  std::vector<FinderPointer> finders;
  const auto state = api.watch.look();
  for (const ComponentState& component : state->components) {
    const ComponentInfo& info = component.info;
    if (!only.empty() && component.id != only) continue;
    const TargetRole role = target_role_of(info.name);
    const bool has_rules = role == TargetRole::relabels;
    const bool finds = role != TargetRole::none && role != TargetRole::scrapes;
    if (!finds || (!has_rules && only.empty() && is_relabelled(info))) continue;
    const ComponentDirectory* directory = api.directory_of(component.id);
    const auto values = directory == nullptr ? std::nullopt : directory->values_of(component.id);
    if (!values) continue;
    const RelabelRulesPointer rules = has_rules ? exported_rules(values->exports) : nullptr;
    finders.push_back(std::make_shared<const Finder>(
        component.id, targets_in(has_rules ? values->arguments : values->exports, "targets"), rules,
        RelabelTrace(rules ? *rules : no_rules, LabelNameRules::utf8)));
  }
  std::ranges::sort(finders, {}, &Finder::id);
  return finders;
}

struct Found {
  FinderPointer finder;
  size_t index;
  std::optional<size_t> rule = {};  // The rule that dropped the target.

  std::optional<size_t> follow_rules(LabelBuilder& builder) const {
    builder.reset(finder->targets[index].labels());
    builder.erase_if([](const Label& label) { return label.value.empty(); });
    return finder->trace.dropped_by(builder);
  }
  // Only a few targets are shown, so the labels after the rules are made again for each use.
  LabelSet after() const {
    LabelBuilder builder;
    return rule || follow_rules(builder) ? LabelSet() : builder.build();
  }
};

std::vector<Found> find_targets(const std::vector<FinderPointer>& finders, const StopToken& stop) {
  std::vector<Found> all;
  LabelBuilder builder;
  for (const FinderPointer& finder : finders) {
    for (size_t i = 0; i < finder->targets.size() && !stop.stop_requested(); ++i) {
      Found& found = all.emplace_back(finder, i);
      found.rule = found.follow_rules(builder);
    }
  }
  return all;
}

void write_found(JsonWriter& json, const Found& found) {
  json.open('{').key("component").text(found.finder->id).key("index").count(found.index);
  json.key("relabelled").flag(found.finder->rules != nullptr).key("labels");
  write_labels(json, found.finder->targets[found.index]);
  if (found.rule) {
    json.key("dropped_by").open('{').key("rule").count(*found.rule + 1).key("text");
    json.text(describe_rule(found.finder->rules->rules()[*found.rule])).close('}');
  } else {
    write_labels(json.key("after"), found.after());
  }
  json.close('}');
}

ServerResponse discovery_answer(const DiscoveryApi& api, const ServerRequest& request,
                                const StopToken& stop) {
  const auto query = ListQuery::parse(request.query, api.restate, stop);
  if (!query) return error_answer(400, query.error().message());
  const auto finders = find_finders(api, query_parameter(request.query, "component").value_or(""));
  std::vector<Found> all = find_targets(finders, stop);
  const auto dropped = static_cast<size_t>(
      std::ranges::count_if(all, [](const Found& found) { return found.rule.has_value(); }));
  JsonWriter json;
  json.open('{').key("found").count(all.size()).key("dropped").count(dropped);
  if (const auto state = query_parameter(request.query, "state"); state && !state->empty())
    std::erase_if(
        all, [&](const Found& found) { return found.rule.has_value() != (*state == "dropped"); });
  json.key("list");
  write_list(
      json, all, *query,
      [](const Found& found) {
        return fmt::format("{} {} {}", found.finder->id,
                           found.finder->targets[found.index].describe(), found.after().describe());
      },
      [](JsonWriter& out, const Found& found) { write_later(out, found, write_found); });
  return json_answer(json.close('}'), stop);
}

// Responds with the labels of one target after each relabelling rule.
ServerResponse steps_answer(const DiscoveryApi& api, const ServerRequest& request,
                            const StopToken& stop) {
  const std::string component = query_parameter(request.query, "component").value_or("");
  const auto index = number_parameter(request.query, "index");
  if (!index) return error_answer(400, index.error().message());
  const auto finders =
      component.empty() ? std::vector<FinderPointer>() : find_finders(api, component);
  if (finders.empty() || *index >= finders[0]->targets.size())
    return error_answer(404, "this target is no longer there");
  const FinderPointer& finder = finders[0];
  JsonWriter json;
  write_labels(json.open('{').key("labels"), finder->targets[*index]);
  json.key("steps").open('[');
  json.later([finder, labels = finder->targets[*index], rule = size_t{0}](JsonWriter& out) mutable {
    if (finder->rules == nullptr || rule == finder->rules->rules().size()) return false;
    const RuleStep step = finder->trace.step(rule, labels);
    labels = step.labels;
    out.open('{').key("rule").text(describe_rule(finder->rules->rules()[rule++]));
    write_labels(out.key("dropped").flag(step.is_dropped).key("labels"), labels);
    out.close('}');
    return !step.is_dropped;
  });
  return json_answer(json.close(']').close('}'), stop);
}

}  // namespace

void DiscoveryApi::add_routes(HttpRouter& router, const std::string& api,
                              const ClientEvaluations& clients) const {
  const std::vector<std::string> reading = {"GET", "HEAD"};
  router.add(api + "discovery", clients.page(std::bind_front(discovery_answer, *this)), reading);
  router.add(api + "discovery/steps", clients.page(std::bind_front(steps_answer, *this)), reading);
}

}  // namespace alloy::pages

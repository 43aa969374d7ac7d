#include "services/pages/targets_state.h"

#include <algorithm>
#include <set>
#include <tuple>

#include <fmt/format.h>

#include "services/cluster/cluster_key.h"
#include "signals/targets.h"

namespace alloy::pages {
namespace {

int order_of(std::string_view health) {
  if (health == "down") return 0;
  if (health == "unknown") return 1;
  return health == "up" ? 2 : 3;
}

const Value* member_of(const Value& object, std::string_view name) {
  return object.is_object() ? object.as_object()->find(name) : nullptr;
}

std::string text_of(const Value& object, std::string_view name) {
  const Value* member = member_of(object, name);
  return member != nullptr && member->is_string() ? std::string(member->as_string())
                                                  : std::string();
}

bool is_shared(const Value& arguments) {
  const Value* clustering = member_of(arguments, "clustering");
  const Value* enabled = clustering == nullptr ? nullptr : member_of(*clustering, "enabled");
  return enabled != nullptr && enabled->is_boolean() && enabled->as_boolean();
}

// Describes a target by what is known without scraping it.
ScrapedTarget describe(uint64_t key, const Target& target, const Value& arguments) {
  const auto either = [&](std::string_view label, std::string_view argument) {
    const std::string_view value = target.get(label);
    return value.empty() ? text_of(arguments, argument) : std::string(value);
  };
  std::vector<Label> labels = target.labels();
  std::erase_if(labels, [](const Label& label) { return label.name.starts_with("__"); });
  return {.key = key,
          .url = fmt::format("{}://{}{}", either("__scheme__", "scheme"), target.get("__address__"),
                             either("__metrics_path__", "metrics_path")),
          .labels = LabelSet::from_sorted(labels),
          .health = elsewhere};
}

// Adds those targets of a component that other nodes scrape.
void add_elsewhere(const std::string& component, const Value& arguments, const ClusterView& view,
                   std::vector<ShownTarget>& all) {
  const Value* list = member_of(arguments, "targets");
  if (list == nullptr || !list->is_array() || !is_shared(arguments)) return;
  const auto targets = to_targets(*list);
  if (!targets) return;
  for (const Target& target : (*targets)->targets()) {
    const uint64_t key = cluster_key(target);
    const std::string* owner = view.owner(key, view.zone_of(target));
    if (owner != nullptr && *owner != view.self)
      all.push_back({component, *owner, describe(key, target, arguments)});
  }
}

}  // namespace

TargetsState find_targets(const ProgramSources& sources) {
  TargetsState state;
  if (sources.targets == nullptr) return state;
  std::set<std::string> scrapers;
  sources.targets->each([&](const std::string& id, const ScrapeSource& source) {
    scrapers.insert(id);
    state.counts.try_emplace(id);  // A component without targets is shown too.
    for (ScrapedTarget& target : source.scraped_targets())
      state.targets.push_back({id, "", std::move(target)});
  });
  if (sources.cluster != nullptr) {
    const auto view = sources.cluster->view();
    for (const std::string& id : scrapers) {
      const ComponentDirectory* directory = sources.directory_of(id);
      const auto values = directory == nullptr ? std::nullopt : directory->values_of(id);
      if (values) add_elsewhere(id, values->arguments, *view, state.targets);
    }
  }
  std::ranges::sort(state.targets, {}, [](const ShownTarget& one) {
    return std::tuple(order_of(one.target.health), std::string_view(one.component),
                      std::string_view(one.target.url));
  });
  for (const ShownTarget& one : state.targets) ++state.counts[one.component][one.target.health];
  return state;
}

}  // namespace alloy::pages

#include "services/pages/program_state.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/formats/url_credentials.h"
#include "component/components_within.h"
#include "component/named_components.h"
#include "component/switched_off.h"

namespace alloy::pages {
namespace {

// The maximum age of a logged problem.
constexpr Duration problem_age_max = 5min;

// The key is the component that scrapes the targets.
std::map<std::string, TargetCounts, std::less<>> count_targets(const ScrapedTargets* all) {
  std::map<std::string, TargetCounts, std::less<>> counts;
  if (all == nullptr) return counts;
  all->each([&](const std::string& id, const ScrapeSource& source) {
    const TargetCounts more = source.count_targets();
    TargetCounts& sum = counts[id];
    sum.up += more.up;
    sum.down += more.down;
    sum.unknown += more.unknown;
    if (sum.error.empty()) sum.error = more.error;
  });
  return counts;
}

std::string rate_text(double rate) {
  return rate < 10 ? fmt::format("{:.2g}", rate) : fmt::format("{:.0f}", rate);
}

std::string_view items_of(Signal signal) {
  constexpr std::array<std::string_view, signals_count> names = {"samples", "lines", "spans",
                                                                 "profiles"};
  return names[static_cast<size_t>(signal)];
}

// Turns a reason such as "queue_is_full" into separate words.
std::string spoken(std::string reason) {
  std::ranges::replace(reason, '_', ' ');
  return reason;
}

std::string loss_text(const ComponentState& component) {
  std::string reasons;
  for (const FlowRate& flow : component.flows) {
    if (flow.part != Part::lost || flow.rate <= 0) continue;
    reasons += fmt::format("{}{} {}/s ({})", reasons.empty() ? "" : ", ", rate_text(flow.rate),
                           items_of(flow.signal), spoken(flow.reason));
  }
  return "loses " + reasons;
}

// Tells whether data waits although nothing has gone out in the last minutes.
bool is_stuck(const ComponentState& component) {
  return component.rate(Part::waiting) > 0 && component.rate(Part::in) > 0 &&
         component.rate(Part::out) <= 0;
}

// Tells whether rules have let nothing through in the last minutes.
bool drops_everything(const ComponentState& component) {
  const double in = component.rate(Part::in);
  // The rates are sums of floats, so they aren't exactly equal.
  return in > 0 && component.rate(Part::left_out) >= in * (1 - 1e-6);
}

bool has_empty_list(const Value& values, std::string_view name) {
  const Value* list = values.is_object() ? values.as_object()->find(name) : nullptr;
  return list != nullptr && list->is_array() && list->as_array()->size() == 0;
}

// A scrape without targets is normal on a node of a cluster, so its arguments decide.
bool finds_nothing(const ProgramSources& sources, const ComponentState& component) {
  using enum TargetRole;
  const TargetRole role = target_role_of(component.info.name);
  if (role == none || role == finds || component.targets.all() > 0) return false;
  const ComponentDirectory* directory = sources.directory_of(component.id);
  const auto values = directory == nullptr ? std::nullopt : directory->values_of(component.id);
  if (!values) return false;
  if (role == relabels)
    return has_empty_list(values->exports, "output") &&
           !has_empty_list(values->arguments, "targets");
  return has_empty_list(role == scrapes ? values->arguments : values->exports, "targets");
}

std::string_view nothing_found_text(std::string_view name) {
  const TargetRole role = target_role_of(name);
  return role == TargetRole::relabels      ? "its rules drop every target"
         : role == TargetRole::scrapes     ? "it has no targets"
         : role == TargetRole::finds_files ? "its patterns match no file"
                                           : "it has no file to read";
}

void judge(ComponentState& component) {
  const Health& health = component.info.health;
  const auto say = [&](Concern concern, std::string why) {
    component.concern = concern;
    component.why = hide_url_secrets(std::move(why));
  };
  if (health.state == HealthState::unhealthy || has_given_up(health))
    return say(Concern::failure, health.message);
  if (health.state == HealthState::exited) return;
  const std::string cause =
      component.problem ? ": " + cause_in(component.problem->text) : std::string();
  if (component.rate(Part::lost) > 0) return say(Concern::failure, loss_text(component) + cause);
  if (is_stuck(component))
    return say(Concern::warning, fmt::format("{:.0f} wait, and nothing gets through{}",
                                             component.rate(Part::waiting), cause));
  if (component.rate(Part::refused) > 0)
    return say(Concern::warning, "senders are refused and have to try again" + cause);
  if (const TargetCounts& targets = component.targets; targets.down > 0)
    return say(Concern::warning,
               fmt::format("{} of {} targets down{}: {}", targets.down, targets.all(),
                           targets.down > 1 ? ", one of them with" : "", targets.error));
  if (drops_everything(component)) return say(Concern::warning, "its rules drop everything");
  if (component.finds_nothing)
    return say(Concern::warning, std::string(nothing_found_text(component.info.name)));
  if (!component.problem) return;
  say(component.problem->level == LogLevel::error ? Concern::warning : Concern::notice,
      summary_of(component.problem->text));
}

}  // namespace

std::string_view name_of(Concern concern) {
  constexpr std::array<std::string_view, 4> names = {"none", "notice", "warning", "failure"};
  return names[static_cast<size_t>(concern)];
}

double ComponentState::rate(Part part) const {
  double sum = 0;
  for (const FlowRate& flow : flows)
    if (flow.part == part) sum += flow.rate;
  return sum;
}

size_t ProgramState::count(Concern concern) const {
  return static_cast<size_t>(std::ranges::count(components, concern, &ComponentState::concern));
}

ProgramWatch::ProgramWatch(ProgramSources sources)
    : sources_(std::move(sources)),
      meter_(sources_.clock,
             [this](MetricSink& out) {
               for (const auto* directory : {sources_.components(), sources_.remote_components()})
                 if (directory != nullptr) directory->collect_component_metrics(out);
             }),
      state_(sources_.clock, [this] { return find_state(); }),
      targets_(sources_.clock, [this] { return find_targets(sources_); }) {}

Task<> ProgramWatch::run(StopToken stop) {
  while (co_await sources_.clock.sleep(history_step, stop) == Wake::elapsed) {
    meter_.count();
    state_.tidy();
    targets_.tidy();
  }
}

ProgramState ProgramWatch::find_state() {
  ProgramState state;
  state.time = sources_.clock.wall();
  const auto add = [&](std::vector<ComponentInfo> found) {
    for (ComponentInfo& info : found) {
      std::string id = info.global_id();
      state.components.push_back({.info = std::move(info), .id = std::move(id)});
    }
  };
  if (const auto* directory = sources_.components()) add(components_within(*directory, ""));
  if (const auto* directory = sources_.remote_components())
    add(components_within(*directory, "remotecfg"));
  for (const auto* directory : {sources_.components(), sources_.remote_components()})
    if (directory != nullptr) add(directory->unhealthy_blocks());
  RatesByComponent rates = meter_.measure();
  std::map<std::string, LogLine, std::less<>> problems;
  if (sources_.log != nullptr)
    for (LogLine& line : sources_.log->problems(state.time - problem_age_max))
      problems.emplace(line.component, std::move(line));
  const auto targets = count_targets(sources_.targets);
  for (ComponentState& component : state.components) {
    if (const auto found = targets.find(component.id); found != targets.end())
      component.targets = found->second;
    if (const auto found = rates.find(component.id); found != rates.end())
      component.flows = std::move(found->second);
    if (const auto found = problems.find(component.id); found != problems.end())
      component.problem = std::move(found->second);
    component.finds_nothing =
        component.rate(Part::no_input) > 0 || finds_nothing(sources_, component);
    std::erase_if(component.flows,
                  [](const FlowRate& flow) { return flow.part == Part::no_input; });
    judge(component);
  }
  std::ranges::sort(state.components, [](const ComponentState& a, const ComponentState& b) {
    return a.concern != b.concern ? a.concern > b.concern : a.id < b.id;
  });
  return state;
}

}  // namespace alloy::pages

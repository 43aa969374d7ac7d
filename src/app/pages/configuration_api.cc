#include "app/pages/configuration_api.h"

#include <algorithm>

#include <fmt/format.h>

#include "app/output/diagnostics_formats.h"
#include "app/output/unified_diff.h"
#include "services/http/component_json.h"
#include "services/pages/api_answers.h"

namespace alloy::app {
namespace {

using pages::JsonWriter;

constexpr size_t checked_bytes_max = 4 << 20;

bool is_same(const ConfigurationApi::Sources& left, const ConfigurationApi::Sources& right) {
  return std::ranges::equal(left, right, [](const auto& a, const auto& b) {
    return a->name == b->name && a->text == b->text;
  });
}

// Returns the first 100 diagnostics, plus one that says how many there are.
syntax::Diagnostics shown_part(const syntax::Diagnostics& all) {
  constexpr size_t shown_max = 100;
  if (all.size() <= shown_max) return all;
  syntax::Diagnostics part;
  for (size_t i = 0; i < shown_max; ++i) part.add(all[i]);
  part.add_error(all[shown_max].range,
                 fmt::format("there are {} more mistakes", all.size() - shown_max));
  return part;
}

void write_diagnostics(JsonWriter& json, const syntax::Diagnostics& diagnostics) {
  std::string text = format_diagnostics(shown_part(diagnostics), DiagnosticsFormat::json);
  while (text.ends_with('\n')) text.pop_back();
  json.raw(text);
}

}  // namespace

ConfigurationApi::ConfigurationApi(Clock& clock, FindSchema find_schema,
                                   const ScrapedTargets& targets)
    : clock_(clock), find_schema_(std::move(find_schema)), targets_(targets) {}

ConfigurationApi::TargetsByComponent ConfigurationApi::count_targets() const {
  TargetsByComponent counts;
  targets_.each([&](const std::string& id, const ScrapeSource& source) {
    counts[id] += source.count_targets().all();
  });
  return counts;
}

void ConfigurationApi::loading() {
  TargetsByComponent counts = count_targets();
  const MutexLock lock(mutex_);
  targets_before_load_ = std::move(counts);
}

void ConfigurationApi::loaded(const runtime::LoadResult& result, Sources in_force) {
  using Stage = runtime::LoadFailure::Stage;
  Load load{.time = clock_.wall()};
  if (!result) {
    load.is_applied = result.error().stage == Stage::evaluation;
    load.error = result.error().message;
    load.diagnostics = result.error().diagnostics;
  }
  const MutexLock lock(mutex_);
  last_ = std::move(load);
  if (is_same(in_force, in_force_)) return;
  before_ = std::exchange(in_force_, std::move(in_force));
  targets_before_change_ = targets_before_load_;
}

void ConfigurationApi::write_changed_targets(JsonWriter& json,
                                             const TargetsByComponent& before) const {
  std::map<std::string, std::pair<size_t, size_t>> both;
  for (const auto& [id, count] : before) both[id].first = count;
  for (const auto& [id, count] : count_targets()) both[id].second = count;
  json.key("changed_targets").open('[');
  for (const auto& [id, counts] : both) {
    if (counts.first == counts.second) continue;
    json.open('{').key("component").text(id).key("before").count(counts.first);
    json.key("now").count(counts.second).close('}');
  }
  json.close(']');
}

std::string ConfigurationApi::summary() const {
  const MutexLock lock(mutex_);
  JsonWriter json;
  json.open('{').key("time").text(format_local_time(last_.time));
  json.key("applied").flag(last_.is_applied).key("error").text(last_.error).close('}');
  return json.take();
}

net::ServerResponse ConfigurationApi::show() const {
  Load load;
  Sources in_force;
  Sources before;
  TargetsByComponent targets_before;
  {
    const MutexLock lock(mutex_);
    load = last_;
    in_force = in_force_;
    before = before_;
    targets_before = targets_before_change_;
  }
  JsonWriter json;
  json.open('{').key("last_load").raw(summary()).key("mistakes");
  write_diagnostics(json, load.diagnostics);
  std::string changes;
  const auto masked_before = [&](const std::string& name) {
    const auto found = std::ranges::find(before, name, [](const auto& one) { return one->name; });
    return found == before.end() ? std::string() : mask_secrets_in_place(*found, find_schema_);
  };
  json.key("files").open('[');
  for (const syntax::SourcePointer& source : in_force) {
    const std::string text = mask_secrets_in_place(source, find_schema_);
    json.open('{').key("name").text(source->name).key("text").text(text).close('}');
    if (!before.empty())
      changes += unified_diff(source->name, masked_before(source->name), source->name, text);
  }
  json.close(']').key("changes").text(changes);
  write_changed_targets(json, before.empty() ? count_targets() : targets_before);
  json.close('}');
  return pages::json_answer(json);
}

void ConfigurationApi::add_routes(HttpRouter& router, const std::string& api,
                                  runtime::ValidateOptions validation,
                                  const pages::ClientEvaluations& evaluations) {
  router.add(
      api + "configuration",
      evaluations.page([this](const net::ServerRequest&, const StopToken&) { return show(); }),
      {"GET", "HEAD"});
  validation.hides_machine = true;
  // The check reads or fetches nothing that the submitted text names.
  const auto check = [validation](pages::ClientEvaluations::Text text, EvaluationBudget& budget) {
    const auto source = runtime::config_from_text("checked.alloy", std::string(text.body));
    JsonWriter json;
    write_diagnostics(json, runtime::validate(source, validation, budget));
    return pages::json_answer(json);
  };
  router.add(api + "configuration/check",
             evaluations.handler({.limits = runtime::check_limits,
                                  .time_max = runtime::check_time_max,
                                  .body_bytes_max = checked_bytes_max,
                                  .reports_refusal = true},
                                 check),
             {"POST"});
}

}  // namespace alloy::app

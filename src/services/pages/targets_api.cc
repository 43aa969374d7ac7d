#include "services/pages/targets_api.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/formats/url_credentials.h"
#include "services/http/component_json.h"
#include "services/pages/api_answers.h"
#include "services/pages/relabel_trace.h"
#include "signals/long_targets.h"
#include "signals/targets.h"

namespace alloy::pages {
namespace {

using net::ServerRequest;
using net::ServerResponse;

double seconds_of(Duration duration) { return std::chrono::duration<double>(duration).count(); }

void write_target(JsonWriter& json, const ShownTarget& shown) {
  const ScrapedTarget& target = shown.target;
  json.open('{').key("component").text(shown.component).key("node").text(shown.node);
  json.key("target")
      .text(fmt::format("{:016x}", target.key))
      .key("url")
      .text(hide_url_credentials(target.url));
  json.key("state").text(target.health).key("error").text(hide_url_secrets(target.last_error));
  json.key("last_scrape").text(format_local_time(target.last_scrape));
  json.key("duration").number(seconds_of(target.last_duration));
  json.key("interval").number(seconds_of(target.interval));
  json.key("samples").count(target.samples).key("samples_kept").count(target.samples_kept);
  json.key("labels");
  write_labels(json, target.labels);
  json.close('}');
}

void write_pools(JsonWriter& json, const TargetsState& all) {
  json.key("pools").open('[');
  for (const auto& [component, counts] : all.counts) {
    json.open('{').key("component").text(component);
    for (const std::string_view state : {std::string_view("up"), std::string_view("down"),
                                         std::string_view("unknown"), elsewhere}) {
      const auto count = counts.find(state);
      json.key(state).count(count == counts.end() ? 0 : count->second);
    }
    json.close('}');
  }
  json.close(']');
}

ServerResponse targets_answer(const TargetsApi& api, const ServerRequest& request,
                              const StopToken& stop) {
  const auto query = ListQuery::parse(request.query, api.restate, stop);
  if (!query) return error_answer(400, query.error().message());
  const std::string state = query_parameter(request.query, "state").value_or("");
  const std::string component = query_parameter(request.query, "component").value_or("");
  const auto all = api.watch.look_at_targets();
  std::vector<const ShownTarget*> chosen;
  for (const ShownTarget& one : all->targets)
    if ((state.empty() || one.target.health == state) &&
        (component.empty() || one.component == component))
      chosen.push_back(&one);
  JsonWriter json;
  json.open('{');
  write_pools(json, *all);
  json.key("list");
  write_list(
      json, chosen, *query,
      [](const ShownTarget* one) {
        return fmt::format("{} {} {} {} {}", one->component, one->node,
                           hide_url_credentials(one->target.url),
                           hide_url_secrets(one->target.last_error), one->target.labels.describe());
      },
      [](JsonWriter& out, const ShownTarget* one) { write_later(out, *one, write_target); });
  return json_answer(json.close('}'), stop);
}

// The rules of the relabelling components that come right behind a scraper: they decide what is
// left of its series.
struct NextRules {
  std::string component;
  RelabelTrace trace;
  RelabelRulesPointer rules;
};

std::vector<NextRules> rules_behind(const TargetsApi& api, std::string_view id) {
  std::vector<NextRules> found;
  const auto state = api.watch.look();
  const auto scraper = std::ranges::find(state->components, id, &ComponentState::id);
  const ComponentDirectory* directory = api.directory_of(id);
  if (scraper == state->components.end() || directory == nullptr) return found;
  const std::vector<std::string>& mentioned = scraper->info.data_flow_edges_to;
  for (const std::string& next : std::set<std::string>(mentioned.begin(), mentioned.end())) {
    const std::string& module = scraper->info.module_id;
    std::string next_id = module.empty() ? next : fmt::format("{}/{}", module, next);
    const auto values = directory->values_of(next_id);
    RelabelRulesPointer rules = values ? exported_rules(values->exports) : nullptr;
    if (rules == nullptr) continue;
    found.push_back({std::move(next_id), RelabelTrace(*rules, LabelNameRules::legacy), rules});
  }
  return found;
}

void write_series(JsonWriter& json, const TargetAnswer::Series& series,
                  const std::vector<NextRules>& behind) {
  write_labels(json.open('{').key("labels"), series.labels);
  json.key("value").text(fmt::format("{}", series.value)).key("dropped").open('[');
  LabelBuilder builder;
  for (const NextRules& next : behind) {
    builder.reset(series.labels.labels());
    const auto rule = next.trace.dropped_by(builder);
    if (!rule) continue;
    json.open('{').key("component").text(next.component).key("rule");
    json.text(describe_rule(next.rules->rules()[*rule])).close('}');
  }
  json.close(']').close('}');
}

void write_all_series(JsonWriter& json, std::vector<TargetAnswer::Series> all,
                      std::vector<NextRules> behind) {
  json.key("series").open('[');
  const auto rules = std::make_shared<const std::vector<NextRules>>(std::move(behind));
  for (TargetAnswer::Series& series : all) {
    const size_t kept_bytes = bytes_of_labels(series.labels);
    auto write = [rules, one = std::move(series)](JsonWriter& out) {
      write_series(out, one, *rules);
      return false;
    };
    json.later(std::move(write), kept_bytes);
  }
  json.close(']');
}

Task<ServerResponse> fetch_answer(std::shared_ptr<const TargetsApi> api, StopToken closing,
                                  ServerRequest request) {
  const std::string component = query_parameter(request.query, "component").value_or("");
  const auto key = number_parameter(request.query, "target", {}, 16);
  if (!key) co_return error_answer(400, "target must be one of those that /targets lists");
  // The address comes from the scraper, so clients can only fetch targets that are being scraped.
  FetchTarget fetch;
  api->targets.each([&](const std::string& id, const ScrapeSource& source) {
    if (id == component && !fetch) fetch = source.fetch_of(*key);
  });
  if (!fetch) co_return error_answer(404, "this target is not being scraped");
  auto answer = co_await fetch(request.stop);
  JsonWriter json;
  json.open('{');
  if (!answer) {
    json.key("error").text(hide_url_secrets(answer.error().message())).close('}');
    co_return json_answer(json);
  }
  json.key("status").text(answer->status_line).key("content_type").text(answer->content_type);
  json.key("duration")
      .number(seconds_of(answer->duration))
      .key("error")
      .text(hide_url_secrets(answer->error));
  json.key("bytes").count(answer->body_bytes).key("body").text(answer->body);
  json.key("series_total").count(answer->series_total);
  write_all_series(json, std::move(answer->series), rules_behind(*api, component));
  co_return json_answer(json.close('}'), closing);
}

}  // namespace

void TargetsApi::add_routes(HttpRouter& router, const std::string& api,
                            const ClientEvaluations& clients) const {
  const auto self = std::make_shared<const TargetsApi>(*this);
  router.add(api + "targets",
             clients.page([self](const ServerRequest& request, const StopToken& stop) {
               return targets_answer(*self, request, stop);
             }),
             {"GET", "HEAD"});
  router.add(api + "targets/fetch",
             [self, closing = clients.program_stop](ServerRequest request) {
               return fetch_answer(self, closing, std::move(request));
             },
             {"POST"});
}

}  // namespace alloy::pages

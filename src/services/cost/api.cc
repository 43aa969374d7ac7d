#include "services/cost/api.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "base/text.h"
#include "services/cost/trial.h"
#include "text/json_document.h"

namespace alloy::cost {
namespace {

using pages::JsonWriter;

constexpr size_t files_bytes_max = 8 << 20;
constexpr size_t selector_bytes_max = 16 << 10;
constexpr size_t notes_max = 1000;
constexpr size_t listed_breaks_max = 10;

Result<Matchers> matchers_in(std::string_view query) {
  const std::string text = query_parameter(query, "match").value_or("");
  if (text.empty()) return Matchers();
  if (text.size() > selector_bytes_max) return fail("match: a selector can have 16 KiB at most");
  auto matchers = parse_selector(text);
  if (!matchers) return fail("match: " + matchers.error().message());
  if (matchers->size() > names_max)
    return fail(fmt::format("match: a selector can have {} matchers at most", names_max));
  return matchers;
}

Result<std::optional<std::vector<std::string>>> names_in(std::string_view query,
                                                         std::string_view name) {
  const auto text = query_parameter(query, name);
  if (!text) return std::nullopt;
  std::vector<std::string> names;
  for (const std::string_view one : split(*text, ','))
    if (!trim(one).empty()) names.emplace_back(trim(one));
  if (names.size() > names_max)
    return fail(fmt::format("{} can have {} names at most", name, names_max));
  return names;
}

Result<Remedy> remedy_in(std::string_view query, Signal signal, Matchers matchers) {
  Grouping grouping;
  TRY(grouping.by, names_in(query, "by"));
  TRY(grouping.without, names_in(query, "without"));
  const auto action = query_parameter(query, "action");
  if (matchers.empty() && (action || signal == Signal::metrics)) return fail("match is missing");
  if (action && action != "drop") return fail("action must be drop");
  if (action && (grouping.by || grouping.without))
    return fail("action=drop takes neither by nor without");
  if (action) return Remedy{signal, std::move(matchers)};
  if (signal == Signal::profiles) return fail("profiles need action=drop");
  if (signal != Signal::metrics && (!grouping.without || grouping.without->empty()))
    return fail("logs and traces need action=drop, or attributes in without");
  TRY(grouping.validate());
  return Remedy{signal, std::move(matchers), std::move(grouping)};
}

// The body is one file, or {"files": [{"name": …, "text": …}]}. Names are only shown.
Result<Usage> usage_in(std::string_view body) {
  Usage usage;
  if (body.empty()) return usage;
  if (const auto document = JsonDocument::parse(body);
      document && document->root().is_object() && document->root()["files"]) {
    for (const JsonNode& file : document->root()["files"].elements()) {
      if (!file["text"].is_text()) return fail("each of files needs its content as text");
      const Result<> added = usage.add_file(file["name"].text(), file["text"].text());
      if (!has_time_for(1)) TRY(added);
      if (!added) usage.unchecked.push_back(added.error().message());
    }
    TRY(document->check());
    return usage;
  }
  TRY(usage.add_file("body", body));
  return usage;
}

void write_saving(JsonWriter& json, const Saving& saving, const Usage& usage, size_t breaks_max) {
  for (const auto& [name, amount] :
       {std::pair{"before", saving.before}, std::pair{"after", saving.after}}) {
    json.key(name).open('{').key("series").raw(std::to_string(amount.series));
    json.key("bytes").number(amount.bytes_per_second).close('}');
  }
  json.key("text").text(saving.text).key("broken").count(saving.breaks.size());
  json.key("breaks").open('[');
  for (const auto& [index, why] : saving.breaks | std::views::take(breaks_max)) {
    const Query& query = usage.queries[index];
    json.open('{').key("kind").text(query.kind).key("name").text(query.name);
    json.key("place").text(query.place).key("query").text(abridged(query.text, 1000));
    json.key("reason").text(why).close('}');
  }
  json.close(']');
}

void write_usage(JsonWriter& json, const Usage& usage, Signal signal) {
  std::set<size_t> checked;
  for (const Use& use : usage.uses)
    if (usage.may_read(use, signal)) checked.insert(use.query);
  json.key("queries").count(checked.size()).key("unchecked").open('[');
  for (const std::string& note : usage.unchecked | std::views::take(notes_max)) json.text(note);
  json.close(']');
}

Result<> write_answer(JsonWriter& json, const Counted& counted, const Usage& usage,
                      const Meter::Components& components, pages::ClientEvaluations::Text request) {
  TRY(const Matchers matchers, matchers_in(request.query));
  if (request.path.ends_with("cost")) {
    // The nodes of a cluster ask each other for samples.
    TRY(const uint64_t wanted, pages::number_parameter(request.query, "sample", 0));
    const size_t sample_size = std::min<size_t>(wanted, SeriesSample::size_max);
    const std::string by = query_parameter(request.query, "by").value_or("");
    return write_rows(json, rows_of(counted, matchers, by, sample_size), request.query);
  }
  write_usage(json, usage, counted.signal);
  NeededLabels needed(components, counted.signal);
  if (request.path.ends_with("/try")) {
    TRY(Remedy remedy, remedy_in(request.query, counted.signal, matchers));
    TRY(const Saving saving, try_remedy(counted, std::move(remedy), usage, needed));
    write_saving(json, saving, usage, notes_max);
    return {};
  }
  TRY(const auto page, pages::ListQuery::parse(request.query));
  const auto write = [&](JsonWriter& out, const Saving& saving) {
    out.open('{').key("match").text(selector_text(saving.remedy.matchers)).key("without").open('[');
    if (saving.remedy.grouping)
      for (const std::string& name : *saving.remedy.grouping->without) out.text(name);
    write_saving(out.close(']'), saving, usage, listed_breaks_max);
    out.close('}');
  };
  const auto searched = [&](const Saving& saving) {
    return has_time_for(page.words.size() * saving.text.size()) ? saving.text : "";
  };
  pages::write_list(json.key("list"), rank_savings(counted, matchers, usage, needed), page,
                    searched, write);
  return {};
}

}  // namespace

Result<net::ServerResponse> answer(Meter& meter, pages::ClientEvaluations::Text request) {
  const std::string name = query_parameter(request.query, "signal").value_or("metrics");
  const auto index = std::ranges::find(signal_names, name) - signal_names.begin();
  if (index == std::ssize(signal_names))
    return fail("signal must be metrics, logs, traces or profiles");
  const auto signal = static_cast<Signal>(index);
  TRY(Usage usage, usage_in(request.body));
  usage.correct_types(meter.items(signal).misleading_names());
  JsonWriter json;
  Result<> written;
  meter.look([&](const Times& times) {
    written =
        write_answer(json.open('{'), {signal, meter.items(signal), meter.attributes(signal), times},
                     usage, meter.components(), request);
  });
  TRY(written);
  return pages::json_answer(json.close('}'));
}

void add_routes(HttpRouter& router, const std::string& api, Meter& meter, ClusterRows& cluster,
                const pages::ClientEvaluations& evaluations) {
  const auto work = [&meter](pages::ClientEvaluations::Text request,
                             EvaluationBudget& budget) -> Result<net::ServerResponse> {
    if (query_parameter(request.query, "cluster").value_or("false") != "false")
      return fail("cluster must be true or false, and remedies are only tried on one node");
    budget.allow_for_input(request.body.size());
    return answer(meter, request);
  };
  const net::Handler own =
      evaluations.handler({.limits = pages::snippet_limits, .time_max = 30s}, work);
  router.add(api + "cost", cluster.around(own), {"GET", "HEAD"});
  const net::Handler with_files =
      evaluations.handler({.limits = {.steps = 4'000'000, .bytes = 64 << 20},
                           .time_max = 30s,
                           .body_bytes_max = files_bytes_max},
                          work);
  for (const char* path : {"cost/try", "cost/savings"}) {
    router.add(api + path,
               [own, with_files](net::ServerRequest request) {
                 const net::Handler& handler = request.method == "POST" ? with_files : own;
                 return handler(std::move(request));
               },
               {"GET", "HEAD", "POST"});
  }
}

}  // namespace alloy::cost

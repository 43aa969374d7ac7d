#include "app/pages/trial_api.h"

#include <algorithm>
#include <map>

#include "app/pages/trial_scope.h"
#include "components/loki/process/trial.h"
#include "schema/decode.h"
#include "services/http/component_json.h"
#include "services/pages/api_answers.h"
#include "services/pages/relabel_trace.h"
#include "syntax/parser.h"
#include "text/json_document.h"

namespace alloy::app {
namespace {

using net::ServerResponse;
using pages::JsonWriter;
using pages::write_labels;

constexpr size_t request_bytes_max = 1 << 20;
constexpr size_t lines_max = 200;
// Each value in the blocks may cost a regular expression, or a copy of a line.
constexpr size_t blocks_bytes_max = 64 << 10;
constexpr ptrdiff_t values_max = 1000;
constexpr size_t labels_bytes_max = 16 << 20;  // The limit for the output of all rules together.
constexpr Duration trial_time_max = 2s;

// Decodes the blocks into a struct. Their expressions can't see the environment or components.
template <Structure T>
Result<T> decode_text(std::string text, EvaluationBudget& budget) {
  if (text.size() > blocks_bytes_max || std::ranges::count(text, '=') > values_max)
    return fail("these are too many blocks to try at once", ErrorKind::invalid);
  const auto file = syntax::parse_body(syntax::make_source("here", std::move(text)));
  if (!file) return std::unexpected(file.error().to_error());
  const TrialScope scope;
  auto decoded = decode<T>((*file)->body(), {scope, "here", budget});
  if (!decoded) return fail(decoded.error().to_string(), ErrorKind::invalid);
  return *std::move(decoded);
}

LabelSet labels_of(const JsonNode& object) {
  std::vector<Label> labels;
  for (const auto& [name, value] : object.members()) labels.push_back({name, value.text()});
  return LabelSet(std::move(labels));
}

void write_texts(JsonWriter& json, std::string_view key,
                 const std::map<std::string, std::string>& texts) {
  json.key(key).open('{');
  for (const auto& [name, value] : texts) json.key(name).text(value);
  json.close('}');
}

void write_steps(JsonWriter& json, std::span<const loki::process::TrialStep> steps) {
  json.open('[');
  for (const loki::process::TrialStep& step : steps) {
    const WallTime time{std::chrono::nanoseconds(step.timestamp_ns)};
    json.open('{').key("stage").count(step.stage).key("line").text(step.line);
    json.key("time").text(format_local_time(time));
    json.key("unmatched").flag(step.is_unmatched);
    write_texts(json, "labels", step.labels);
    write_texts(json, "extracted", step.extracted);
    write_texts(json, "metadata", step.metadata);
    json.close('}');
  }
  json.close(']');
}

Result<std::string> try_logs(std::string_view body, SeriesStore& store, Clock& clock,
                             EvaluationBudget& budget) {
  TRY(const auto document, JsonDocument::parse(body));
  const JsonNode root = document.root();
  TRY(const auto arguments,
      decode_text<loki::process::TrialArguments>(std::string(root["stages"].text()), budget));
  std::vector<std::string> lines;
  for (const std::string_view line : root["lines"].texts()) lines.emplace_back(line);
  const LabelSet labels = labels_of(root["labels"]);
  TRY(document.check());
  if (lines.size() > lines_max) return fail("too many lines; 200 are enough to see what happens");
  TRY(const auto result, loki::process::try_stages(arguments, lines, labels, store, clock));
  JsonWriter json;
  json.open('{').key("stages").open('[');
  for (const std::string& stage : result.stages) json.text(stage);
  json.close(']').key("lines").open('[');
  for (const auto& steps : result.lines) write_steps(json, steps);
  json.close(']').key("released");
  write_steps(json, result.released);
  json.close('}');
  return json.take();
}

struct RulesArguments {
  std::vector<RelabelRule> rules;

  static constexpr auto schema() {
    return fields(blocks<&RulesArguments::rules>("rule", "The rules to try, in order."));
  }
};

// Returns an upper bound for the size of the labels after the rule, and of what it joins on the
// way.
size_t bytes_after(const RelabelRule& rule, const LabelSet& labels) {
  const auto groups =
      static_cast<size_t>(std::ranges::count(rule.replacement + rule.target_label, '$'));
  size_t bytes = 0;
  size_t joined = rule.source_labels.size() * rule.separator.size();
  for (const Label& label : labels.labels()) {
    bytes += label.name.size() + label.value.size();
    if (rule.action == RelabelAction::labelmap)
      bytes += label.name.size() * groups + rule.replacement.size() + label.value.size();
    joined += label.value.size() *
              static_cast<size_t>(std::ranges::count(rule.source_labels, label.name));
  }
  return bytes + joined * (groups + 1) + rule.replacement.size() + rule.target_label.size();
}

Result<std::string> try_rules(std::string_view body, EvaluationBudget& budget) {
  TRY(const auto document, JsonDocument::parse(body));
  TRY(const auto arguments,
      decode_text<RulesArguments>(std::string(document.root()["rules"].text()), budget));
  LabelSet labels = labels_of(document.root()["labels"]);
  TRY(document.check());
  JsonWriter json;
  json.open('{').key("labels");
  write_labels(json, labels);
  json.key("steps").open('[');
  size_t bytes = 0;
  for (const RelabelRule& rule : arguments.rules) {
    constexpr size_t comparisons_per_step = 64;
    if (budget.take_steps(labels.labels().size() * rule.source_labels.size() /
                          comparisons_per_step))
      bytes += bytes_after(rule, labels);
    if (bytes > labels_bytes_max || !budget.look())
      return fail("this is too much to try at once: take fewer rules or shorter labels");
    const pages::RuleStep step =
        pages::RelabelTrace(RelabelRules({rule}), LabelNameRules::utf8).step(0, labels);
    json.open('{').key("rule").text(pages::describe_rule(rule));
    json.key("dropped").flag(step.is_dropped).key("labels");
    write_labels(json, step.labels);
    json.close('}');
    if (step.is_dropped) break;
    labels = step.labels;
  }
  json.close(']').close('}');
  return json.take();
}

Result<ServerResponse> answer_with(const Result<std::string>& result) {
  if (!result) return std::unexpected(result.error());
  JsonWriter json;
  json.raw(*result);
  return pages::json_answer(json);
}

}  // namespace

void add_trial_routes(HttpRouter& router, const std::string& api, SeriesStore& store,
                      const pages::ClientEvaluations& evaluations) {
  using Text = pages::ClientEvaluations::Text;
  const auto add = [&](const std::string& path, pages::ClientEvaluations::Work work) {
    router.add(api + path,
               evaluations.handler({.limits = pages::snippet_limits,
                                    .time_max = trial_time_max,
                                    .body_bytes_max = request_bytes_max},
                                   std::move(work)),
               {"POST"});
  };
  add("logs/try", [&store, &clock = evaluations.clock](Text text, EvaluationBudget& budget) {
    return answer_with(try_logs(text.body, store, clock, budget));
  });
  add("relabel/try", [](Text text, EvaluationBudget& budget) {
    return answer_with(try_rules(text.body, budget));
  });
}

}  // namespace alloy::app

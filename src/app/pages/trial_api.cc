#include "app/pages/trial_api.h"

#include <algorithm>
#include <map>

#include <boost/asio/strand.hpp>

#include "app/pages/trial_scope.h"
#include "components/loki/process/trial.h"
#include "schema/decode.h"
#include "services/http/component_json.h"
#include "services/pages/api_answers.h"
#include "services/pages/relabel_trace.h"
#include "syntax/parser.h"
#include "text/json_document.h"
#include "values/budget.h"

namespace alloy::app {
namespace {

using net::ServerRequest;
using net::ServerResponse;
using pages::JsonWriter;
using pages::write_labels;

constexpr size_t request_bytes_max = 1 << 20;
constexpr size_t lines_max = 200;
// Each value in the blocks may cost a regular expression, or a copy of a line.
constexpr size_t blocks_bytes_max = 64 << 10;
constexpr ptrdiff_t values_max = 1000;
constexpr size_t labels_bytes_max = 16 << 20;  // What all rules together may make and show.
constexpr Duration rules_time_max = 2s;

// Blocks as a struct. Their expressions see no variable of the environment and no component.
template <Structure T>
Result<T> decode_text(std::string text) {
  if (text.size() > blocks_bytes_max || std::ranges::count(text, '=') > values_max)
    return fail("these are too many blocks to try at once", ErrorKind::invalid);
  const auto file = syntax::parse_file("here", std::move(text));
  if (!file) return std::unexpected(file.error().to_error());
  const TrialScope scope;
  // Loops and dynamic blocks must not make much more than a client could have written out.
  EvaluationBudget budget({.steps = 200'000, .bytes = 16 << 20});
  auto decoded = decode<T>((*file)->body(), {.scope = scope, .file = "here", .budget = &budget});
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

Result<std::string> try_logs(std::string_view body, SeriesStore& store, Clock& clock) {
  TRY(const auto document, JsonDocument::parse(body));
  const JsonNode root = document.root();
  TRY(const auto arguments,
      decode_text<loki::process::TrialArguments>(std::string(root["stages"].text())));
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

Result<std::string> try_rules(std::string_view body, Clock& clock) {
  const SteadyTime end = clock.steady() + rules_time_max;
  TRY(const auto document, JsonDocument::parse(body));
  TRY(const auto arguments,
      decode_text<RulesArguments>(std::string(document.root()["rules"].text())));
  LabelSet labels = labels_of(document.root()["labels"]);
  TRY(document.check());
  JsonWriter json;
  json.open('{').key("labels");
  write_labels(json, labels);
  json.key("steps").open('[');
  size_t bytes = 0;
  for (const RelabelRule& rule : arguments.rules) {
    bytes += bytes_after(rule, labels);
    if (bytes > labels_bytes_max || clock.steady() > end)
      return fail("this is too much to try at once: take fewer rules or shorter labels");
    const pages::RuleStep step =
        pages::RelabelTrace(RelabelRules({rule}), LabelNameRules::utf8).steps(labels).front();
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

using Try = std::function<Result<std::string>(std::string_view body)>;

// Some attempts take a second or two, and others must not wait for them.
Task<ServerResponse> answer(Try attempt, AnyExecutor blocking, ServerRequest request) {
  const auto body = co_await request.body->read_all(request_bytes_max);
  if (!body) co_return pages::error_answer(400, body.error().message());
  const auto result = co_await run_blocking(blocking, [&] { return attempt(*body); });
  if (!result) co_return pages::error_answer(400, result.error().message());
  JsonWriter json;
  json.raw(*result);
  co_return pages::json_answer(json);
}

}  // namespace

void add_trial_routes(HttpRouter& router, const std::string& api, SeriesStore& store, Clock& clock,
                      const AnyExecutor& blocking) {
  // Trials take turns, so that their limits also hold for many clients together.
  const AnyExecutor turns = boost::asio::make_strand(blocking);
  const auto add = [&](const std::string& path, const Try& attempt) {
    router.add(api + path,
               [attempt, turns](ServerRequest request) {
                 return answer(attempt, turns, std::move(request));
               },
               {"POST"});
  };
  add("logs/try", [&](std::string_view body) { return try_logs(body, store, clock); });
  add("relabel/try", [&](std::string_view body) { return try_rules(body, clock); });
}

}  // namespace alloy::app

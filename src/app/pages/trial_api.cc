#include "app/pages/trial_api.h"

#include <map>

#include "components/loki/process/trial.h"
#include "schema/decode.h"
#include "services/http/component_json.h"
#include "services/pages/api_answers.h"
#include "services/pages/relabel_trace.h"
#include "syntax/parser.h"
#include "text/json_document.h"
#include "values/scope.h"

namespace alloy::app {
namespace {

using net::ServerRequest;
using net::ServerResponse;
using pages::JsonWriter;
using pages::write_labels;

constexpr size_t request_bytes_max = 1 << 20;
constexpr size_t lines_max = 200;

// Blocks as a struct. Their expressions see nothing: no variable of the environment, no component.
template <Structure T>
Result<T> decode_text(std::string text) {
  const auto file = syntax::parse_file("here", std::move(text));
  if (!file) return std::unexpected(file.error().to_error());
  const Variables nothing;
  auto decoded = decode<T>((*file)->body(), {.scope = nothing, .file = "here"});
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

Result<std::string> try_rules(std::string_view body) {
  TRY(const auto document, JsonDocument::parse(body));
  TRY(auto arguments, decode_text<RulesArguments>(std::string(document.root()["rules"].text())));
  const LabelSet labels = labels_of(document.root()["labels"]);
  TRY(document.check());
  const RelabelRules rules(std::move(arguments.rules));
  JsonWriter json;
  json.open('{').key("labels");
  write_labels(json, labels);
  json.key("steps").open('[');
  size_t rule = 0;
  for (const pages::RuleStep& step :
       pages::RelabelTrace(rules, LabelNameRules::utf8).steps(labels)) {
    json.open('{').key("rule").text(pages::describe_rule(rules.rules()[rule++]));
    json.key("dropped").flag(step.is_dropped).key("labels");
    write_labels(json, step.labels);
    json.close('}');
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
  const auto add = [&](const std::string& path, const Try& attempt) {
    router.add(api + path,
               [attempt, blocking](ServerRequest request) {
                 return answer(attempt, blocking, std::move(request));
               },
               {"POST"});
  };
  add("logs/try", [&](std::string_view body) { return try_logs(body, store, clock); });
  add("relabel/try", try_rules);
}

}  // namespace alloy::app

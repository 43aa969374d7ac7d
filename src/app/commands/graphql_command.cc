// `alloy gql`: asks a running program with GraphQL.
#include <array>

#include <fmt/format.h>

#include "app/commands/commands.h"
#include "base/executor.h"
#include "base/text.h"
#include "net/http/client/http_client.h"
#include "text/json/json_parser.h"

namespace alloy::app {
namespace {

constexpr size_t answer_bytes_max = 5 << 20;

// Returns whether the text is a whole operation, which is sent as it is.
bool is_operation(std::string_view text) {
  constexpr std::string_view blanks_or_brace = " \t\r\n\f{";
  if (text.starts_with('{')) return true;
  for (const std::string_view kind : {"query", "mutation", "subscription"})
    if (text.starts_with(kind) && text.size() > kind.size() &&
        blanks_or_brace.contains(text[kind.size()]))
      return true;
  return false;
}

// Wraps a text that only selects fields into a query, as the server takes nothing less.
Result<std::string> as_operation(const std::string& text) {
  if (text.find('(') < text.find('{'))
    return fail("format GraphQL query: query parameters are not supported", ErrorKind::invalid);
  return is_operation(trim(text)) ? text : "query { " + text + " }";
}

Task<> post(AnyExecutor executor, std::string url, std::string body,
            Result<net::Response>* answer) {
  auto client = net::HttpClient::create(executor, {.proxy = {.from_environment = true}});
  if (!client) {
    *answer = std::unexpected(std::move(client).error());
    co_return;
  }
  net::Request request{.method = "POST",
                       .url = std::move(url),
                       .headers = {{"Content-Type", "application/json"}},
                       .body = body,
                       .timeout = 30s,
                       .body_size_max = answer_bytes_max};
  *answer = co_await (*client)->fetch(std::move(request), StopToken{});
}

Result<std::string> ask(const std::string& endpoint, std::string_view query) {
  std::string body = "{\"query\":";
  append_json_string(body, query);
  TRY(const auto executor, Executor::create(1, 1));
  Result<net::Response> answer = fail("");
  executor->run(post(executor->any(), endpoint, body + "}", &answer));
  if (!answer && answer.error().kind() == ErrorKind::full)
    return fail(fmt::format("response body exceeds {} bytes", answer_bytes_max));
  if (!answer)
    return std::unexpected(std::move(answer).error().with_context("failed to execute request"));
  if (answer->status == 200) return std::move(answer->body);
  const std::string_view reason = trim(answer->body);
  return fail(fmt::format("failed to execute request: {}{}{}", answer->status_line,
                          reason.empty() ? "" : ": ", reason));
}

Result<int> run_query(const std::string& endpoint, const Invocation& call) {
  TRY(const std::string query, as_operation(call.arguments[0]));
  const auto answer = ask(endpoint, query);
  if (!answer) return std::unexpected(Error(answer.error()).with_context("execute GraphQL query"));
  Scratch scratch;
  const auto json = parse_json(*answer, scratch);
  if (!json || !json->is_object())
    return fail("execute GraphQL query: failed to parse GraphQL response: it is no JSON object");
  std::vector<JsonMember> shown;
  const JsonValue* data = json->find("data");
  const JsonValue* errors = json->find("errors");
  const bool has_errors = errors != nullptr && errors->is_array() && !errors->as_array().empty();
  if (data != nullptr && !data->is_null()) shown.push_back({"data", *data});
  if (has_errors) shown.push_back({"errors", *errors});
  call.console.out(to_json(JsonValue::object(shown), {.indent = "  "}) + "\n");
  if (has_errors) return fail("GraphQL response contains errors");
  return 0;
}

}  // namespace

Command graphql_command() {
  auto endpoint = std::make_shared<std::string>("http://127.0.0.1:12345/graphql");
  return {
      .use = "gql <query>",
      .aliases = {"graphql"},
      .summary = "[EXPERIMENTAL] Ask a running Alloy with GraphQL",
      .description =
          "Sends a query to a running Alloy and prints what it answers. That one has to run\n"
          "with --server.http.enable-graphql and --stability.level=experimental.\n\n"
          "The query is one argument: \"{ components { id } }\", or only \"components { id }\".",
      .flags = {{"endpoint", endpoint.get(), "Address of the GraphQL endpoint"}},
      .arguments = {1, 1},
      .run = [endpoint](const Invocation& call) { return run_query(*endpoint, call); }};
}

}  // namespace alloy::app

#include "services/graphql/api.h"

#include <algorithm>

#include <boost/asio/strand.hpp>
#include <fmt/format.h>

#include "base/text.h"
#include "services/graphql/playground.h"
#include "services/graphql/validation.h"
#include "services/graphql/variables.h"
#include "services/pages/client_evaluations.h"
#include "services/pages/waiting_text.h"
#include "text/graphql/parser.h"
#include "text/json/json_parser.h"

namespace alloy::graphql {
namespace {

using net::ServerRequest;
using net::ServerResponse;

// This limit exceeds the size of any query document with its variables.
constexpr size_t body_bytes_max = 1 << 20;

constexpr std::string_view plain_json = "application/json";
constexpr std::string_view graphql_json = "application/graphql-response+json";

Answer refused(std::string_view code, const std::vector<QueryError>& mistakes) {
  std::vector<ResponseError> errors;
  for (const QueryError& mistake : mistakes)
    errors.push_back({.message = mistake.message, .place = mistake.place, .code = code});
  return {422, response_json(errors)};
}

Answer refused(ResponseError error, int status = 422) {
  return {status, response_json(std::span(&error, 1))};
}

// The name may be omitted if the document has only one operation.
const Operation* find_operation(const Document& document, std::string_view name) {
  if (name.empty() && document.operations.size() == 1) return document.operations.data();
  const auto found = std::ranges::find(document.operations, name, &Operation::name);
  return found == document.operations.end() ? nullptr : &*found;
}

// The first type in Accept that we know decides (GraphQL over HTTP, 6.1).
std::string_view answer_type(const ServerRequest& request) {
  const std::string_view accepted = request.headers.get("Accept");
  if (accepted.empty()) return plain_json;
  for (const std::string_view part : split(accepted, ',')) {
    const std::string_view type = trim(part.substr(0, part.find(';')));
    if (type == graphql_json) return graphql_json;
    if (type == plain_json || type == "*/*" || type == "application/*") return plain_json;
  }
  return graphql_json;
}

ServerResponse response_of(Answer answer, std::string_view type) {
  // application/graphql-response+json uses status 400 instead of 422 for invalid requests.
  const bool is_refused = answer.status == 422 && type == graphql_json;
  return {.status = is_refused ? 400 : answer.status,
          .headers = {{"Content-Type", std::string(type)}, {"Vary", "Accept, Accept-Encoding"}},
          .body = std::move(answer.json),
          .compress = true};
}

std::optional<ApiRequest> read_body(std::string_view body, Scratch& scratch) {
  const auto json = parse_json(body, scratch);
  if (!json || !json->is_object()) return std::nullopt;
  const auto text_of = [&](std::string_view name) -> std::optional<std::string> {
    const JsonValue* value = json->find(name);
    if (value == nullptr || value->is_null()) return "";
    return value->is_text() ? std::optional(std::string(value->as_text())) : std::nullopt;
  };
  auto query = text_of("query");
  auto operation = text_of("operationName");
  const JsonValue* variables = json->find("variables");
  if (!query || !operation) return std::nullopt;
  return ApiRequest{.query = *std::move(query),
                    .operation = *std::move(operation),
                    .variables = variables != nullptr ? to_json(*variables) : ""};
}

// Extracts the GraphQL request from an HTTP request, or returns the error answer.
std::expected<ApiRequest, Answer> read_api_request(const ServerRequest& request,
                                                   std::string_view body) {
  if (request.method == "GET") {
    const auto parameter = [&](std::string_view name) {
      return query_parameter(request.query, name).value_or("");
    };
    return ApiRequest{.query = parameter("query"),
                      .operation = parameter("operationName"),
                      .variables = parameter("variables")};
  }
  Scratch scratch;
  if (auto api_request = read_body(body, scratch)) return *std::move(api_request);
  return std::unexpected(
      refused({.message = "json request body could not be decoded: it has to be an object with a "
                          "text \"query\" and, if needed, \"operationName\" and \"variables\""},
              400));
}

bool is_json(const ServerRequest& request) {
  const std::string_view type = request.headers.get("Content-Type");
  return net::equals_ignoring_case(trim(type.substr(0, type.find(';'))), plain_json);
}

Task<ServerResponse> handle(const Api* api, AnyExecutor turns, ServerRequest request) {
  if (request.method == "OPTIONS")
    co_return ServerResponse{.headers = {{"Allow", "OPTIONS, GET, POST"}}};
  if (request.method == "HEAD") co_return ServerResponse{.status = 405};
  const std::string_view type = answer_type(request);
  const bool is_post = request.method == "POST" && is_json(request);
  if (!is_post && request.method != "GET")
    co_return response_of(refused({.message = "transport not supported"}, 400), plain_json);
  pages::WaitingText body;
  if (is_post) {
    const Result<> read = co_await body.read(request.body.get(), body_bytes_max);
    if (!read && body.lacks_room())
      co_return response_of(refused({.message = read.error().message()}, 503), type);
    if (!read)
      co_return response_of(
          refused({.message = "could not read request body: " + read.error().message()},
                  read.error().kind() == ErrorKind::full ? 413 : 400),
          type);
  }
  auto api_request = read_api_request(request, body.text());
  if (!api_request) co_return response_of(std::move(api_request).error(), type);
  // A query for everything must not block the threads that move data. Queries take turns, so that
  // their limits also hold for many clients together.
  const auto work = [&](const StopToken& stop) {
    if (stop.stop_requested())
      return response_of(refused({.message = "the query was stopped"}, 503), type);
    return response_of(answer_api_request(*api_request, api->view(), api->clock), type);
  };
  co_return co_await pages::answer_in_turn(turns, &request, api->closing, work);
}

}  // namespace

Answer answer_api_request(const ApiRequest& api_request, const ProgramView& program, Clock& clock) {
  const Schema& schema = program_schema();
  Scratch scratch;
  const auto given =
      api_request.variables.empty() ? JsonValue() : parse_json(api_request.variables, scratch);
  if (!given || !(given->is_null() || given->is_object()))
    return refused({.message = "variables could not be decoded"}, 400);
  const auto document = parse_document(api_request.query);
  if (!document) return refused(parse_failed, {document.error()});
  if (document->operations.empty())
    return refused({.message = "no operation provided", .code = validation_failed});
  if (const auto mistakes = validate(*document, schema); !mistakes.empty())
    return refused(validation_failed, mistakes);
  const Operation* operation = find_operation(*document, api_request.operation);
  if (operation == nullptr)
    return refused(
        {.message = fmt::format("operation {} not found", abridged(api_request.operation)),
         .code = validation_failed});
  const auto variables = read_variables(*operation, *given, schema, scratch);
  if (!variables) return refused(variables.error());
  return {200, execute(*document, *operation, *variables, schema, program_query(program), clock)};
}

void Api::add_routes(HttpRouter& router, const std::string& base, bool has_playground) const {
  const auto shared = std::make_shared<const Api>(*this);
  const AnyExecutor turns = boost::asio::make_strand(executor.blocking());
  router.add(base + "/graphql", [shared, turns](ServerRequest request) {
    return handle(shared.get(), turns, std::move(request));
  });
  if (has_playground) add_playground_routes(router, base + "/graphql/playground");
}

}  // namespace alloy::graphql

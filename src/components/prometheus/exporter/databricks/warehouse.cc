#include "components/prometheus/exporter/databricks/warehouse.h"

#include <algorithm>

#include <fmt/format.h>

#include "components/shared/sql/json_rows.h"
#include "text/json/json_builder.h"

namespace alloy::prometheus::exporter_databricks {
namespace {

constexpr Duration pause = 500ms;
constexpr Duration cancel_timeout = 2s;

}  // namespace

Task<Result<JsonDocument>> Warehouse::ask(std::string path, std::string body, SteadyTime deadline,
                                          StopToken stop) {
  net::Request request;
  request.method = body.empty() ? "GET" : "POST";
  request.url = address_ + path;
  request.body = body;
  request.timeout = std::max<Duration>(deadline - real_clock().steady(), 1ms);
  if (!body.empty()) request.headers.set("Content-Type", "application/json");
  CO_TRY(const auto response, co_await client_->fetch(std::move(request), std::move(stop)));
  auto document = JsonDocument::parse(response.body);
  if (response.is_success()) co_return std::move(document);
  const std::string_view why = document ? document->root()["message"].text() : "";
  co_return fail(fmt::format("{}: {}", response.status_line, why));
}

Task<Result<JsonDocument>> Warehouse::wait(JsonDocument answer, std::string place,
                                           SteadyTime deadline, StopToken stop) {
  while (true) {
    const std::string_view state = answer.root()["status"]["state"].text();
    if (state == "SUCCEEDED") co_return answer;
    if (state != "PENDING" && state != "RUNNING")
      co_return fail(fmt::format("the statement is {}: {}", state,
                                 answer.root()["status"]["error"]["message"].text()),
                     ErrorKind::invalid);
    if (real_clock().steady() + pause > deadline)
      co_return fail("the statement takes too long", ErrorKind::timeout);
    co_await sleep_for(pause, stop);
    CO_TRY(answer, co_await ask(place, "", deadline, stop));
  }
}

Task<Result<sql::Rows>> Warehouse::query(std::string statement, SteadyTime deadline,
                                         StopToken stop) {
  // The answer comes at once, so that there is an id by which the statement can be cancelled.
  JsonObject body;
  body.text("wait_timeout", "0s").text("warehouse_id", id_).text("statement", statement);
  CO_TRY(JsonDocument begun, co_await ask("/api/2.0/sql/statements", body.json(), deadline, stop));
  const std::string place =
      fmt::format("/api/2.0/sql/statements/{}", begun.root()["statement_id"].text());
  const auto done = co_await wait(std::move(begun), place, deadline, stop);
  // The statement is cancelled, or it would keep running and cost money during later scrapes.
  if (!done && done.error().kind() != ErrorKind::invalid)
    (void)co_await ask(place + "/cancel", "{}", real_clock().steady() + cancel_timeout, {});
  if (!done) co_return std::unexpected(done.error());
  const JsonDocument& answer = *done;
  std::vector<std::string> columns;
  for (const JsonNode& column : answer.root()["manifest"]["schema"]["columns"].elements())
    columns.emplace_back(column["name"].text());
  std::vector<sql::Rows::Value> values;
  sql::read_json_rows(answer.root()["result"]["data_array"], values);
  std::string next(answer.root()["result"]["next_chunk_internal_link"].text());
  while (!next.empty()) {
    CO_TRY(const JsonDocument more, co_await ask(next, "", deadline, stop));
    sql::read_json_rows(more.root()["data_array"], values);
    next = more.root()["next_chunk_internal_link"].text();
  }
  if (columns.empty() || values.size() % columns.size() != 0)
    co_return fail("the answer's rows don't fit its columns");
  co_return sql::Rows(std::move(columns), std::move(values));
}

}  // namespace alloy::prometheus::exporter_databricks

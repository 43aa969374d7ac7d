#include "components/prometheus/exporter/snowflake/session.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/formats/uuid.h"
#include "components/shared/cloud_tokens/json_web_token.h"
#include "components/shared/sql/json_rows.h"
#include "net/http/client/authorization.h"
#include "net/tls/private_key.h"
#include "net/url.h"
#include "text/go_strings.h"
#include "text/json/json_builder.h"

namespace alloy::prometheus::exporter_snowflake {
namespace {

constexpr Duration end_timeout = 3s;  // For cleanup requests after the deadline.
constexpr std::string_view still_running = "333333";
constexpr std::string_view still_running_long = "333334";

// Returns "XY12345" for "xy12345.eu-west-1.aws", dropping the region and cloud.
std::string short_account(std::string_view account) {
  return to_upper(account.substr(0, account.find('.')));
}

}  // namespace

std::string address_of(std::string_view account) {
  const size_t dot = account.find('.');
  const std::string region = dot == account.npos ? "" : to_lower(account.substr(dot + 1));
  return fmt::format("https://{}.snowflakecomputing.{}", account,
                     region.starts_with("cn-") ? "cn" : "com");
}

Result<std::string> make_proof(const Login& login, WallTime now) {
  TRY(const net::PrivateKey key, net::read_private_key(login.private_key, login.key_password));
  const std::string subject =
      fmt::format("{}.{}", short_account(login.account), to_upper(login.user));
  const int64_t seconds = to_unix_milliseconds(now) / 1000;
  JsonObject claims;
  claims.text("iss", fmt::format("{}.SHA256:{}", subject, net::encode_base64(key.fingerprint)));
  claims.text("sub", subject).number("iat", seconds).number("exp", seconds + 3600);
  return cloud_tokens::sign_jwt(R"({"alg":"RS256","typ":"JWT"})", claims.json(), key.pem);
}

Task<Result<JsonDocument>> Session::ask(std::string path, std::string body, SteadyTime deadline,
                                        StopToken stop) {
  net::Request request;
  request.method = body.empty() ? "GET" : "POST";
  request.url = address_ + path;
  request.body = body;
  request.timeout = std::max<Duration>(deadline - real_clock().steady(), 1ms);
  request.headers.set("Accept", "application/json");
  if (!body.empty()) request.headers.set("Content-Type", "application/json");
  if (!token_.empty())
    request.headers.set("Authorization", fmt::format("Snowflake Token=\"{}\"", token_));
  CO_TRY(const auto response, co_await client_->fetch(std::move(request), std::move(stop)));
  if (!response.is_success()) co_return fail("Snowflake answers " + response.status_line);
  CO_TRY(JsonDocument document, JsonDocument::parse(response.body));
  const JsonNode root = document.root();
  const std::string code = root["code"].scalar_text();
  if (!root["success"].boolean() && code != still_running && code != still_running_long)
    co_return fail(fmt::format("{}: {}", code, root["message"].text()));
  co_return std::move(document);
}

Task<Result<std::shared_ptr<Session>>> Session::open(Login login,
                                                     std::shared_ptr<net::HttpClient> client,
                                                     SteadyTime deadline, StopToken stop) {
  const std::shared_ptr<Session> session(new Session(login.address, std::move(client)));
  JsonObject data;
  data.text("CLIENT_APP_ID", "Go").text("CLIENT_APP_VERSION", "1.14.0");
  data.raw("SESSION_PARAMETERS", R"({"GO_QUERY_RESULT_FORMAT":"JSON"})");
  data.optional_text("ACCOUNT_NAME", short_account(login.account));
  data.optional_text("LOGIN_NAME", login.user);
  if (login.private_key.empty()) {
    data.optional_text("PASSWORD", login.password);
  } else {
    CO_TRY(const std::string proof, make_proof(login, real_clock().wall()));
    data.optional_text("AUTHENTICATOR", "SNOWFLAKE_JWT");
    data.optional_text("TOKEN", proof);
  }
  const std::string path =
      "/session/v1/login-request?" + net::encode_query({{"databaseName", "SNOWFLAKE"},
                                                        {"roleName", login.role},
                                                        {"warehouse", login.warehouse}});
  const std::string body = JsonObject().object("data", data).json();
  CO_TRY(const JsonDocument answer, co_await session->ask(path, body, deadline, std::move(stop)));
  session->token_ = answer.root()["data"]["token"].text();
  co_return session;
}

Task<Result<>> Session::read_chunks(JsonNode data, std::vector<sql::Rows::Value>* out,
                                    SteadyTime deadline, StopToken stop) {
  for (const JsonNode& chunk : data["chunks"].elements()) {
    net::Request request;
    request.url = chunk["url"].text();
    request.timeout = std::max<Duration>(deadline - real_clock().steady(), 1ms);
    for (const auto& [name, value] : data["chunkHeaders"].members())
      request.headers.set(std::string(name), std::string(value.text()));
    if (const std::string_view key = data["qrmk"].text(); !key.empty() && !data["chunkHeaders"]) {
      request.headers.set("x-amz-server-side-encryption-customer-algorithm", "AES256");
      request.headers.set("x-amz-server-side-encryption-customer-key", std::string(key));
    }
    CO_TRY(const auto response, co_await client_->fetch(std::move(request), stop));
    if (!response.is_success())
      co_return fail("a part of the answer has status " + response.status_line);
    // A chunk has the rows without the enclosing brackets of a JSON list.
    CO_TRY(const JsonDocument rows, JsonDocument::parse("[" + response.body + "]"));
    sql::read_json_rows(rows.root(), *out);
  }
  co_return Result<>();
}

Task<Result<sql::Rows>> Session::query(std::string statement, SteadyTime deadline, StopToken stop) {
  const std::string id = random_uuid();
  auto rows = co_await run(id, std::move(statement), deadline, std::move(stop));
  const bool goes_on = !rows && (rows.error().kind() == ErrorKind::timeout ||
                                 rows.error().kind() == ErrorKind::stopped);
  // The query is aborted, or it would keep costing credits during later scrapes.
  if (goes_on)
    (void)co_await ask("/queries/v1/abort-request?requestId=" + random_uuid(),
                       fmt::format(R"({{"requestId":"{}"}})", id),
                       real_clock().steady() + end_timeout, {});
  co_return rows;
}

Task<Result<sql::Rows>> Session::run(std::string id, std::string statement, SteadyTime deadline,
                                     StopToken stop) {
  JsonObject body;
  body.flag("asyncExec", false).number("sequenceId", 1).text("sqlText", statement);
  CO_TRY(JsonDocument answer,
         co_await ask("/queries/v1/query-request?requestId=" + id, body.json(), deadline, stop));
  // For a long query, Snowflake answers that it is still running, and gives a URL to poll.
  while (!answer.root()["success"].boolean()) {
    if (real_clock().steady() >= deadline)
      co_return fail("the query takes too long", ErrorKind::timeout);
    const std::string next(answer.root()["data"]["getResultUrl"].text());
    CO_TRY(answer, co_await ask(next, "", deadline, stop));
  }
  const JsonNode data = answer.root()["data"];
  std::vector<std::string> columns;
  for (const JsonNode& column : data["rowtype"].elements())
    columns.push_back(to_lower(column["name"].text()));
  std::vector<sql::Rows::Value> values;
  sql::read_json_rows(data["rowset"], values);
  CO_TRY(co_await read_chunks(data, &values, deadline, stop));
  if (columns.empty() || values.size() % columns.size() != 0)
    co_return fail("the answer's rows don't fit its columns");
  co_return sql::Rows(std::move(columns), std::move(values));
}

Task<> Session::close() {
  co_await ask("/session?delete=true", "{}", real_clock().steady() + end_timeout, {});
}

}  // namespace alloy::prometheus::exporter_snowflake

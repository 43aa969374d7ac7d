#include "components/shared/outgoing/http_destination.h"

#include <algorithm>

#include <fmt/format.h>

#include "net/http/client/retry_after.h"

namespace alloy::outgoing {
namespace {

using Verdict = Answer::Verdict;

constexpr size_t shown_body_bytes = 512;
constexpr std::string_view nothing_in_snappy("\0", 1);

}  // namespace

std::string first_line(std::string_view body) {
  return std::string(body.substr(0, std::min(body.find('\n'), shown_body_bytes)));
}

Answer answer_for_status(int status) {
  const bool is_about_tenant = status == 401 || status == 403 || status == 404 || status == 429;
  const bool may_pass = is_about_tenant || status == 407 || status == 408 || status / 100 == 5;
  // Firewalls answer 403 because of a request's content. A request that crashes a server gets 500,
  // or 502, 503 or 504 from a proxy.
  return {.verdict = may_pass ? Verdict::try_again : Verdict::refused,
          .is_limited = status == 429,
          .status = status,
          .is_too_large = status == 413,
          .is_about_tenant = is_about_tenant,
          .may_be_about_request = status == 403 || status / 100 == 5,
          .is_internal_error = status == 500};
}

Result<> check_not_diverted(const net::Response& response) {
  // Only a 303 redirect means that the server may have taken the data. An empty page confirms it.
  const bool is_confirmed =
      response.body_lost_at == 303 && response.is_success() && response.body.empty();
  if (response.body_lost_at == 0 || is_confirmed) return {};
  return fail(
      fmt::format("server returned HTTP status {}, which redirects to a page that takes "
                  "no data ({})",
                  response.body_lost_at, response.status_line));
}

Task<Answer> Destination::send(Attempt attempt, StopToken stop) const {
  queue::Record& record = *attempt.record;
  net::Request request{.method = "POST", .url = url, .headers = headers, .timeout = timeout};
  request.expect_receipt();
  observer->prepare(attempt, request);
  if (attempt.is_empty) request.body = nothing_in_snappy;
  if (attempt.number > 0 && announces_retries)
    request.headers.set("Retry-Attempt", fmt::format("{}", attempt.number));
  for (const auto& preparation : preparations) {
    const auto prepared = co_await preparation(&request, stop);
    if (prepared) continue;
    if (prepared.error().kind() == ErrorKind::stopped) co_return Answer{Verdict::stopped};
    co_return Answer{.error = prepared.error().message()};
  }
  const SteadyTime begin = attempt.clock->steady();
  const auto response = co_await client->fetch(std::move(request), stop);
  const Duration took = attempt.clock->steady() - begin;
  if (!response && response.error().kind() == ErrorKind::stopped) {
    co_return Answer{Verdict::stopped};
  }
  observer->on_attempt(record, response ? response->status : -1,
                       std::chrono::duration<double>(took).count());
  if (!response) co_return Answer{.error = response.error().message()};
  if (const auto arrived = check_not_diverted(*response); !arrived)
    co_return Answer{.status = response->body_lost_at, .error = arrived.error().message()};
  const auto reviewed = attempt.is_empty ? std::nullopt : observer->review(record, *response);
  Answer answer = reviewed ? *reviewed : judge(*response);
  answer.status = response->status;
  answer.wait = net::parse_retry_after(response->headers.get("Retry-After"), attempt.clock->wall());
  co_return answer;
}

Answer Destination::judge(const net::Response& response) const {
  if (response.is_success()) return {.verdict = Verdict::delivered};
  Answer answer = answer_for_status(response.status);
  answer.error = fmt::format("server returned HTTP status {}: {}", response.status_line,
                             first_line(response.body));
  if (answer.is_limited && !retry_on_429) answer.verdict = Verdict::refused;
  return answer;
}

}  // namespace alloy::outgoing

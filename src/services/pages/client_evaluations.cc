#include "services/pages/client_evaluations.h"

#include <algorithm>
#include <atomic>

#include <boost/asio/strand.hpp>
#include <boost/asio/this_coro.hpp>

#include "base/memory/memory_ceiling.h"
#include "base/memory/memory_limit.h"
#include "net/http/server/peer_watch.h"
#include "services/pages/api_answers.h"
#include "services/pages/waiting_text.h"

namespace alloy::pages {
namespace {

// Answering a request may use this much memory, plus a copy of the program's data.
constexpr uint64_t answering_bytes_base = uint64_t{512} << 20;

// A text or list that grows takes twice its size for a moment, and the pipelines need the rest.
EvaluationLimits within_memory_limit(EvaluationLimits limits) {
  constexpr uint64_t bytes_min = 16 << 20;
  if (const uint64_t limit = program_memory_limit(); limit > 0)
    limits.bytes = std::min(limits.bytes, std::max(limit / 4, bytes_min));
  return limits;
}

// The evaluation budget grows with the text, and doesn't count the syntax tree or the answer. Freed
// memory stays resident for a while, so a request may hold only half of the limit. That is twice
// the budget, which should run out first, since its error names the position.
uint64_t room_for_request() {
  constexpr uint64_t bytes_min = 32 << 20;
  const uint64_t limit = program_memory_limit();
  if (limit == 0) return UINT64_MAX;
  return std::max(std::min(limit / 2, limit - std::min(limit, resident_bytes())), bytes_min);
}

struct EvaluatingRoute {
  ClientEvaluations evaluations;
  ClientEvaluations::Rules rules;
  ClientEvaluations::Work work;
  AnyExecutor turns;

  net::ServerResponse run(ClientEvaluations::Text text) const {
    EvaluationBudget budget(within_memory_limit(rules.limits), text.stop);
    budget.limit_time(evaluations.clock, rules.time_max);
    if (!budget.look()) return error_answer(400, budget.refusal());
    const ThreadBudget charged(&budget);
    Result<net::ServerResponse> result;
    const auto evaluate = [&] { result = work(text, budget); };
    if (const uint64_t room = room_for_request(); room >= answering_bytes_base) {
      evaluate();
    } else if (const Result<> fits = under_ceiling(room, evaluate); !fits) {
      return error_answer(503, fits.error().message() + ", which is its share of the memory limit");
    }
    if (!result) return error_answer(400, result.error().message());
    if (budget.is_spent() && !rules.reports_refusal) return error_answer(400, budget.refusal());
    return *std::move(result);
  }
};

Task<> stop_when_client_leaves(const net::ServerRequest* request, Duration watch_delay,
                               StopToken answered, StopSource stop) {
  if (watch_delay > 0s) co_await sleep_for(watch_delay, answered);
  while (co_await sleep_for(100ms, answered) == Wake::elapsed)
    if (net::has_client_left(*request)) stop.request_stop();
}

net::ServerResponse answer_under_ceiling(const std::function<net::ServerResponse()>& work) {
  // A failed allocation is caught here, because the caller must still await its tasks.
  try {
    auto response = under_ceiling(answering_bytes_base + resident_bytes(), std::cref(work));
    return response ? *std::move(response) : error_answer(500, response.error().message());
  } catch (const std::bad_alloc&) {
    return error_answer(503, "short of memory, try again later");
  }
}

Task<net::ServerResponse> evaluate_request(std::shared_ptr<const EvaluatingRoute> route,
                                           net::ServerRequest request) {
  WaitingText body;
  if (route->rules.body_bytes_max > 0) {
    const Result<> read = co_await body.read(request.body.get(), route->rules.body_bytes_max);
    if (!read) co_return error_answer(body.lacks_room() ? 503 : 400, read.error().message());
  }
  const auto work = [&](const StopToken& stop) {
    return route->run({request.path, request.query, body.text(), stop});
  };
  co_return co_await answer_in_turn(route->turns, &request, route->evaluations.program_stop, work);
}

struct PageRoute {
  ClientEvaluations::Page answer;
  AnyExecutor turns;
  StopToken program_stop;
  mutable std::atomic<int> waiting = 0;
};

Task<net::ServerResponse> show_page(std::shared_ptr<const PageRoute> route,
                                    net::ServerRequest request) {
  // A client that half-closes its connection after the request looks as if it had left. So requests
  // are only cancelled for that if others are waiting or the work takes long.
  const Duration watch_delay = route->waiting++ > 0 ? 0s : 2s;
  const auto work = [&](const StopToken& stop) {
    --route->waiting;
    if (stop.stop_requested()) return error_answer(503, "the request was stopped");
    return route->answer(request, stop);
  };
  co_return co_await answer_in_turn(route->turns, &request, route->program_stop, work, watch_delay);
}

}  // namespace

Task<net::ServerResponse> answer_in_turn(AnyExecutor turns, const net::ServerRequest* request,
                                         StopToken program_stop,
                                         std::function<net::ServerResponse(const StopToken&)> work,
                                         Duration watch_delay) {
  StopSource stop;
  const auto on_end = std::make_shared<std::stop_callback<std::function<void()>>>(
      program_stop, [stop]() mutable { stop.request_stop(); });
  StopSource answered;
  TaskGroup watching(co_await boost::asio::this_coro::executor, TaskGroup::Strands::shared);
  watching.spawn(stop_when_client_leaves(request, watch_delay, answered.get_token(), stop));
  net::ServerResponse response = co_await run_blocking(
      turns, [&] { return answer_under_ceiling([&] { return work(stop.get_token()); }); });
  answered.request_stop();
  co_await watching.join();
  // A streamed body also ends at shutdown. Writing it fails by itself if the client has left.
  if (response.stream) {
    response.stream = [on_end, stream = std::move(response.stream)](
                          std::shared_ptr<net::BodyWriter> out) { return stream(std::move(out)); };
  }
  co_return response;
}

net::Handler ClientEvaluations::page(Page answer) const {
  const auto route = std::make_shared<const PageRoute>(
      std::move(answer), boost::asio::make_strand(blocking), program_stop);
  return [route](net::ServerRequest request) { return show_page(route, std::move(request)); };
}

net::Handler ClientEvaluations::handler(Rules rules, Work work) const {
  const auto route = std::make_shared<const EvaluatingRoute>(*this, rules, std::move(work),
                                                             boost::asio::make_strand(blocking));
  return
      [route](net::ServerRequest request) { return evaluate_request(route, std::move(request)); };
}

}  // namespace alloy::pages

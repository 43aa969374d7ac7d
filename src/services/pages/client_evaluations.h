// Makes the handlers of routes that evaluate a text from a client. Each request gets one budget,
// which also ends when the client leaves or the program stops.
#pragma once

#include <functional>
#include <string_view>

#include "base/clock.h"
#include "base/executor.h"
#include "net/http/http_message.h"
#include "text/evaluation_budget.h"

namespace alloy::pages {

// The limits for evaluating a few blocks or a selector.
inline constexpr EvaluationLimits snippet_limits = {.steps = 1'000'000, .bytes = 16 << 20};

// Runs `work` on `turns`, a strand for blocking work, under a ceiling of memory. Its stop is
// requested when the program stops, or when the client has left and `watch_delay` is over, also
// while it waits for its turn. The request must outlive the task.
Task<net::ServerResponse> answer_in_turn(AnyExecutor turns, const net::ServerRequest* request,
                                         StopToken program_stop,
                                         std::function<net::ServerResponse(const StopToken&)> work,
                                         Duration watch_delay = {});

struct ClientEvaluations {
  AnyExecutor blocking;
  Clock& clock;
  StopToken program_stop;

  struct Rules {
    EvaluationLimits limits;
    Duration time_max{};
    size_t body_bytes_max = 0;
    // If false, the budget's error replaces the result once the budget is spent.
    bool reports_refusal = false;
  };
  struct Text {
    std::string_view path;  // The request owns the path, query and body.
    std::string_view query;
    std::string_view body;
    const StopToken& stop;  // The stop token of the evaluation budget.
  };
  // The function may block. `budget` is also installed as the thread's budget.
  using Work = std::function<Result<net::ServerResponse>(Text text, EvaluationBudget& budget)>;

  // The handler runs one request at a time, so that its limits also hold for many clients together.
  net::Handler handler(Rules rules, Work work) const;

  // The handler of a page that takes no input, but whose work grows with the configuration. Its
  // requests run one at a time too, and are skipped if their client has left meanwhile.
  using Page = std::function<net::ServerResponse(const net::ServerRequest&, const StopToken&)>;
  net::Handler page(Page answer) const;
};

}  // namespace alloy::pages

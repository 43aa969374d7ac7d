// Answers the differential test of OTTL (ottl/differential_test.go) over standard input and output:
// a request is "<context> <bytes>\n" and that many bytes, which are a statement, a zero byte, a
// condition or nothing, a zero byte and an encoded OTLP request; an answer is "<status> <bytes>\n"
// and that many bytes. If a signal is given for the context, the context is inferred.
//
// The status is "ok" with the telemetry as the statement left it, "invalid" if it does not compile,
// or "failed" if it failed while it ran.
#include <algorithm>
#include <cstdio>
#include <string>

#include "base/clock.h"
#include "ottl/program.h"

namespace {

using namespace alloy;

struct Answer {
  std::string status;
  std::string text;
};

otlp::Signal signal_of(ottl::Level level) {
  using enum ottl::Level;
  if (level == span || level == spanevent) return otlp::Signal::traces;
  return level == metric || level == datapoint ? otlp::Signal::metrics : otlp::Signal::logs;
}

// Takes what is before the next zero byte.
std::string take_text(std::string_view& request) {
  const size_t end = std::min(request.find('\0'), request.size());
  std::string text(request.substr(0, end));
  request.remove_prefix(std::min(end + 1, request.size()));
  return text;
}

Answer answer_to(std::string_view context_name, std::string_view request) {
  const auto level = ottl::level_named(context_name);
  const otlp::Signal signal = level                       ? signal_of(*level)
                              : context_name == "traces"  ? otlp::Signal::traces
                              : context_name == "metrics" ? otlp::Signal::metrics
                                                          : otlp::Signal::logs;
  ottl::Source source{
      .signal = signal, .context = level, .statements = {take_text(request)}, .conditions = {}};
  if (std::string condition = take_text(request); !condition.empty()) {
    source.conditions.push_back(std::move(condition));
  }
  const auto group = ottl::Group::compile(source);
  if (!group) return {"invalid", group.error().message()};
  Scratch scratch;
  ottl::Telemetry telemetry(signal, request, scratch);
  ottl::Context context{.scratch = scratch, .clock = real_clock()};
  const Logger logger;
  ottl::Tally tally(logger);
  const auto run = [&](ottl::Context& item) -> Result<ottl::Verdict> {
    TRY(group->run(item, ottl::ErrorMode::propagate, tally));
    return ottl::Verdict::keep;
  };
  const auto done = telemetry.visit(group->level(), context, run);
  if (!done) return {"failed", done.error().message()};
  Answer answer{"ok", ""};
  telemetry.append_to(answer.text);
  return answer;
}

bool read_request(std::string& context, std::string& request) {
  char word[16];
  size_t size = 0;
  if (std::scanf("%15s %zu", word, &size) != 2 || std::getchar() != '\n') return false;
  context = word;
  request.resize(size);
  return std::fread(request.data(), 1, size, stdin) == size;
}

}  // namespace

int main() {
  std::string context;
  std::string request;
  while (read_request(context, request)) {
    const Answer answer = answer_to(context, request);
    std::printf("%s %zu\n", answer.status.c_str(), answer.text.size());
    std::fwrite(answer.text.data(), 1, answer.text.size(), stdout);
    std::fflush(stdout);
  }
  return 0;
}

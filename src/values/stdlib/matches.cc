#include "values/stdlib/matches.h"

#include <algorithm>
#include <future>
#include <semaphore>

#include <re2/re2.h>

#include "base/system/thread.h"
#include "base/system/thread_time.h"
#include "base/text.h"
#include "text/patterns/compile_pattern.h"

namespace alloy::stdlib {
namespace {

constexpr Duration time_between_looks = 20ms;
constexpr Duration time_per_step = std::chrono::nanoseconds(500);

}  // namespace

struct Matches::Search {
  Pattern pattern;
  Wanted wanted;
  size_t groups;
  std::string_view text;  // Points to the caller's text or to `copy`.
  std::string copy = {};  // Only used by a search on a separate thread.
  size_t from = 0;
  size_t last_end = SIZE_MAX;

  // The next fields hold the results of one round of the search.
  size_t count = 0;
  std::vector<re2::StringPiece> found = {};
  uint64_t steps = 0;

  bool has_ended() const { return from > text.size(); }

  void find_one() {
    found.resize((count + 1) * groups);
    re2::StringPiece* const match = found.data() + (count * groups);
    const size_t start = std::exchange(from, SIZE_MAX);
    if (!pattern->Match({text.data(), text.size()}, start, text.size(), RE2::UNANCHORED, match,
                        static_cast<int>(groups)))
      return;
    ++count;
    if (wanted != Wanted::all) return;
    const auto begin = static_cast<size_t>(match->data() - text.data());
    from = begin + match->size();
    const bool touches_last = std::exchange(last_end, from) == begin;
    if (!match->empty()) return;
    std::string_view rest = text.substr(from);
    if (!rest.empty()) next_code_point(rest);
    from = std::max(from + 1, text.size() - rest.size());
    // An empty match directly behind another match doesn't count.
    if (touches_last) --count;
  }

  // A large regex seldom nears its worst case, so it is charged for the CPU time it really took.
  void find_first() {
    constexpr uint64_t unmeasured_steps = 256;
    steps = search_steps_max(*pattern, text.size());
    if (steps <= unmeasured_steps) return find_one();
    const Duration before = cpu_time_of_thread();
    find_one();
    steps = std::clamp<uint64_t>((cpu_time_of_thread() - before) / time_per_step, unmeasured_steps,
                                 steps);
  }

  // Each match may look at the whole rest of the text, and only the time tells whether it has.
  void run_round() {
    constexpr size_t found_max = 4096;
    constexpr size_t short_bytes = 256;
    count = 0;
    steps = 0;
    if (from == 0) return find_first();
    if (text.size() <= short_bytes) return find_one();
    const Duration before = cpu_time_of_thread();
    const auto end = std::chrono::steady_clock::now() + time_between_looks;
    while (!has_ended() && count * groups < found_max && std::chrono::steady_clock::now() < end)
      find_one();
    steps = (cpu_time_of_thread() - before) / time_per_step;
  }
};

Matches::Matches(Pattern pattern, std::string_view text, Wanted wanted, EvaluationBudget& budget)
    : search_(std::make_shared<Search>(std::move(pattern), wanted, 0, text)), budget_(budget) {
  const RE2& compiled = *search_->pattern;
  if (wanted != Wanted::existence) search_->groups = compiled.NumberOfCapturingGroups() + 1;
  if (allows_search(budget, compiled, text.size()) && may_search_long(compiled, text.size()))
    search_->text = search_->copy = text;
}

bool Matches::next() {
  if (!budget_.take_steps(search_->groups > 0 ? 4 + search_->groups : 0)) return false;
  while (taken_ == search_->count) {
    if (search_->has_ended()) return false;
    taken_ = 0;
    if (search_->copy.empty()) {
      search_->run_round();
    } else if (!search_aside()) {
      return false;
    }
    if (!budget_.take_steps(search_->steps) ||
        !allows_search(budget_, *search_->pattern,
                       search_->text.size() - std::min(search_->from, search_->text.size())))
      return false;
  }
  ++taken_;
  return true;
}

// Returns false if the budget ends first. The worker thread then owns the search.
bool Matches::search_aside() {
  // Abandoned searches must neither pile up threads nor delay a load, so only four get a thread.
  static std::counting_semaphore<> places(4);
  if (!places.try_acquire()) {
    search_->run_round();
    return true;
  }
  std::packaged_task<void()> round([search = search_] { search->run_round(); });
  std::future<void> done = round.get_future();
  auto thread = start_thread([round = std::move(round)]() mutable {
    round();
    places.release();
  });
  if (!thread) {
    places.release();
    search_->run_round();
    return true;
  }
  while (done.wait_for(time_between_looks) == std::future_status::timeout) {
    if (budget_.look()) continue;
    thread->detach();
    return false;
  }
  thread->join();
  done.get();  // A failed allocation reaches the caller, as it would without the thread.
  return true;
}

size_t Matches::begin() const {
  return static_cast<size_t>(group(0).data() - search_->text.data());
}

std::string_view Matches::group(size_t number) const {
  const re2::StringPiece& found = search_->found[((taken_ - 1) * search_->groups) + number];
  return {found.data(), found.size()};
}

}  // namespace alloy::stdlib

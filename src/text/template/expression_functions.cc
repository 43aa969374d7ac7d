// Functions with regular expressions. Those of a template are compiled again and again, so the
// last ones are remembered.
#include <algorithm>
#include <list>
#include <optional>
#include <utility>

#include "base/mutex.h"
#include "base/system/thread_time.h"
#include "text/evaluation_budget.h"
#include "text/patterns/search_expression.h"
#include "text/template/growth.h"

namespace alloy::go_template {
namespace {

constexpr size_t remembered_max = 64;

// Time spent compiling patterns. The executor collects it after each call, as functions can't reach
// it.
thread_local Duration unpaid_compiling_time{};

std::optional<SearchExpression> compiled(const std::string& source, Failure& failure) {
  struct RememberedExpressions {
    Mutex mutex;
    std::list<SearchExpression> all GUARDED_BY(mutex);
  };
  static RememberedExpressions remembered;
  {
    const MutexLock lock(remembered.mutex);
    for (const SearchExpression& known : remembered.all) {
      if (known.source() == source) return known;
    }
  }
  // Compiling needs a budget: the pattern may come from a log line, and the template's steps are
  // only charged afterwards.
  EvaluationBudget own;
  const ThreadBudget charged(ThreadBudget::current() != nullptr ? ThreadBudget::current() : &own);
  const Duration before = cpu_time_of_thread();
  auto made = SearchExpression::create(source);
  unpaid_compiling_time += cpu_time_of_thread() - before;
  if (!made) {
    failure(made.error().message());
    return std::nullopt;
  }
  const MutexLock lock(remembered.mutex);
  remembered.all.push_front(*made);
  if (remembered.all.size() > remembered_max) remembered.all.pop_back();
  return *made;
}

bool must_match(Arguments in, Value& out, Failure& failure) {
  const auto expression = compiled(in[0].as_text(), failure);
  if (!expression) return false;
  out = Value::boolean(expression->matches(in[1].as_text()));
  return true;
}
bool match(Arguments in, Value& out, Failure&) {
  Failure unused;
  if (!must_match(in, out, unused)) out = Value::boolean(false);
  return true;
}

bool find_all(Arguments in, Value& out, Failure& failure) {
  const auto expression = compiled(in[0].as_text(), failure);
  if (!expression) return false;
  std::vector<std::string> found;
  expression->for_each_match(in[1].as_text(), in[2].as_integer().value,
                             [&](auto groups) { found.emplace_back(groups[0]); });
  out = Value::texts(found);
  return true;
}

bool find(Arguments in, Value& out, Failure& failure) {
  const auto expression = compiled(in[0].as_text(), failure);
  if (!expression) return false;
  std::string found;
  expression->for_each_match(in[1].as_text(), 1, [&](auto groups) { found = groups[0]; });
  out = Value::text(std::move(found));
  return true;
}

template <bool is_literal>
bool replace_all(Arguments in, Value& out, Failure& failure) {
  const auto expression = compiled(in[0].as_text(), failure);
  if (!expression) return false;
  out = Value::text(expression->replace_all(in[1].as_text(), in[2].as_text(), is_literal));
  return true;
}

// As in regexp.Split, an empty match at the very beginning doesn't split.
bool split(Arguments in, Value& out, Failure& failure) {
  const auto expression = compiled(in[0].as_text(), failure);
  if (!expression) return false;
  const std::string& text = in[1].as_text();
  const int64_t count = in[2].as_integer().value;
  std::vector<std::string> parts;
  if (count == 0) {
    out = Value::texts(parts);
    return true;
  }
  const char* start = text.data();
  const char* match_start = start;
  bool is_full = false;
  if (!in[0].as_text().empty() && text.empty()) {
    out = Value::texts({""});
    return true;
  }
  expression->for_each_match(text, count, [&](auto groups) {
    if (is_full || (count > 0 && static_cast<int64_t>(parts.size()) == count - 1)) {
      is_full = true;
      return;
    }
    match_start = groups[0].data();
    const char* end = match_start + groups[0].size();
    if (end != text.data()) parts.emplace_back(start, match_start);
    start = end;
  });
  // Adds the text after the last match, unless that match is an empty one at the end.
  const char* const end = text.data() + text.size();
  if (match_start != end || text.empty()) parts.emplace_back(start, end);
  out = Value::texts(parts);
  return true;
}

bool quote_meta(Arguments in, Value& out, Failure&) {
  out = Value::text(quote_regexp(in[0].as_text()));
  return true;
}

}  // namespace

size_t take_compiling_steps() {
  return std::exchange(unpaid_compiling_time, {}) / std::chrono::microseconds(4);
}

size_t growth_of_replacement(Arguments in) {
  constexpr size_t harmless_bytes = 16 << 10;
  const std::string& text = in[1].as_text();
  const std::string& replacement = in[2].as_text();
  if ((text.size() + 1) * replacement.size() <= harmless_bytes) return 0;
  Failure ignored;
  const auto expression = compiled(in[0].as_text(), ignored);
  if (!expression) return 0;
  // In the worst case, each `$` in the replacement expands to the whole match.
  const auto references = static_cast<size_t>(std::ranges::count(replacement, '$'));
  size_t bytes = 0;
  expression->for_each_match(
      text, -1, [&](auto groups) { bytes += replacement.size() + references * groups[0].size(); });
  return bytes;
}

const Function expression_functions[] = {
    {"mustRegexFind", "ss", find},
    {"mustRegexFindAll", "ssi", find_all},
    {"mustRegexMatch", "ss", must_match},
    {"mustRegexReplaceAll", "sss", replace_all<false>},
    {"mustRegexReplaceAllLiteral", "sss", replace_all<true>},
    {"mustRegexSplit", "ssi", split},
    {"regexFind", "ss", find},
    {"regexFindAll", "ssi", find_all},
    {"regexMatch", "ss", match},
    {"regexQuoteMeta", "s", quote_meta},
    {"regexReplaceAll", "sss", replace_all<false>},
    {"regexReplaceAllLiteral", "sss", replace_all<true>},
    {"regexSplit", "ssi", split},
    {},
};

}  // namespace alloy::go_template

#include "components/shared/rules/query_matchers.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text.h"
#include "signals/metrics/query_reader.h"

namespace alloy::rules {

Result<std::string> add_matchers(std::string_view query, const std::vector<QueryMatcher>& matchers,
                                 QueryLanguage language) {
  if (matchers.empty()) return std::string(query);
  const bool is_promql = language == QueryLanguage::promql;
  std::string out;
  while (!query.empty()) {
    TRY(const QueryToken token, take_query_token(query, language));
    if (token.kind != QueryToken::Kind::selector) {
      out += token.text;
      continue;
    }
    std::vector<std::string> all;
    for (const QueryToken::Matcher& own : token.matchers) {
      if (own.operation.empty()) {
        all.emplace_back(own.written_name);
      } else if (std::ranges::count(matchers, own.name, &QueryMatcher::name) == 0) {
        all.push_back(fmt::format("{}{}{}", own.written_name, own.operation, quote(own.value)));
      }
    }
    for (const QueryMatcher& matcher : matchers)
      all.push_back(matcher.name + matcher.match_type + quote(matcher.value));
    if (is_promql) std::ranges::sort(all);
    out += fmt::format("{}{{{}}}", token.name, fmt::join(all, is_promql ? "," : ", "));
  }
  return out;
}

Result<> check_logql(std::string_view query) {
  bool has_selector = false;
  bool follows_word = false;
  for (std::string_view rest = query; !rest.empty();) {
    TRY(const QueryToken token, take_query_token(rest, QueryLanguage::logql));
    using enum QueryToken::Kind;
    if (token.kind == selector && follows_word) return fail("syntax error: unexpected {");
    has_selector |= token.kind == selector;
    if (token.kind != blank) follows_word = token.kind == word;
  }
  if (!has_selector && !query.contains("vector("))
    return fail("syntax error: a query without a selector of streams");
  return {};
}

}  // namespace alloy::rules

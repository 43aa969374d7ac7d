#include "components/otelcol/processor/redaction/redis_commands.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "text/go_strings.h"

namespace alloy::otelcol::redaction {
namespace {

using Words = std::vector<std::string_view>;

// Says which arguments of some commands are values to hide. Arguments are counted from 1.
struct RedisRule {
  enum class Others : uint8_t {
    stay,    // Only `first` is a value.
    go,      // One "?" replaces all arguments from `first` on.
    repeat,  // Every `step`-th argument from `first` on is a value.
  };

  std::string_view commands;  // Each name has a blank before and after it.
  size_t first = 0;
  Others others = Others::stay;
  size_t step = 0;
  std::string_view options = {};  // Words that may follow the key, and aren't counted.
};

// The commands are described at redis.io/docs/latest/commands.
constexpr RedisRule redis_rules[] = {
    {" AUTH HELLO MIGRATE ", 1, RedisRule::Others::go},
    {" ACL GEODIST GEOHASH GEOPOS LPUSH LPUSHX RPUSH RPUSHX SADD SREM ZREM ", 2,
     RedisRule::Others::go},
    {" APPEND GEORADIUSBYMEMBER GETSET SET SETNX SISMEMBER ZRANK ZREVRANK ZSCORE ", 2},
    {" HSETNX LREM LSET PSETEX RESTORE SETBIT SETEX SETRANGE SMOVE ZINCRBY ", 3},
    {" LINSERT ", 4},
    {" MSET MSETNX ", 2, RedisRule::Others::repeat, 2},
    {" HMSET HSET CONFIG|SET ", 3, RedisRule::Others::repeat, 2},
    {" ZADD ", 3, RedisRule::Others::repeat, 2, " NX XX GT LT CH INCR "},
    {" GEOADD ", 4, RedisRule::Others::repeat, 3, " NX XX CH "},
    {" SENTINEL|SET SENTINEL|CONFIG ", 4, RedisRule::Others::repeat, 2},
};

bool is_listed(std::string_view list, std::string_view word) {
  return !word.contains(' ') && list.contains(' ' + to_upper(word) + ' ');
}

// Returns the end of the word that begins at `at`. Blanks and line breaks in double quotes belong
// to it. Single quotes only count around a whole word in one line, since they may be apostrophes.
size_t end_of_redis_word(std::string_view text, size_t at) {
  if (text[at] == '\'') {
    size_t end = at + 1;
    while (end < text.size() && text[end] != '\'' && text[end] != '\n') {
      end += text.substr(end).starts_with("\\'") ? 2 : 1;
    }
    if (end < text.size() && text[end] == '\'') at = end;
  }
  bool is_quoted = false;
  for (; at < text.size(); ++at) {
    const std::string_view pair = text.substr(at, 2);
    if (pair == "\\\"" || pair == "\\\\") {
      ++at;
    } else if (text[at] == '"') {
      is_quoted = !is_quoted;
    } else if (!is_quoted && (text[at] == ' ' || text[at] == '\n' || pair == "\r\n")) {
      break;
    }
  }
  return at;
}

// Takes the words of the first line.
Words take_redis_command(std::string_view& text) {
  Words words;
  size_t at = 0;
  while ((at = text.find_first_not_of(" \t\r", at)) < text.size() && text[at] != '\n') {
    // A tab only separates the command from its arguments; later it may be a part of a value.
    const size_t end = words.empty() ? std::min(text.find_first_of(" \t\r\n", at), text.size())
                                     : end_of_redis_word(text, at);
    words.push_back(text.substr(at, end - at));
    at = end;
  }
  text.remove_prefix(at < text.size() ? at + 1 : text.size());
  return words;
}

void hide_values(Words& words) {
  if (words.size() < 2) return;
  if (to_upper(words[0]) == "BITFIELD") {  // The syntax is BITFIELD key SET type offset value ...
    for (size_t i = 2; i + 3 < words.size(); ++i) {
      if (to_upper(words[i]) == "SET") words[i + 3] = "?";
    }
    return;
  }
  const std::string command = ' ' + to_upper(words[0]) + ' ';
  const std::string with_subcommand = ' ' + to_upper(fmt::format("{}|{} ", words[0], words[1]));
  const auto* rule = std::ranges::find_if(redis_rules, [&](const RedisRule& each) {
    return each.commands.contains(command) || each.commands.contains(with_subcommand);
  });
  if (rule == std::end(redis_rules)) return;
  size_t options = 0;
  while (2 + options < words.size() && is_listed(rule->options, words[2 + options])) ++options;
  for (size_t i = rule->first + options; i < words.size(); i += rule->step) {
    words[i] = "?";
    if (rule->others == RedisRule::Others::go) words.resize(i + 1);
    if (rule->others != RedisRule::Others::repeat) break;
  }
}

}  // namespace

std::string sanitize_redis(std::string_view commands) {
  std::string result;
  while (!commands.empty()) {
    Words words = take_redis_command(commands);
    if (words.empty()) continue;
    hide_values(words);
    if (!result.empty()) result += '\n';
    fmt::format_to(std::back_inserter(result), "{}", fmt::join(words, " "));
  }
  return result;
}

}  // namespace alloy::otelcol::redaction

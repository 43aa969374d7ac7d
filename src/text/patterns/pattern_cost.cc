#include "text/patterns/pattern_cost.h"

#include <algorithm>
#include <charconv>

#include "text/evaluation_budget.h"

namespace alloy {
namespace {

constexpr uint64_t steps_per_compilation = 100;
constexpr uint64_t repeat_max = 1000;

// RE2 limits the size of a program, but not that of the tree from which it is made.
PatternCost parsing_cost(std::string_view source) {
  constexpr uint64_t node_bytes = 128;
  constexpr uint64_t unicode_class_bytes = 40 << 10;
  constexpr uint64_t folded_range_steps = 500;
  const bool may_fold_case = source.contains("(?") && source.contains('i');
  PatternCost cost{.bytes = source.size() * node_bytes, .steps = steps_per_compilation};
  size_t name_end = 0;
  for (size_t i = 0; i + 1 < source.size(); ++i) {
    const char next = source[i + 1];
    if (source[i] == '\\' && (next == 'p' || next == 'P')) {
      cost.bytes += unicode_class_bytes;
    } else if (source[i] == '{' || source[i] == ',') {
      uint64_t count = 0;
      std::from_chars(source.data() + i + 1, source.data() + source.size(), count);
      cost.bytes += std::min(count, repeat_max) * node_bytes;
    } else if (source[i] == '[' && next == ':') {
      // This may begin a class such as [:alpha:], and RE2 searches for its end each time.
      if (name_end < i + 2) name_end = std::min(source.find(":]", i + 2), source.size());
      cost.steps += (name_end - i) / EvaluationBudget::bytes_per_step;
    } else if (source[i] == '-' && may_fold_case && (next == '\\' || (next & 0x80) != 0)) {
      cost.steps += folded_range_steps;
    }
  }
  cost.steps += cost.bytes / 64;
  return cost;
}

struct Repeat {
  uint64_t least = 0;
  uint64_t most = 0;
};

// Reads "2,5}". Any other text repeats nothing.
Repeat read_repeat(std::string_view text) {
  Repeat repeat;
  const char* const end = text.data() + text.size();
  const char* const next = std::from_chars(text.data(), end, repeat.least).ptr;
  if (next != end && *next == ',') std::from_chars(next + 1, end, repeat.most);
  repeat.least = std::min(repeat.least, repeat_max);
  repeat.most = std::clamp(repeat.most, repeat.least, repeat_max);
  return repeat;
}

// For each optional part, RE2's Prog::MarkDominator() goes through all others that end in the same
// place. That is taken to be all of them, as in a?a?a? or a.*|b.*|c.*.
uint64_t flattening_steps(std::string_view source) {
  constexpr uint64_t pairs_per_step = 600;
  constexpr uint64_t optional_parts_max = 2'000'000;  // No RE2 program has more optional parts.
  uint64_t optional = 0;
  uint64_t alternatives = 0;
  uint64_t copies_of_group = 1;
  char before = 0;
  for (size_t i = 0; i < source.size(); ++i) {
    const char c = source[i];
    if (c == '\\') {
      ++i;
    } else if (c == '{') {
      const Repeat repeat = read_repeat(source.substr(i + 1));
      optional += std::max<uint64_t>(repeat.most - repeat.least, 1);
      if (before == ')')
        copies_of_group =
            std::min(copies_of_group * std::max<uint64_t>(repeat.most, 1), repeat_max);
    } else if (c == '|') {
      ++alternatives;
    } else if (c == '*' || c == '+' || (c == '?' && before != '(') || (c == ')' && before == '|')) {
      ++optional;
    }
    before = c;
  }
  // An alternative that is a prefix of another one counts as optional; in lists of names, few are.
  optional = std::min(optional + alternatives / 4, optional_parts_max);
  return optional * std::min(optional * copies_of_group, optional_parts_max) / pairs_per_step;
}

}  // namespace

PatternCost estimate_cost(std::string_view source) {
  PatternCost cost = parsing_cost(source);
  cost.steps += flattening_steps(source);
  return cost;
}

bool may_fill_its_cache(std::string_view source) {
  constexpr uint64_t long_repeat_min = 8;
  for (size_t at = source.find('{'); at != std::string_view::npos; at = source.find('{', at + 1))
    if (read_repeat(source.substr(at + 1)).most >= long_repeat_min) return true;
  return false;
}

}  // namespace alloy

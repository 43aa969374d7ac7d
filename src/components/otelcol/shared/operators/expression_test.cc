#include "components/otelcol/shared/operators/expression.h"

#include <doctest/doctest.h>

#include "base/testing/large_test.h"

namespace alloy::otelcol::operators {
namespace {

// Evaluates an expression for a record. Returns the result as text, or the error.
std::string result_of(std::string_view text) {
  Scratch scratch;
  Entry entry;
  entry.body = AnyValue::text("error: disk full");
  entry.attributes.push_back(scratch, {"level", AnyValue::text("warn")});
  entry.time_ns = 1'750'000'000'500'000'000;      // Sunday, 2025-06-15T15:06:40.5Z
  entry.observed_ns = 1'750'005'400'500'000'000;  // 90 minutes later
  const auto expression = Expression::compile(text);
  if (!expression) return expression.error().message();
  const auto value = expression->evaluate(entry, scratch);
  return value ? value->to_text() : value.error().message();
}

}  // namespace

TEST_CASE("expressions see a record") {
  CHECK(result_of("body startsWith 'error' and attributes.level in ['warn', 'error']") == "true");
  CHECK(result_of("attributes.nothing?.more ?? attributes['level']") == "warn");
  CHECK(result_of("attributes.nothing?.[0] ?? 'none'") == "none");
  CHECK(result_of("body | split(':') | first() | upper()") == "ERROR");
}

TEST_CASE("expressions name values and choose") {
  CHECK(result_of("let x = 5; let y = x * 2; y + x") == "15");
  CHECK(result_of("map([1, 2], {let twice = # * 2; twice + #index})") == "[2,5]");
  CHECK(result_of("if 1 > 2 { 'a' } else if 2 > 1 { 'b' } else { 'c' }") == "b");
  CHECK(result_of("0b11 + 0o17 + 0xff + 1_000") == "1273");
  CHECK(result_of("let x 5; x").contains("unexpected token \"5\""));
}

TEST_CASE("a chain of operators or members has a limit, since it is as deep as it is long" *
          large_test()) {
  const auto chain = [](std::string_view link, int count) {
    std::string text = "len(body)";
    while (count-- > 0) text += link;
    return result_of(text);
  };
  // The frames of a build with sanitizers are too large for the longest chain.
  CHECK(chain("+1", 1000) == "1016");
  for (const char* link : {"+1", ".a", "[0]", "|abs()", " or true"})
    CHECK(chain(link, 100'000).contains("more than 5000 operators and members"));
}

TEST_CASE("a chain of comparisons holds if each of them does") {
  CHECK(result_of("3 < len(body) <= 16") == "true");
  CHECK(result_of("3 < len(body) < 16") == "false");
  CHECK(result_of("1 < 2 < 3 > 2 == true") == "true");
  CHECK(result_of("2 < 1 < attributes.nothing") == "false");
}

TEST_CASE("expressions have comments, sequences and names anywhere") {
  CHECK(result_of("1 /* one */ + // two\n 2 // three") == "3");
  CHECK(result_of("'// no /* comment'") == "// no /* comment");
  CHECK(result_of("1 /* 2") == "unclosed comment at position 2");
  CHECK(result_of("1; 2; 3;") == "3");
  CHECK(result_of("map(split(body, ' '), let w = #; len(w))") == "[6,4,4]");
  CHECK(result_of("let größe = false; größe ?: max(1, [2, [3]],) + len({a: 1,})") == "4");
  CHECK(result_of("1 not") == "unexpected end at position 5");
}

TEST_CASE("a missing value ends a whole optional chain") {
  CHECK(result_of("attributes.nothing?.a.b[0][1:].Year() ?? 'none'") == "none");
  CHECK(result_of("attributes?.nothing.b") == "cannot fetch b from nil");
}

TEST_CASE("expressions convert as Go does") {
  CHECK(result_of("string([1, 'a', {b: 2.5}, nil])") == "[1 a map[b:2.5] <nil>]");
  CHECK(result_of("[int('+5'), float('1e3'), [7, 8][1.0], 'ab'[1], len(b'\\xff')]") ==
        "[5,1000,8,98,1]");
  CHECK(result_of("groupBy(1..4, # % 2)[0]") == "[2,4]");
  CHECK(result_of("trim('äöbä', 'ä')") == "öb");
  CHECK(result_of("splitAfter('a,', ',')") == R"(["a,",""])");
  CHECK(result_of(R"('\101\xe4\u{1F600}\U000000e4' + `a``b`)") == "Aä😀äa`b");
}

TEST_CASE("expressions work on lists and maps") {
  CHECK(result_of("reduce([1, 2, 3], #acc + #, 10)") == "16");
  CHECK(result_of("reduce([1, 2, 3], #acc * #)") == "6");
  CHECK(result_of("sum([1, 2]) + mean(1, 2) + median([3, 1, 2])") == "6.5");
  CHECK(result_of("sum([{a: 1}, {a: 2}], .a)") == "3");
  CHECK(result_of("sortBy([{a: 2}, {a: 1}], .a) | map(.a)") == "[1,2]");
  CHECK(result_of("sort(['b', 'c', 'a'], 'desc')") == R"(["c","b","a"])");
  CHECK(result_of("groupBy(1..4, # % 2 == 0 ? 'even' : 'odd')") == R"({"even":[2,4],"odd":[1,3]})");
  CHECK(result_of("[findIndex([1, 2, 3], # > 1), findLast([1, 2, 3], # < 3)]") == "[1,2]");
  CHECK(result_of("uniq(concat([1, 2], flatten([2, [3, [1]]])))") == "[1,2,3]");
  CHECK(result_of("fromPairs(toPairs({a: 1, b: 'x'}))") == R"({"a":1,"b":"x"})");
  CHECK(result_of("reverse(take(values({a: 1, b: 2, c: 3}), 2))") == "[2,1]");
  CHECK(result_of("sort([1, 'a'])") == "expected int, but got string");
}

TEST_CASE("expressions refuse escapes that mean nothing") {
  CHECK(result_of(R"('\x41\u00e4\\d\'\"')") == R"(Aä\d'")");
  CHECK(result_of(R"(`\d`)") == R"(\d)");
  for (const std::string_view text : {R"('id=\d+')", R"('\x4')", R"('\xg0')", R"('\u00e')"}) {
    CAPTURE(text);
    CHECK(result_of(text).contains("invalid char escape"));
  }
}

TEST_CASE("expressions work on texts and bits") {
  CHECK(result_of("splitAfter('a,b,c', ',', 2)") == R"(["a,","b,c"])");
  CHECK(result_of("repeat('ab', 2)") == "abab");
  CHECK(result_of("replace('aaa', 'a', 'b', 2) + trimPrefix(' c')") == "bbac");
  CHECK(result_of(R"(toJSON({a: [1, 'x: {"'], b: {}}))") ==
        "{\n  \"a\": [\n    1,\n    \"x: {\\\"\"\n  ],\n  \"b\": {}\n}");
  CHECK(result_of("[abs(-5), log2(8), round(1.5)]") == "[5,3,2]");
  CHECK(result_of("repeat('ab', 1000000000)") == "memory budget exceeded");
  CHECK(result_of("[bitand(6, 3), bitor(6, 3), bitxor(6, 3), bitnot(0)]") == "[2,7,5,-1]");
  CHECK(result_of("[bitshl(1, 3), bitshr(-8, 1), bitshl(1, 64)]") == "[8,-4,0]");
}

TEST_CASE("an expression pays for what it makes and reads" * large_test()) {
  for (const std::string text :
       {"count(1..100000, count(1..100000, # > 0) > 0)", "map(w, a)", "join(w, a)",
        "replace(a, 'a', a)", "count(w, # in w)", "reduce(1..40, #acc + #acc, a)",
        "reduce(1..40, [#acc, #acc], a)"}) {
    CAPTURE(text);
    CHECK(result_of("let a = repeat('a', 600000); let w = split(a, ''); " + text) ==
          "the expression makes and reads more than 128 MiB");
  }
}

TEST_CASE("expressions take times apart") {
  CHECK(result_of("[timestamp.Year(), timestamp.Month(), timestamp.Day(), timestamp.Hour(), "
                  "timestamp.Minute(), timestamp.Second(), timestamp.Weekday(), "
                  "timestamp.YearDay()]") == "[2025,6,15,15,6,40,0,166]");
  CHECK(result_of("[timestamp.Unix(), timestamp.UnixMilli()]") == "[1750000000,1750000000500]");
  CHECK(result_of("let t = timestamp; map([t], #.Nanosecond())") == "[500000000]");
  CHECK(result_of("timestamp.In(timezone('Europe/Berlin')).Format('15:04 MST')") == "17:06 CEST");
  CHECK(result_of("date('2023-08-14').YearDay()") == "226");
  CHECK(result_of("date('2023-08-14T01:00:00+02:00').Unix()") == "1691967600");
  CHECK(result_of("date('14.8.2023', '2.1.2006', 'Europe/Berlin').Unix()") == "1691964000");
  CHECK(result_of("date(timezone('Europe/Berlin'), '2023-08-14 00:00:00').Unix()") == "1691964000");
  CHECK(result_of("date('soon')") == "invalid date soon");
}

TEST_CASE("expressions calculate with times") {
  CHECK(result_of("now() - timestamp") == "1h30m0s");
  CHECK(result_of("(now() - timestamp).Hours()") == "1.5");
  CHECK(result_of("timestamp > now() - duration('1h')") == "false");
  CHECK(result_of("timestamp == now() - duration('1h30m')") == "true");
  CHECK(result_of("sort([now(), timestamp])[0] == timestamp") == "true");
  CHECK(result_of("duration('90s') * 2 + duration('1ms')") == "3m0.001s");
  CHECK(result_of("timestamp.AddDate(0, 1, 16).Format('Jan 2')") == "Jul 31");
  CHECK(result_of("timestamp.Truncate(duration('1h')).Format('15:04:05')") == "15:00:00");
  CHECK(result_of("[duration('1.5s').Round(duration('1s')), duration('-1.4s').Round("
                  "duration('1s'))]") == R"(["2s","-1s"])");
  CHECK(result_of("timestamp - date('0001-01-01')") == "2562047h47m16.854775807s");
  CHECK(result_of("duration('1h') + 1") == "invalid operation: time.Duration + int");
}

TEST_CASE("times leave expressions as texts") {
  CHECK(result_of("timestamp + duration('1m')") == "2025-06-15 15:07:40.5 +0000 UTC");
  CHECK(result_of("'at ' + string(timestamp)") == "at 2025-06-15 15:06:40.5 +0000 UTC");
  CHECK(result_of("toJSON([timestamp, duration('1s')])") ==
        "[\n  \"2025-06-15T15:06:40.5Z\",\n  1000000000\n]");
  CHECK(result_of("type(timestamp)") == "time.Time");
  CHECK(result_of("keys(timestamp)") == "expected map, but got time.Time");
  CHECK(result_of("body.Year()") == "expected time.Time, but got string");
  CHECK(result_of("body.Colour()") == "unknown function Colour");
}

}  // namespace alloy::otelcol::operators

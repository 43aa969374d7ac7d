// Converters by what they give for values that are written out, and for those of a log record.
#include <doctest/doctest.h>

#include "ottl/compile.h"

namespace alloy::ottl {
namespace {

struct Case {
  std::string_view expression;
  std::string_view result;  // As String() has it; "error": it fails when it runs.
};

// The record has the attributes i = 5, l = ["b", "a"], m = {"x": 1}, s = "Füße".
std::string evaluate(std::string_view expression) {
  Scratch scratch;
  ManualClock clock;
  Context context{.scratch = scratch, .clock = clock};
  const auto record = otlp::Lazy<otlp::LogRecord>::create(scratch);
  context.log = &record;
  Attributes& attributes = record.edit().attributes;
  attributes.set(scratch, "i", AnyValue::integer(5));
  attributes.set(scratch, "s", AnyValue::text("Füße"));
  const AnyValue list = AnyValue::array(scratch);
  list.as_array().push_back(scratch, AnyValue::text("b"));
  list.as_array().push_back(scratch, AnyValue::text("a"));
  attributes.set(scratch, "l", list);
  const AnyValue map = AnyValue::map(scratch);
  map.as_map().set(scratch, "x", AnyValue::integer(1));
  attributes.set(scratch, "m", map);

  const auto parsed = parse_value(expression);
  if (!parsed) return parsed.error().message();
  const auto compiled = compile_value(*parsed, {.level = Level::log});
  if (!compiled) return compiled.error().message();
  const auto value = (*compiled)->evaluate(context);
  return value ? to_text(*value) : "error";
}

void check(std::initializer_list<Case> cases) {
  for (const Case& each : cases) {
    CAPTURE(each.expression);
    CHECK(evaluate(each.expression) == each.result);
  }
}

TEST_CASE("ottl: arithmetic keeps types and fails instead of guessing") {
  check({{"1 + 2 * 3", "7"},
         {"7 / 2", "3"},
         {"7 / 2.0", "3.5"},
         {"-(1 + 1)", "-2"},
         {"1 / 0", "error"},
         {R"(1 + Concat(["a"], ""))", "error"},
         {"Log(3)", "1.0986122886681096"},
         {R"(Seconds(Duration("90s") - Duration("1m")))", "30"},
         {R"(UnixSeconds(Unix(10) + Duration("1m")))", "70"}});
}

TEST_CASE("ottl: converters take what Grafana Alloy's take") {
  check({{R"(SpanID(7))", "0000000000000007"},
         {R"(Decode(0x62003200, "utf-16"))", "b2"},
         {R"(Decode("é", "us-ascii"))", "é"},
         {R"(IsValidLuhn(18.0))", "true"},
         {R"(ToCamelCase("some:text here"))", "SometextHere"},
         {R"(InsertXML("<a/>", "/b", "<c"))", "error"},
         {R"(InsertXML("", "/", "<a/>"))", "<a></a>"},
         {R"(InsertXML("", "/a", "<a/>"))", ""},
         {R"(GetXML("", "/a"))", ""},
         {R"(GetXML("<a>b</a>", "/"))", ""},
         {R"(RemoveXML("", "/a"))", ""},
         {R"(InsertXML("<a/>d", "/a", "b<b/>c"))", "<a><b></b>c</a>d"},
         {R"(InsertXML("<a/>", "/a", "b"))", "error"}});
}

TEST_CASE("ottl: keys lead into paths and results") {
  check({{R"(attributes["l"][1])", "a"},
         {R"(attributes["no"]["way"])", "<nil>"},
         {R"(attributes["l"][2])", "error"},
         {R"(attributes["i"]["x"])", "error"},
         {R"(ParseJSON("{\"a\": [1, 2]}")["a"][1])", "2"},
         {R"(ParseJSON("{}")["a"])", "error"}});
}

TEST_CASE("ottl: texts are joined, cut and compared by bytes and characters") {
  check({{R"(Concat(["a", 1, nil, [true], 0x0f], "-"))", "a-1-<nil>-[true]-0f"},
         {R"(Split("a--b", "--"))", R"(["a","b"])"},
         {R"(Substring(attributes["s"], 0, 2, true))", "F"},
         {R"(Substring("abc", 1, 9))", "error"},
         {R"(Trim("  a "))", "a"},
         {R"(ToSnakeCase("SomeHTTPServer2Go"))", "some_http_server_2_go"},
         {R"(ToCamelCase("some-kebab name"))", "SomeKebabName"},
         {R"(Index(attributes["s"], "ß"))", "3"},
         {R"(Format("%05.1f|%-4s|%q|%d", [2.25, "ab", "x", "y"]))",
          R"(002.2|ab  |"x"|%!d(string=y))"}});
}

TEST_CASE("ottl: conversions give nil or fail as the original does") {
  check({{R"(Int("2.9"))", "<nil>"},
         {"Int(2.9)", "2"},
         {R"(Double("1e3"))", "1000"},
         {R"(Bool(Trim("yes")))", "error"},
         {"Hex(12)", "000000000000000c"},
         {R"(String(TraceID("a389023abaa839283293ed323892389d")))",
          "a389023abaa839283293ed323892389d"},
         {R"(ParseInt("-0x1f", 0))", "-31"}});
}

TEST_CASE("ottl: hashes are those of their specifications") {
  check({{R"(FNV("abc"))", "-1792535898324117685"},
         {R"(Murmur3Hash("abc"))", "fa93ddb3"},
         {R"(Murmur3Hash128("The quick brown fox."))", "1c042f983a8042de3a2a80f39cf2c239"},
         {R"(XXH3("abc"))", "78af5f94892f3950"},
         {R"(MD5("abc"))", "900150983cd24fb0d6963f7d28e17f72"},
         {R"(CommunityID("128.232.110.120", 34855, "66.35.250.204", 80))",
          "1:LQU9qZlK+B5F3KDmev6m5PMibrg="}});
}

TEST_CASE("ottl: lists and maps are searched, sorted and turned round") {
  check({{R"(Sort(attributes["l"]))", R"(["a","b"])"},
         {"Sort([3, 1.5, 2])", "[1.5,2,3]"},
         {R"(Len(Sort([3, Double("NaN"), 2])))", "3"},
         {R"(ContainsValue([1, 2], 2.0))", "true"},
         {R"(SliceToMap([{"k": "a", "v": 1}], ["k"], ["v"]))", R"({"a":1})"},
         {R"(Coalesce([nil, attributes["no"], 7, Len(1)]))", "7"},
         {R"(Len(attributes["m"]))", "1"}});
}

TEST_CASE("ottl: times are read and written with directives") {
  check(
      {{R"(UnixNano(Time("2024-5-6 7:08:09.5", "%F %H:%M:%S.%L", "UTC")))", "1714979289500000000"},
       {R"(FormatTime(Time("2024-05-06 +0200", "%F %z"), "%A %e %B %Y, %o%z"))",
        "Monday  6 May 2024,  5+0200"},
       {R"(Hour(Time("12 Europe/Berlin", "%H Europe/Berlin", "Europe/Berlin")))", "12"},
       // Without a year, it is the zone's offset of this year that counts.
       {R"(UnixSeconds(Time("Jul 01 12:00:00", "%b %d %H:%M:%S", "Europe/Berlin")))", "1877594400"},
       {R"(UnixSeconds(TruncateTime(Unix(3599), Duration("1h"))))", "0"}});
}

TEST_CASE("ottl: structured texts are parsed") {
  check({{R"(ParseCSV("1,\"a,b\"", "x,y"))", R"({"x":"1","y":"a,b"})"},
         {R"(ParseKeyValue("a=1 b=\"x y\""))", R"({"a":"1","b":"x y"})"},
         {R"(ToKeyValueString({"a": "x y", "b": 1}))", R"(a="x y" b=1)"},
         {R"(ParseSimplifiedXML("<a><b>1</b><b>2</b></a>"))", R"({"a":{"b":["1","2"]}})"},
         {R"(GetXML("<a><b x=\"1\">t</b><b/></a>", "//b[@x='1']"))", R"(<b x="1">t</b>)"},
         {R"(RemoveXML("<a><b/><c/></a>", "/a/b"))", "<a><c></c></a>"},
         {R"-(ExtractPatterns("id=17", "id=(?P<id>\\d+)"))-", R"({"id":"17"})"},
         {R"(ExtractGrokPatterns("id=17", "id=%{INT:id:int}", true))", R"({"id":17})"},
         {R"(URL("http://h:8/a/b.c?d#e")["url.extension"])", "c"},
         {R"(UserAgent("curl/7.81.0")["user_agent.name"])", "curl"}});
}

TEST_CASE("ottl: literals of a wrong type and unknown names are refused before anything runs") {
  for (const char* expression : {"ToUpperCase(5)", "Int([1])", "IsString(5)", R"(Split(nil, ","))",
                                 "Nope()", "SPAN_KIND_SERVER", "nope", R"(IsMatch(body, "("))",
                                 R"(Concat(["a"]))", R"(Trim("a", "b", "c"))", R"(Time("1", "%E"))",
                                 "IsRootSpan()", R"(Concat(vals=["a"], ""))"}) {
    CAPTURE(expression);
    const auto parsed = parse_value(expression);
    REQUIRE(parsed);
    CHECK(!compile_value(*parsed, {.level = Level::log}));
  }
}

}  // namespace
}  // namespace alloy::ottl

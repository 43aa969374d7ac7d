// Converters by what they give for values that are written out, and for those of a log record.
#include <doctest/doctest.h>
#include <fmt/format.h>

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

TEST_CASE("ottl: Time reads every spelling that strptime reads") {
  for (const std::string_view text :
       {"2025-03-09T14:05:00+02:00", "2025-03-09T14:05:00+0200", "2025-03-09T14:05:00+02",
        "2025-3-9T14:5:0  +02", "  2025-03-09T12:05:00 Z", "2025- 3- 9T12:05:00.0+00:00"}) {
    CAPTURE(text);
    CHECK(evaluate(fmt::format(R"(UnixSeconds(Time("{}", "%FT%T%z")))", text)) == "1741521900");
  }
  check({{R"(Year(Time("03/09/25", "%D", "UTC")))", "2025"},
         {R"(Year(Time("3/9/69 1", "%x %H", "UTC")))", "1969"},
         {R"(Year(Time("3/9/2025", "%D", "UTC")))", "2025"},
         {R"(Nanosecond(Time("Mar 9 1:2:3.25 +01:00", "%b %d %T.%L %z")))", "250000000"},
         {R"(Time("2025-03-09T14:05:00+2", "%FT%T%z"))", "error"},
         {R"(Time("", "%H"))", "error"}});
}

TEST_CASE("ottl: Time looks the name of a zone up, and fails for an unknown one") {
  check({{R"(UnixSeconds(Time("2025-01-15 08:30 EST", "%F %R %Z")))", "1736947800"},
         {R"(UnixSeconds(Time("2025-01-15 08:30 HST", "%F %R %Z", "Asia/Tokyo")))", "1736965800"},
         {R"(UnixSeconds(Time("2025-01-15 08:30 GMT", "%F %R %Z")))", "1736929800"},
         {R"(UnixSeconds(Time("2025-07-15 08:30 CEST", "%F %R %Z", "Europe/Rome")))", "1752561000"},
         {R"(FormatTime(Time("2025 8 EST", "%Y %H %Z"), "%H %Z"))", "08 EST"},
         {R"(Time("2025-01-15 08:30 QQT", "%F %R %Z"))", "error"}});
}

TEST_CASE("ottl: Time reads the names of other languages") {
  const auto read = [](std::string_view text, std::string_view format, std::string_view locale) {
    return evaluate(
        fmt::format(R"(FormatTime(Time("{}", "{}", "UTC", "{}"), "%F %R"))", text, format, locale));
  };
  CHECK(read("03 Dezember 2024 17:45", "%d %B %Y %R", "de-DE") == "2024-12-03 17:45");
  CHECK(read("Mo., 3. MÄRZ 2025", "%a, %d. %B %Y", "de") == "2025-03-03 00:00");
  CHECK(read("3 Jänner 2025", "%d %B %Y", "de-AT") == "2025-01-03 00:00");
  CHECK(read("mardi 5 août 2025", "%A %e %b %Y", "fr-FR") == "2025-08-05 00:00");
  CHECK(read("5 févr. 2025", "%d %b %Y", "fr") == "2025-02-05 00:00");
  CHECK(read("mar 4 mar 2025 1:00:00 p.m.", "%a %d %b %Y %r", "es-MX") == "2025-03-04 13:00");
  CHECK(read("4 enero 2025 1:00 p. m.", "%d %B %Y %I:%M %p", "es") == "2025-01-04 13:00");
  CHECK(read("4 мая 2025", "%d %B %Y", "ru") == "2025-05-04 00:00");
  CHECK(read("2025年11月4日", "%Y年%B%d日", "ja") == "2025-11-04 00:00");
  CHECK(read("4 Sep 2025", "%d %b %Y", "en_GB") == "2025-09-04 00:00");
  CHECK(read("4 Brumaire 2025", "%d %B %Y", "fr") == "error");
  CHECK(read("4", "%d", "no1-such").contains("unsupported locale 'no1-such'"));
}

TEST_CASE("ottl: paths into XML are XPath 1.0") {
  const auto found = [](std::string_view path) {
    return evaluate(fmt::format(R"(GetXML("<o xmlns:p='u'><i n='a'><c>5</c></i>)"
                                R"(<i n='b'><c>40</c><p:t>gift &amp; x</p:t></i></o>", "{}"))",
                                path));
  };
  CHECK(found("//i[c > 10]/@n") == "b");
  CHECK(found("//i[not(p:t) and position() < 2]/@n") == "a");
  CHECK(found("//*[local-name() = 't'][starts-with(., 'gift')]/text()") == "gift &amp; x");
  CHECK(found("(//c)[last()]/following-sibling::*/../@n") == "b");
  CHECK(found("//i[2]/@n | //i/@n") == "ba");
  CHECK(found("//i[ends-with(lower-case(concat('X,', @n)), 'x,a')]/c") == "<c>5</c>");
  CHECK(found("//i[@n = 'ends-with(|']") == "");
  CHECK(found("count(//i)") == "");
  CHECK(found("//i[").contains("invalid xpath"));
  CHECK(found("//i[ends-with(@n)]").contains("takes 2 arguments"));
}

TEST_CASE("ottl: a path into XML is refused if its predicate would take long") {
  const auto repeated = [](std::string_view part, int count) {
    std::string text;
    for (int i = 0; i < count; ++i) text += fmt::format(fmt::runtime(part), i);
    return text;
  };
  const auto is_refused = [](const std::string& document, std::string_view path) {
    return evaluate(fmt::format(R"(GetXML("{}", "{}"))", document, path)) == "error";
  };
  const std::string items = repeated("<i/>", 20'000);
  const std::string attributes = "<r " + repeated("a{}='1' ", 20'000) + ">" + items + "</r>";
  CHECK(is_refused(attributes, "//i[../@id = 'x']"));
  CHECK(is_refused(attributes, "//i[lang('en')]"));
  CHECK_FALSE(is_refused("<r id='1'>" + items + "</r>", "//i[../@id = 'x']"));
  const std::string big =
      "<r>" + repeated("<i/>", 2000) + "<big>" + std::string(1'000'000, 'e') + "</big></r>";
  for (const auto* text : {"..", "../big", "parent::r", "ancestor::r", "normalize-space(../big)",
                           "parent::r/big", "../../r/big"})
    CHECK(is_refused(big, fmt::format("//i[contains({}, 'x')]", text)));
  for (const auto* path : {"//i[../i = 'x']", "//i[parent::r]", "//i[not(ancestor::r)]",
                           "//i[not (../big)]", "//i[(../big)]", "//i[../a | ../big]"})
    CHECK_FALSE(is_refused(big, path));
  CHECK(is_refused(big, "//i[(../a | ../big) = 'x']"));
  CHECK(is_refused(attributes, "//i[ancestor::r[@id = 'x']]"));
  const std::string pair = "<a><id>1</id></a><b><id>2</id></b>";
  CHECK(is_refused("<o>" + repeated(pair, 5000) + "</o>", "//o[a/id = b/id]"));
  CHECK(is_refused("<o>" + repeated(pair, 5000) + "</o>", "//o[a[id] = b[id]]"));
  CHECK(is_refused("<o>" + repeated(pair, 5000) + "</o>", "//o[a/id/text() = child::b/id/text()]"));
  CHECK_FALSE(is_refused("<r>" + repeated("<i/>", 2000) + std::string(1'000'000, 'e') + "</r>",
                         "//i[name(..) = 'x']"));
  CHECK_FALSE(
      is_refused("<r>" + repeated("<o>" + pair + "</o>", 5000) + "</r>", "//o[a/id = b/id]"));
}

TEST_CASE("ottl: XML keeps what an editor doesn't select") {
  check({{R"(RemoveXML("<?xml version='1.0' ?>\n<!DOCTYPE a>)"
          R"(<a x='1' y='2'><!--c--><b><b/></b></a>", "//b | //@x"))",
          "<?xml version=\"1.0\"?>\n<!DOCTYPE a><a y=\"2\"><!--c--></a>"},
         {R"-(GetXML("<a><![CDATA[1 < 2]]></a>", "/a/text()"))-", "1 &lt; 2"},
         {R"(ConvertAttributesToElementsXML("<a z='1' xmlns:p='u' p:b=''/>"))",
          R"(<a xmlns:p="u"><z>1</z><p:b></p:b></a>)"},
         {R"(ConvertAttributesToElementsXML("<?xml version='1.0'?><a/>"))",
          R"(<?xml version="1.0"?><a></a>)"},
         {R"(ConvertAttributesToElementsXML("<a z='1'/>", "/a"))", R"(<a z="1"></a>)"},
         {R"(ConvertTextToElementsXML("<q>a<!--n-->c</q>"))",
          "<q><value>a</value><!--n--><value>c</value></q>"},
         {R"(ConvertTextToElementsXML("<a>x<b> <c>y<d/></c></b></a>", "/a/b", "v"))",
          "<a>x<b> <c><v>y</v><d></d></c></b></a>"},
         {R"(ParseSimplifiedXML("<u><r>x</r><r/></u>"))", R"({"u":{"r":["x"]}})"}});
}

TEST_CASE("ottl: a document type is passed over, and its entities don't exist") {
  check({{R"(ParseXML("<!DOCTYPE e SYSTEM 'e.dtd'><e>a</e>")["content"])", "a"},
         {R"(ParseXML("<!DOCTYPE e [<!ENTITY x 'y'>]><e>&x;</e>"))", "error"},
         {R"(ParseXML("<e>a<!ENTITY x '>'><![CDATA[<!b>]]><!--<!c--></e>")["content"])", "a<!b>"},
         {R"(ParseXML("<e><!open</e>"))", "error"},
         {R"(ParseXML("<e>&amp;x;</e>")["content"])", "&x;"},
         {R"(ParseXML("<e/>lost"))", "error"}});
}

TEST_CASE("ottl: XML that would cost too much is refused") {
  const auto repeated = [](std::string_view text, int count) {
    std::string all;
    while (count-- > 0) all += text;
    return all;
  };
  const auto size_of = [](std::string_view xml, std::string_view path) {
    return evaluate(fmt::format(R"(Len(GetXML("{}", "{}")))", xml, path));
  };
  const std::string wide = "<a>" + repeated("<b/>", 5000) + "</a>";
  CHECK(size_of(wide, "//b") == "35000");
  CHECK(size_of(wide, "//b/following-sibling::b") == "error");
  CHECK(size_of(wide, "//b[count(//b) = 1]") == "error");
  CHECK(size_of(repeated("<a>", 201) + repeated("</a>", 201), "/b") == "error");
  const std::string deep = repeated("<a>", 150) + repeated("x", 9000) + repeated("</a>", 150);
  CHECK(size_of(deep, "/a") == "10050");
  CHECK(size_of(deep, "//a") == "error");
  CHECK(evaluate(fmt::format(R"(InsertXML("{0}", "//b", "{0}"))", wide)) == "error");
}

TEST_CASE("ottl: delimiters inside values stay there") {
  check(
      {{R"(ParseCEF("CEF:0|v|p|1|2|n|3|request=/f?q=a&p=2 b c  )"
        R"(cs1=dA== act=x\\=y")["cef.extensions"])",
        R"({"act":"x=y","cs1":"dA==","request":"/f?q=a\u0026p=2 b c"})"},
       {R"(ParseLEEF("LEEF:1.0|v\\|p|1|e|a=b=c")["leef.vendor"])", "v\\"},
       {R"(ParseCSV("w,disk\r\n\nfull,\"1\r\n7\"\n", "l,t,c"))",
        R"({"c":"1\n7","l":"w","t":"disk\nfull"})"},
       {R"(ParseKeyValue("a=C:\\ b=\"x\\\"y\""))", R"({"a":"C:\\","b":"x\\\"y"})"},
       {R"(ParseCLF(" h - u [t] \"GET /a b HTTP/1.1\" 200 1\n")["clf.protocol"])", "b HTTP/1.1"}});
}

TEST_CASE("ottl: ParseELF names the known directives") {
  check({{R"(ParseELF("#Version: 1\r#End-Date: d\r#Other: o\r#Remark\r#Fields: a\tb\r1"))",
          R"({"elf.end_date":"d","elf.entries":[{"a":"1","b":"-"}],)"
          R"("elf.fields":["a","b"],"elf.version":"1"})"},
         {R"(ParseELF("#Version: 1\n#Fields: a\n#Fields b\n1"))", "error"}});
  std::string lines = "#Version: 1\\n#Fields: " + std::string(1000, 'f');
  for (int i = 0; i < 1000; ++i) lines += "\\n1";
  CHECK(evaluate("ParseELF(\"" + lines + "\")") == "error");
}

TEST_CASE("ottl: URL takes an address apart as Go does") {
  check({{R"(URL("ftp://guest:@h/a")["url.password"])", ""},
         {R"(URL("ftp://guest@h/a")["url.password"])", "error"},
         {R"(URL("mailto:ann@shop.test"))",
          R"({"url.domain":"","url.original":"mailto:ann@shop.test",)"
          R"("url.path":"","url.scheme":"mailto"})"},
         {R"-(URL("http://h/a (b)!#c%2Fd")["url.original"])-", "http://h/a%20%28b%29%21#c%2Fd"},
         {R"(URL("http://a b/"))", "error"}});
}

TEST_CASE("ottl: Sort compares whole numbers exactly, and leaves lists with lists alone") {
  check({{"Sort([9007199254740993, 9007199254740992])", "[9007199254740992,9007199254740993]"},
         {R"(Sort(ParseJSON("[2, [0], 1]")))", "[2,[0],1]"},
         {R"(Sort([{"a": 1}, 2]))", "error"}});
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

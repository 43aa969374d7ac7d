#include "text/template/text_template.h"

#include <doctest/doctest.h>

#include "base/testing/large_test.h"
#include "text/template/value.h"

namespace alloy {
namespace {

class Fields final : public go_template::Data {
 public:
  bool find(std::string_view name, std::string_view& text) const override {
    const auto found = fields_.find(name);
    if (found != fields_.end()) text = found->second;
    return found != fields_.end();
  }
  std::map<std::string, go_template::Value> all() const override {
    std::map<std::string, go_template::Value> values;
    for (const auto& [name, text] : fields_) values[name] = go_template::Value::text(text);
    return values;
  }

 private:
  std::map<std::string, std::string, std::less<>> fields_ = {
      {"s", "hello"}, {"n", "10"}, {"e", ""}, {"csv", "a,b,c"}, {"j", R"({"k":[1,2.5]})"}};
};

std::string made(std::string_view text) {
  const auto parsed = TextTemplate::parse(text);
  if (!parsed) return parsed.error().message();
  std::string out;
  const auto result = parsed->execute(Fields(), out);
  return result ? out : "failed: " + result.error().message();
}

TEST_CASE("text, fields and trimmed blanks") {
  CHECK(made("a {{ .s }} b") == "a hello b");
  CHECK(made("a  {{- .s -}}  b") == "ahellob");
  CHECK(made("{{/* nothing */}}x{{- /* here */ -}} y") == "xy");
  CHECK(made("{{ .missing }}") == "<no value>");
  CHECK(made("{{ . }}") == "map[csv:a,b,c e: j:{\"k\":[1,2.5]} n:10 s:hello]");
}

TEST_CASE("conditions, loops, variables and nested templates") {
  CHECK(made("{{ if .e }}a{{ else if eq .s \"hello\" }}b{{ else }}c{{ end }}") == "b");
  CHECK(made("{{ range $i, $x := splitList \",\" .csv }}{{ if $i }};{{ end }}{{ $x }}{{ end }}") ==
        "a;b;c");
  CHECK(made("{{ uniq (splitList \",\" \"a,b,a,c,b\") }}{{ uniq (list 1 \"1\" 1 2) }}") ==
        "[a b c][1 1 2]");
  CHECK(made("{{ range until 9 }}{{ if eq . 2 }}{{ continue }}{{ end }}{{ if gt . 3 }}{{ break }}"
             "{{ end }}{{ . }}{{ end }}") == "013");
  CHECK(made("{{ $a := .s }}{{ with .n }}{{ $a = . }}{{ end }}{{ $a }}") == "10");
  CHECK(made("{{ define \"t\" }}<{{ . }}>{{ end }}{{ template \"t\" .s }}") == "<hello>");
  CHECK(made("{{ range splitList \"x\" .missing }}{{ end }}") ==
        "failed: invalid value; expected string");
}

TEST_CASE("and and or evaluate no more than they need") {
  CHECK(made("{{ and .missing (fail \"no\") }}") == "<no value>");
  CHECK(made("{{ or .s (fail \"no\") }}") == "hello");
  CHECK(made("{{ or .e (fail \"no\") }}") == "failed: no");
}

TEST_CASE("printf formats as Go does") {
  CHECK(made("{{ printf \"%5d|%-5d|%05d|%x|%q|%v\" 1 2 3 255 .s nil }}") ==
        "    1|2    |00003|ff|\"hello\"|<nil>");
  CHECK(made("{{ printf \"%.2f %e %g\" 2.345 12345.678 1e21 }}") == "2.35 1.234568e+04 1e+21");
  CHECK(made("{{ printf \"%d %s\" .s }}") == "%!d(string=hello) %!s(MISSING)");
  CHECK(made("{{ printf \"%T %T %T\" 1 2.5 .s }}") == "int float64 string");
}

TEST_CASE("types are those of Go") {
  CHECK(made("{{ eq .n 10 }}") == "failed: incompatible types for comparison");
  CHECK(made("{{ upper 1 }}") == "failed: wrong type for value; expected string; got int");
  CHECK(made("{{ trunc (int64 2) .s }}") ==
        "failed: wrong type for value; expected int; got int64");
  CHECK(made("{{ add .n 5 }} {{ typeOf (add 1 2) }}") == "15 int64");
  CHECK(made("{{ index (fromJson .j).k 1 }}") == "2.5");
  CHECK(made("{{ fromJson `[9007199254740993]` }}") == "[9007199254740993]");
  CHECK(made("{{ fromJson `[9007199254740993,1]` | toJson }}") == "[9007199254740993,1]");
}

TEST_CASE("functions of Alloy and sprig") {
  CHECK(made("{{ .s | ToUpper | printf \"%s-%s\" \"x\" }}") == "x-HELLO");
  CHECK(made("{{ Replace .s \"l\" \"L\" 1 }} {{ TrimPrefix .s \"he\" }}") == "heLlo llo");
  CHECK(made("{{ regexReplaceAll \"(l+)(o)\" .s \"${2}-$1\" }}") == "heo-ll");
  CHECK(made("{{ snakecase \"HTTPServer\" }} {{ camelcase \"some_words\" }}") ==
        "http_server SomeWords");
  CHECK(made("{{ dict \"b\" 1 \"a\" (list 2.5 \"<\") | toJson }}") ==
        R"({"a":[2.5,"\u003c"],"b":1})");
  CHECK(made("{{ b64dec \"aGk=\" }} {{ b64dec \"aGk\" }}") ==
        "hi illegal base64 data at input byte 0");
  CHECK(made("{{ semverCompare \"^1.2.0\" \"1.3.5\" }} {{ (semver \"1.2.3-x\").Minor }}") ==
        "true 2");
  CHECK(made("{{ (toDate \"2006-01-02\" \"2024-02-29\").Format \"Jan _2, 06\" }}") == "Feb 29, 24");
  CHECK(made("{{ Hash \"a\" \"b\" }}") ==
        "5c828b33397f4762922e39a60c35699d2550466a52dd15ed44da37eb0bdc61e6");
  CHECK(made("{{ addf 0.1 0.2 }} {{ round 123.5555 2 }} {{ divf 10 3 }}") ==
        "0.3 123.56 3.3333333333333335");
}

TEST_CASE("functions take symbols and odd URLs as those of sprig do") {
  CHECK(made("{{ snakecase \"q=1&Ab$c\" }} {{ kebabcase \"x<b>2\" }}") == "q_=1&ab_$_c x-<-b->2");
  CHECK(made("{{ initials \"one two\" }}{{ initials \"\u00e9\" }}") == "ot\u00c3");
  CHECK(made("{{ (urlParse \"http+x://h/a:b\").scheme }}{{ (urlParse \"a/b:c\").path }}") ==
        "http+xa/b:c");
  CHECK(made("{{ urlParse \"2024-03-05T07:08\" }}").contains("first path segment in URL"));
  CHECK(made("{{ urlParse \":x\" }}").contains("missing protocol scheme"));
}

TEST_CASE("numbers become texts as Go prints them") {
  CHECK(made("{{ 1e5 }} {{ 1e6 }} {{ 123456789.5 }} {{ 1234567 }} {{ 0.0001 }} {{ 0.00001 }}") ==
        "100000 1e+06 1.234567895e+08 1234567 0.0001 1e-05");
  CHECK(made("{{ mulf 1000000.0 2 }} {{ printf \"%v %G\" 2e6 2e6 }} {{ toJson 1e6 }}") ==
        "2e+06 2e+06 2E+06 1000000");
  CHECK(made("{{ randBytes 3 | b64dec | len }}") == "3");
}

TEST_CASE("mistakes are refused in Go's words") {
  const std::string at = "template: pipeline_template:1: ";
  CHECK(made("{{ nope .b }}") == at + "function \"nope\" not defined");
  CHECK(made("{{ .s") == at + "unclosed action");
  CHECK(made("{{ }}") == at + "missing value for command");
  CHECK(made("{{ if .s }}x") == at + "unexpected EOF");
  CHECK(made("{{ end }}") == at + "unexpected {{end}}");
  CHECK(made("{{ $x }}") == at + "undefined variable \"$x\"");
  CHECK(made("{{ break }}") == at + "{{break}} outside {{range}}");
  CHECK(made("{{ 1 | 2 }}") == at + "non executable command in pipeline stage 2");
  CHECK(made("{{ 1a }}") == at + "bad number syntax: \"1a\"");
  CHECK(made("\n{{ \"a }}") == "template: pipeline_template:2: unterminated quoted string");
  CHECK(made(std::string(5000, '(')) == std::string(5000, '('));
}

TEST_CASE("an assignment to what was never declared fails when it is reached") {
  CHECK(made("{{ if .none }}{{ $x = 1 }}{{ end }}a") == "a");
  CHECK(made("{{ $x = 1 }}") == "failed: undefined variable: $x");
}

TEST_CASE("a map can't be made to contain itself") {
  for (const std::string way :
       {R"(set $a "a" $a)", R"(set $a "a" (list (dict "b" $a)))", R"(merge $a (dict "a" $a))"})
    CHECK_MESSAGE(made("{{ $a := dict }}{{ " + way + " }}").contains("can't contain itself"), way);
  CHECK(made(R"({{ $b := dict }}{{ set (dict "a" $b) "b" $b | toJson }})") == R"({"a":{},"b":{}})");
}

TEST_CASE("a template can't keep the program busy") {
  CHECK(made("{{ range 100000 }}{{ end }}done") == "done");
  const std::string long_text = "repeat 1000 (repeat 1000 \"x\")";
  for (const std::string& text :
       {std::string("{{ range 1000000 }}{{ range 1000000 }}{{ end }}{{ end }}"),
        "{{ range 100000 }}{{ $x := " + long_text + " }}{{ end }}",
        "{{ $x := " + long_text + " }}{{ range 100000 }}{{ $y := $x }}{{ end }}"})
    CHECK(made(text) == "failed: the template takes too long");
}

TEST_CASE("a loop can join thousands of elements to one text" * large_test()) {
  for (const std::string join : {R"(printf "%s,%s" $all)", R"(print $all ",")", "cat $all"}) {
    CHECK(made(R"({{ $all := "" }}{{ range 4000 }}{{ $all = )" + join +
               R"( (sha1sum "a") }}{{ end }}{{ len $all }})") == "164000");
  }
}

TEST_CASE("a template pays for a large result before it is made" * large_test()) {
  for (const std::string text :
       {"regexReplaceAll `a` $a $a", "join $a (splitList `` $a)", "wrapWith 1 $a $a",
        "replace `a` $a $a", "printf (repeat 10 `%999999[1]v`) (until 1000)",
        "$l := list $a }}{{ range 40 }}{{ $l = list $l $l }}{{ end",
        "$m := dict}}{{$l := list $a}}{{range 9000}}{{$_ := set $m (print .) $l}}{{end}}{{$m"}) {
    CAPTURE(text);
    CHECK(made("{{ $a := repeat 600000 `a` }}{{ " + text + " }}") ==
          "failed: the template takes too long");
  }
  // Few matches in a long text are no reason to fail.
  CHECK(made("{{ regexReplaceAll `b` (repeat 1000000 `a`) (repeat 200 `*`) | len }}") == "1000000");
}

TEST_CASE("a list of numbers is whole, or the template fails") {
  CHECK(made("{{ until 100000 | len }}") == "100000");
  CHECK(made("{{ seq 9223372036854775806 9223372036854775807 }}") ==
        "9223372036854775806 9223372036854775807");
  for (const std::string call : {"until 100001", "untilStep 0 200002 2", "seq 100001"})
    CHECK(made("{{ " + call + " | len }}").contains("more than 100,000 numbers"));
}

TEST_CASE("templates that never end are stopped") {
  CHECK(made("{{ define \"t\" }}{{ template \"t\" . }}{{ end }}{{ template \"t\" . }}") ==
        "failed: exceeded maximum template depth");
  CHECK(made("{{ repeat 100000000 .s }}").starts_with("failed"));
  CHECK(made("{{ nil | default 1 }}") == "failed: nil is not a command");
}

TEST_CASE("no template overflows the stack" * large_test()) {
  const auto times = [](int count, std::string_view text) {
    std::string all;
    while (count-- > 0) all += text;
    return all;
  };
  CHECK(made("{{define `a`}}" + times(200, "{{if 1}}") + "{{template `a`}}" +
             times(201, "{{end}}") + "{{template `a`}}") ==
        "failed: exceeded maximum template depth");
  CHECK(made("{{ $x := now" + times(200'000, ".UTC") + " }}done") == "done");
  CHECK(made("{{$t := dict}}{{range 100}}{{$t = dict `a` $t}}{{end}}{{$r := dict}}{{$c := $r}}"
             "{{range 1500}}{{$c = (set $c `a` (deepCopy $t))" +
             times(101, ".a") + "}}{{end}}done") == "done");
}

TEST_CASE("a template pays for each comparison of an element with an argument") {
  std::string arguments;
  for (int i = 0; i < 1000; ++i) arguments += " -1";
  CHECK(made("{{ without (until 100000)" + arguments + " | len }}") ==
        "failed: the template takes too long");
  CHECK(made("{{ without (until 100000) 1 2 3 | len }}") == "99997");
}

TEST_CASE("a loop pays for the members of a map that it uses, not for all of them each time") {
  const std::string filled =
      "{{ $d := dict }}{{ range 10000 }}{{ $_ := set $d (toString .) 1 }}{{ end }}";
  CHECK(made(filled +
             "{{ range $k, $v := $d }}{{ if and (hasKey $d $k) (get $d $k) (index $d $k) }}"
             "{{ $_ := unset $d $k }}{{ end }}{{ end }}{{ len $d }}") == "0");
}

}  // namespace
}  // namespace alloy

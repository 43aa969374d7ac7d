#include "text/yaml.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "text/saved_text.h"

namespace alloy {
namespace {

using namespace std::literals;

std::string yaml_outline(const YamlNode& node) {
  if (node.is_null()) return "~";
  std::string text = node.text;
  for (const YamlNode& item : node.items) text += fmt::format("[{}]", yaml_outline(item));
  for (const YamlMember& member : node.members)
    text += fmt::format("{{{}={}}}", member.key, yaml_outline(member.value));
  return text;
}

std::string yaml_outline(std::string_view bytes) {
  const auto root = parse_yaml(bytes);
  return root ? yaml_outline(*root) : root.error().message();
}

TEST_CASE("YAML merges give way to a map's own members, and to earlier merges") {
  CHECK(yaml_outline("{<<: {a: 1, b: 2}, a: 3}") == "{a=3}{b=2}");
  CHECK(yaml_outline("- &x {a: 1}\n- &y {a: 2, b: 2}\n- <<: [*x, *y]") ==
        "[{a=1}][{a=2}{b=2}][{a=1}{b=2}]");
  CHECK(yaml_outline("'<<': {a: 1}") == "{<<={a=1}}");
  CHECK(yaml_outline("<<: 1") == "yaml: map merge requires map or sequence of maps as the value");
}

TEST_CASE("YAML keeps lines, repeated keys, and keys that are maps") {
  const auto root = parse_yaml("a:\nb: 'null'\na: 2\n? {path: x}\n: 3\n");
  REQUIRE(root);
  CHECK(root->find("a")->is_null());
  CHECK(root->find("a")->line == 1);
  CHECK(root->text_of("b") == "null");
  CHECK(root->find_repeated()->line == 3);
  CHECK(root->members[3].complex_key->text_of("path") == "x");
}

TEST_CASE("YAML that would be endless or too deep is refused") {
  CHECK(yaml_outline("&a [*a]") == "yaml: anchor 'a' value contains itself");
  CHECK(yaml_outline(std::string(600, '[')) == "yaml: line 1: exceeded max depth of 500");
  std::string text = fmt::format("- &a {}\n", std::string(1 << 20, 'x'));
  for (int i = 0; i < 200; ++i) text += "- *a\n";
  CHECK(yaml_outline(text) == "yaml: document contains excessive aliasing");
  text = "- &a0 x\n";
  for (int i = 0; i < 600; ++i) text += fmt::format("- &a{} [*a{}]\n", i + 1, i);
  CHECK(yaml_outline(text) == "yaml: document contains excessive aliasing");
}

TEST_CASE("YAML is read as people save it") {
  CHECK(yaml_outline("a: 1\rb:\r  - x\r") == "{a=1}{b=[x]}");
  CHECK(yaml_outline("\xEF\xBB\xBF"
                     "a: B\xFCro \x80") == "{a=Büro €}");
  CHECK(yaml_outline("\xFF\xFE"
                     "a\0:\0 \0\xFC\0"sv) == "{a=ü}");
  CHECK(yaml_outline("a: '\xC2\x81 \xC2\x85 \xE2\x80\xA8'") ==
        "{a=\xC2\x81 \xC2\x85 \xE2\x80\xA8}");
  CHECK_FALSE(parse_yaml_strictly("a: B\xFCro"));
}

TEST_CASE("a saved text says where its encoding was guessed") {
  CHECK(decode_saved_text("ü\n").guessed_line == 0);
  CHECK(decode_saved_text("ü\n\xFC").guessed_line == 2);
  CHECK(decode_saved_text("ü\n\xFC").text == "ü\nü");
  CHECK(decode_saved_text("\xFE\xFF\xD8\x3D\xDE\x00\xD8\x3D"sv).text == "\U0001F600\uFFFD");
  CHECK(decode_saved_text("[\0]\0"sv).text == "[]");
}

}  // namespace
}  // namespace alloy

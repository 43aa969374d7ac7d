#include "manual_pages.h"

#include <fstream>
#include <stdexcept>
#include <string_view>

#include <fmt/format.h>

#include "app/commands/commands.h"
#include "app/service_blocks.h"
#include "app/testing/test_file.h"
#include "lsp/standard_library.h"
#include "runtime/graph/blocks.h"
#include "schema/reference.h"
#include "syntax/parser.h"
#include "values/evaluate.h"
#include "values/stdlib.h"

namespace alloy {
namespace {

// An example for each function.
const std::map<std::string_view, std::string_view> examples = {
    {"array.combine_maps",
     R"(array.combine_maps([{"id" = 1, "a" = "x"}], [{"id" = 1, "b" = "y"}], ["id"]))"},
    {"array.concat", "array.concat([1], [2, 3])"},
    {"array.group_by",
     R"(array.group_by([{"k" = "a", "n" = 1}, {"k" = "a", "n" = 2}], "k", true))"},
    {"coalesce", R"(coalesce("", null, "third"))"},
    {"convert.nonsensitive", R"(convert.nonsensitive("open"))"},
    {"encoding.from_URLbase64", R"(encoding.from_URLbase64("Pz8_"))"},
    {"encoding.from_base64", R"(encoding.from_base64("aGk="))"},
    {"encoding.from_json", R"(encoding.from_json("{\"a\": [1, 2]}").a)"},
    {"encoding.from_yaml", R"(encoding.from_yaml("a: [1, 2]").a)"},
    {"encoding.to_URLbase64", R"(encoding.to_URLbase64("???"))"},
    {"encoding.to_base64", R"(encoding.to_base64("hi"))"},
    {"encoding.to_json", R"(encoding.to_json({"a" = [1, 2]}))"},
    {"encoding.url_decode", R"(encoding.url_decode("a%26b+c"))"},
    {"encoding.url_encode", R"(encoding.url_encode("a&b c"))"},
    {"file.path_join", R"(file.path_join("/var/log", "../lib", "x"))"},
    {"json_path", R"(json_path("{\"a\": [{\"b\": 1}, {\"b\": 2}]}", ".a[0].b"))"},
    {"string.format", R"(string.format("%s-%02d", "a", 7))"},
    {"string.join", R"(string.join(["a", "b"], ", "))"},
    {"string.replace", R"(string.replace("a.b.c", ".", "_"))"},
    {"string.split", R"(string.split("a,b", ","))"},
    {"string.to_lower", R"(string.to_lower("ABC"))"},
    {"string.to_upper", R"(string.to_upper("abc"))"},
    {"string.trim", R"(string.trim("--a-b--", "-"))"},
    {"string.trim_prefix", R"(string.trim_prefix("v1.2", "v"))"},
    {"string.trim_space", R"(string.trim_space("  a b "))"},
    {"string.trim_suffix", R"(string.trim_suffix("a.log", ".log"))"},
    {"contains", R"(contains(["a", "b"], "b"))"},
    {"distinct", R"(distinct([2, 1, 2]))"},
    {"flatten", R"(flatten([1, [2, [3]]]))"},
    {"keys", R"(keys({b = 1, a = 2}))"},
    {"length", R"(length([1, 2]))"},
    {"lookup", R"(lookup({a = 1}, "b", 0))"},
    {"max", R"(max(1, 3, 2))"},
    {"merge", R"(merge({a = 1, b = 1}, {b = 2}))"},
    {"min", R"(min([3, 1]))"},
    {"range", R"(range(3))"},
    {"regex.find", R"x(regex.find("node-17", "-([0-9]+)"))x"},
    {"regex.find_all", R"(regex.find_all("a1b22", "[0-9]+"))"},
    {"regex.match", R"(regex.match("prod-eu", "^prod-"))"},
    {"regex.replace", R"x(regex.replace("a=1", "(.)=(.)", "$2=$1"))x"},
    {"sort", R"(sort([10, 9]))"},
    {"to_bool", R"(to_bool("true"))"},
    {"to_number", R"(to_number("1.5"))"},
    {"to_secret", R"(to_secret("a") == "b")"},
    {"to_string", R"(to_string(12))"},
    {"values", R"(values({b = 1, a = 2}))"},
    {"all", "all([true, false])"},
    {"any", "any([true, false])"},
    {"can", "can({a = 1}.b)"},
    {"ends_with", R"(ends_with("a.log", ".log"))"},
    {"merge_deep", "merge_deep({a = {b = 1}}, {a = {c = 2}})"},
    {"sha256", R"(starts_with(sha256("abc"), "ba7816bf"))"},
    {"slice", "slice([1, 2, 3], 1, 10)"},
    {"starts_with", R"(starts_with("prod-eu", "prod"))"},
    {"try", "try({a = 1}.b, 0)"},
    {"zip", R"(zip([1, 2], ["a", "b"]))"},
    {"sys.env", R"(sys.env("NOT_SET"))"},
};

Value value_of(std::string_view text) {
  const auto parsed = syntax::parse_expression(syntax::make_source("", std::string(text)));
  if (!parsed) throw std::runtime_error(fmt::format("{}: {}", text, parsed.error().to_string()));
  const Variables scope;
  EvaluationBudget budget;
  auto value = evaluate(*(*parsed)->expression(), {scope, "", budget});
  if (!value) throw std::runtime_error(fmt::format("{}: {}", text, value.error().to_string()));
  return *value;
}

// A bar would end the cell of a table, in code as well.
std::string code(std::string_view text) {
  std::string out = "`";
  for (const char c : text) (c == '|' ? out += '\\' : out) += c;
  return out + "`";
}

// Old names are the last part of today's, except for those of the decoders.
std::string old_names_section() {
  const std::map<std::string_view, std::string_view> decoders = {
      {"encoding.from_base64", "base64_decode"},
      {"encoding.from_json", "json_decode"},
      {"encoding.from_yaml", "yaml_decode"}};
  std::string section =
      "\n## Deprecated names\n\nThese still work, with a warning.\n\n| instead of | write |\n| --- "
      "| --- |\n";
  for (const lsp::StandardName& name : lsp::standard_names()) {
    const std::string_view old = decoders.contains(name.path)
                                     ? decoders.at(name.path)
                                     : name.path.substr(name.path.find('.') + 1);
    const bool is_added = is_added_standard(name.path.substr(0, name.path.find('.')));
    if (is_deprecated_standard(old) && !is_added)
      section += fmt::format("| `{}` | `{}` |\n", old, name.path);
  }
  return section;
}

std::string functions_page() {
  std::string page =
      "# Functions\n\nExpressions can use these functions and constants. "
      "[Language](../language.md) "
      "explains expressions.\n\n| name | description | example | value |\n| --- | --- | --- | --- "
      "|\n";
  for (const lsp::StandardName& name : lsp::standard_names()) {
    std::string doc(name.doc);
    if (is_experimental_standard(name.path)) doc += " Experimental.";
    if (!name.is_function()) {
      page += fmt::format("| {} {} | {} | | |\n", code(name.path), name.signature, doc);
      continue;
    }
    const auto example = examples.find(name.path);
    if (example == examples.end())
      throw std::runtime_error(fmt::format("{} has no example", name.path));
    page += fmt::format("| {} | {} | {} | {} |\n", code(name.signature), doc, code(example->second),
                        code(spelled(value_of(example->second))));
  }
  return page + old_names_section();
}

std::string trimmed(std::string text) {
  while (text.ends_with('\n')) text.pop_back();
  return text;
}

void write_command(std::string& page, const app::Command& command, const std::string& path) {
  if (command.hidden) return;
  if (command.run && !path.empty())
    page +=
        fmt::format("\n## {}\n\n```text\n{}\n```\n", path, trimmed(app::help_text(command, path)));
  for (const app::Command& inner : command.subcommands)
    write_command(page, inner, fmt::format("{} {}", path.empty() ? "alloy" : path, inner.name()));
}

std::string commands_page() {
  std::string page =
      "# Command line\n\nThis is the output of `--help` for each command. Flags can be written "
      "before or "
      "after the arguments.\n";
  write_command(page, app::root_command("alloy"), "");
  return page;
}

const Schema* block_schema(std::string_view name) {
  if (name == "test file") return &app::testing::test_file_schema();
  for (const runtime::ServiceBlock& block : app::describe_service_blocks())
    if (block.name == name) return block.arguments;
  return runtime::config_block_schema(name);
}

// A page as it is written in its .in file, with tables where `{{name}}` stands.
std::string page_with_tables(const std::filesystem::path& source, const std::string& file) {
  std::ifstream in(source / "docs/generator" / (file + ".in"));
  std::string page;
  for (std::string line; std::getline(in, line);) {
    if (!line.starts_with("{{")) {
      page += line + "\n";
      continue;
    }
    const std::string name = line.substr(2, line.size() - 4);
    const Schema* schema = block_schema(name);
    if (schema == nullptr) throw std::runtime_error(fmt::format("no block is called {}", name));
    page += reference_markdown(*schema, "####");
  }
  return page;
}

}  // namespace

std::map<std::string, std::string> manual_pages(const std::filesystem::path& source) {
  return {{"blocks.md", page_with_tables(source, "blocks.md")},
          {"commands.md", commands_page()},
          {"functions.md", functions_page()},
          {"test-files.md", page_with_tables(source, "test-files.md")}};
}

}  // namespace alloy

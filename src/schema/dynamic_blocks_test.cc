// Tests how dynamic blocks are decoded and checked.
#include <doctest/doctest.h>

#include "schema/check.h"
#include "schema/decode.h"
#include "syntax/parser.h"
#include "values/references.h"

namespace alloy {
namespace {

struct Step {
  std::string name;
  std::string action = "keep";
  static constexpr auto schema() {
    return fields(required<&Step::name>("name", "Its name."),
                  optional<&Step::action>("action", "What it does."));
  }
};

struct Recipe {
  std::vector<Step> steps;
  std::optional<Step> last;
  static constexpr auto schema() {
    return fields(blocks<&Recipe::steps>("step", "A step."),
                  block<&Recipe::last>("last", "The end."));
  }
};

std::string steps_of(std::string text) {
  const auto file = syntax::parse_file("f", std::move(text));
  REQUIRE(file.has_value());
  const Variables none;
  EvaluationBudget budget;
  const auto recipe = decode<Recipe>((*file)->body(), {none, "f", budget});
  if (!recipe) return recipe.error().message();
  std::string out = recipe->last ? "last " : "";
  for (const Step& step : recipe->steps) out += step.name + ":" + step.action + " ";
  return out;
}

TEST_CASE("generated blocks stand where the dynamic one does, and a null keeps the default") {
  CHECK(steps_of(R"(
    step { name = "first" }
    dynamic "step" {
      for_each = {a = {action = "drop"}, b = {}}
      content {
        name   = step.key
        action = step.value["action"]
      }
    }
    step { name = "end" })") == "first:keep a:drop b:keep end:keep ");
}

TEST_CASE("the values in generated blocks count towards the limit of size") {
  const auto file =
      syntax::parse_file("f", "dynamic \"step\" {\nfor_each = range(200)\ncontent { name = \"" +
                                  std::string(10'000, 'x') + "\" }\n}");
  REQUIRE(file.has_value());
  const Variables none;
  EvaluationBudget budget({.bytes = 1 << 20});
  const auto recipe = decode<Recipe>((*file)->body(), {none, "f", budget});
  REQUIRE(!recipe.has_value());
  CHECK(recipe.error().message() == "the evaluation makes more than 1 MiB of values");
}

TEST_CASE("a single block can be generated once or not at all") {
  const auto with = [](const std::string& list) {
    return steps_of("dynamic \"last\" {\niterator = i\nfor_each = " + list +
                    "\ncontent { name = i.value }\n}");
  };
  CHECK(with("[]") == "");
  CHECK(with("[1]") == "last ");
  CHECK(with("[1, 2]") == "block \"last\" may only be specified once");
  CHECK(with("[null]") == "missing required attribute \"name\"");
  CHECK(with("true") == "true should be array or object, got bool");
  CHECK(with("range(100001)") == "the evaluation takes more than 20000000 steps");
}

TEST_CASE(
    "the content of a dynamic block is checked without elements, and its iterator is no "
    "reference") {
  const auto file = syntax::parse_file("f", R"(recipe {
    dynamic "step" {
      for_each = step.list
      content { nam = step.value + other.name }
    }
    dynamic "stage.json" { content { } }
  })");
  REQUIRE(file.has_value());
  const auto& recipe = *syntax::as<syntax::BlockStatement>(*(*file)->body().front());
  const std::string errors = check_block(schema_of<Recipe>, recipe, "f").to_string();
  CHECK(errors.contains("f:4:17: unrecognized attribute name \"nam\""));
  CHECK(errors.contains("f:6:5: missing required attribute \"for_each\""));
  std::string names;
  for (const Reference& each : references(recipe.body)) names += each.to_string() + " ";
  CHECK(names == "step.list other.name ");
}

}  // namespace
}  // namespace alloy

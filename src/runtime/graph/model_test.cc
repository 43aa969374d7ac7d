#include "runtime/graph/model.h"

#include <doctest/doctest.h>

#include "syntax/parser.h"

namespace alloy::runtime {
namespace {

std::unique_ptr<const Model> model_of_text(const std::string& text) {
  const auto file = syntax::parse_file("a.alloy", text);
  REQUIRE(file);
  return Model::of(statements_of((*file)->body(), *file));
}

}  // namespace

TEST_CASE("a declare gives its name to blocks before it and inside of others") {
  const auto model = model_of_text(
      "foreach \"f\" {\ntemplate {\nlocals \"x\" { }\n}\n}\na.b \"c\" { }\ndeclare \"locals\" { }");
  using Kinds = std::vector<std::pair<std::string, BlockKind>>;
  Kinds kinds;
  model->for_each_block(
      [&](const Model&, const ModelBlock& block) { kinds.emplace_back(block.id, block.kind); });
  CHECK(kinds == Kinds{{"foreach.f", BlockKind::foreach},
                       {"locals.x", BlockKind::custom},
                       {"a.b.c", BlockKind::component},
                       {"declare.locals", BlockKind::declare}});
}

TEST_CASE("a template sees the blocks around it, and a declare doesn't") {
  const auto model = model_of_text(
      "locals { v = 1 }\ndeclare \"d\" {\na.b \"c\" { x = locals.v }\n}\n"
      "foreach \"f\" {\ntemplate {\na.b \"c\" { x = locals.v.w }\n}\n}");
  const auto find_from = [&](std::string_view id) {
    const Model& module = *model->by_id.at(id)->module;
    return module.find(module.blocks.front().references().front());
  };
  CHECK(!find_from("declare.d"));
  const Model::Found found = find_from("foreach.f").value_or(Model::Found());
  CHECK(found.block == model->by_id.at("locals.v"));
  CHECK(found.names == 2);
}

}  // namespace alloy::runtime

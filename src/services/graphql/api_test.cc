#include "services/graphql/api.h"

#include <doctest/doctest.h>

#include "text/graphql/parser.h"
#include "text/json/json_parser.h"

namespace alloy::graphql {
namespace {

struct OneComponent final : ComponentDirectory {
  ComponentInfo component = {.name = "local.file",
                             .local_id = "local.file.note",
                             .module_id = "",
                             .label = "note",
                             .health = {.message = "started \"it\""},
                             .arguments = R"([{"name":"filename"}])",
                             .exports = R"([{"name":"content"}])"};
  mutable int detailed = 0;

  Result<std::vector<ComponentInfo>> list_components(std::string_view) const override {
    ComponentInfo listed = component;
    listed.arguments = listed.exports = "[]";
    return std::vector{listed};
  }
  std::optional<ComponentInfo> find_component(std::string_view id) const override {
    ++detailed;
    return id == component.local_id ? std::optional(component) : std::nullopt;
  }
  std::vector<std::string> unhealthy_components() const override { return {}; }
  bool has_component(std::string_view id) const override { return id == component.local_id; }
};

struct Fixture {
  OneComponent directory;
  ProgramView program = {
      .build = {.branch = "main", .version = "v1"}, .is_ready = true, .components = &directory};

  Answer ask(std::string query, std::string variables = "", std::string operation = "") const {
    return answer_api_request({std::move(query), std::move(operation), std::move(variables)},
                              program, real_clock());
  }
  std::string json(std::string query, std::string variables = "") const {
    return ask(std::move(query), std::move(variables)).json;
  }
  // The message of the first error of a refused request.
  std::string error(std::string query, std::string variables = "") const {
    const Answer answer = ask(std::move(query), std::move(variables));
    CHECK(answer.status == 422);
    Scratch scratch;
    const auto parsed = parse_json(answer.json, scratch);
    REQUIRE(parsed.has_value());
    REQUIRE(parsed->find("errors") != nullptr);
    CHECK(parsed->find("data")->is_null());
    return std::string(parsed->find("errors")->as_array()[0].find("message")->as_text());
  }
};

TEST_CASE_FIXTURE(Fixture, "GraphQL answers with the selected fields in their order") {
  CHECK(json("{ alloy { v: version isReady } __typename }") ==
        R"({"data":{"alloy":{"v":"v1","isReady":true},"__typename":"Query"}})");
  CHECK(json("{ components { id name health { message } exports debugInfo } }") ==
        R"({"data":{"components":[{"id":"local.file.note","name":"local.file",)"
        R"("health":{"message":"started \"it\""},"exports":"[{\"name\":\"content\"}]",)"
        R"("debugInfo":null}]}})");
}

TEST_CASE_FIXTURE(Fixture, "GraphQL looks a component up only for what lists don't say") {
  (void)json("{ components { id name health { message lastUpdated } } }");
  CHECK(directory.detailed == 0);
  (void)json("{ components { arguments exports debugInfo } }");
  CHECK(directory.detailed == 1);
}

TEST_CASE_FIXTURE(Fixture, "GraphQL takes variables, fragments and conditions") {
  const std::string query = R"(
    query Q($id: ID!, $with: Boolean = false) {
      component(id: $id) { ...F exports @include(if: $with) }
      component(id: $id) { health { message } }
    }
    fragment F on Component { name ... on Component { id @skip(if: true) } })";
  CHECK(json(query, R"({"id":"local.file.note"})") ==
        R"({"data":{"component":{"name":"local.file","health":{"message":"started \"it\""}}}})");
  CHECK(json(query, R"({"id":"local.file.note","with":true})").contains("content"));
  CHECK(error(query) == "must be defined");
  CHECK(error(query, R"({"id":null})") == "cannot be null");
  CHECK(error(query, R"({"id":true})") == "cannot use bool as ID");
  CHECK(ask(query, "{").status == 400);
}

TEST_CASE_FIXTURE(Fixture, "a field of GraphQL that fails is null and says where") {
  CHECK(json("{ x: component(id: \"y\") { name } alloy { version } }") ==
        R"({"errors":[{"message":"component not found","path":["x"],)"
        R"("locations":[{"line":1,"column":3}]}],"data":{"x":null,"alloy":{"version":"v1"}}})");
}

TEST_CASE_FIXTURE(Fixture, "one of several GraphQL operations is chosen by its name") {
  const std::string query = "query A { alloy { version } } query B { __typename }";
  CHECK(ask(query, "", "B").json == R"({"data":{"__typename":"Query"}})");
  CHECK(ask(query, "", "C").status == 422);
  CHECK(error(query) == "operation  not found");
  CHECK(error("") == "no operation provided");
}

TEST_CASE_FIXTURE(Fixture, "GraphQL refuses what the schema doesn't have") {
  CHECK(json("{ alloy { nope } }") ==
        R"({"errors":[{"message":"Cannot query field \"nope\" on type \"Alloy\".",)"
        R"("locations":[{"line":1,"column":11}],)"
        R"("extensions":{"code":"GRAPHQL_VALIDATION_FAILED"}}],"data":null})");
  CHECK(error("{ alloy { versoin } }") ==
        "Cannot query field \"versoin\" on type \"Alloy\". Did you mean \"version\"?");
  CHECK(error("{ alloy }") ==
        "Field \"alloy\" of type \"Alloy!\" must have a selection of subfields. Did you mean "
        "\"alloy { ... }\"?");
  CHECK(error("{ alloy { version { x } } }") == "Cannot query field \"x\" on type \"String\".");
  CHECK(error("{ component { id } }") ==
        "Field \"component\" argument \"id\" of type \"ID!\" is required, but it was not "
        "provided.");
  CHECK(error("{ component(id: true) { id } }") ==
        "ID cannot represent a non-string and non-integer value: true");
  CHECK(error("{ component(id: \"a\", di: 1) { id } }") ==
        "Unknown argument \"di\" on field \"Query.component\".");
  CHECK(error("mutation { x }") == "Schema does not support operation type \"mutation\"");
  CHECK(error("{ alloy @nope { version } }") == "Unknown directive \"@nope\".");
  CHECK(error("{ alloy @skip { version } }") ==
        "Directive \"@skip\" argument \"if\" of type \"Boolean!\" is required, but it was not "
        "provided.");
  CHECK(error("query @skip(if: true) { alloy { version } }") ==
        "Directive \"@skip\" may not be used on QUERY.");
}

TEST_CASE_FIXTURE(Fixture, "GraphQL refuses variables that don't fit or are not there") {
  CHECK(error("{ component(id: $a) { id } }") == "Variable \"$a\" is not defined.");
  CHECK(error("query Q { component(id: $a) { id } }") ==
        "Variable \"$a\" is not defined by operation \"Q\".");
  CHECK(error("query($a: ID) { component(id: $a) { id } }") ==
        "Variable \"$a\" of type \"ID\" used in position expecting type \"ID!\".");
  CHECK(error("query($a: ID!) { __typename }") == "Variable \"$a\" is never used.");
  CHECK(error("query($a: Nope) { __typename }") == "Unknown type \"Nope\".");
  CHECK(error("query($a: Alloy) { component(id: $a) { id } }") ==
        "Variable \"$a\" of type \"Alloy\" used in position expecting type \"ID!\".");
}

TEST_CASE_FIXTURE(Fixture, "GraphQL refuses fragments that lead nowhere, in circles or too deep") {
  CHECK(error("{ ...F }") == "Unknown fragment \"F\".");
  CHECK(error("{ __typename } fragment F on Alloy { version }") == "Fragment \"F\" is never used.");
  CHECK(error("{ ...F } fragment F on Alloy { version }") ==
        "Fragment \"F\" cannot be spread here as objects of type \"Query\" can never be of type "
        "\"Alloy\".");
  CHECK(error("{ ...A } fragment A on Query { ...B } fragment B on Query { ...A }") ==
        "Cannot spread fragment \"A\" within itself via \"B\".");
  std::string chain = "{ ...F0 }";
  for (int i = 0; i < 200; ++i)
    chain += "fragment F" + std::to_string(i) + " on Query { ...F" + std::to_string(i + 1) + " }";
  CHECK(error(chain).ends_with("100 levels deep once its fragments are in place"));
}

TEST_CASE_FIXTURE(Fixture, "GraphQL refuses two things of one name") {
  CHECK(error("{ alloy { a: version a: branch } }") ==
        "Fields \"a\" conflict because \"version\" and \"branch\" are different fields. Use "
        "different aliases on the fields to fetch both if this was intentional.");
  CHECK(error("{ alloy { a: version } ...F } fragment F on Query { alloy { a: branch } }")
            .starts_with("Fields \"alloy\" conflict because subfields \"a\" conflict because "));
  CHECK(error("{ component(id: 1) { id } component(id: 2) { id } }")
            .contains("they have differing arguments"));
  CHECK(ask("{ component(id: 1) { id } component(id: 1) { id } }").status == 200);
}

// Each fragment selects the next one a hundred times under other names.
TEST_CASE_FIXTURE(Fixture, "small GraphQL requests can't ask for endless answers") {
  const auto many = [](std::string_view name, std::string_view of) {
    std::string out;
    for (int i = 0; i < 300; ++i)
      out += "a" + std::to_string(i) + ": " + std::string(name) + std::string(of) + " ";
    return out;
  };
  const std::string query = "{ " + many("components", " { ...C }") +
                            "} fragment C on Component { " + many("health", " { ...H }") +
                            "} fragment H on Health { " + many("message", "") + "}";
  const auto document = parse_document(query);
  REQUIRE(document.has_value());
  ManualClock still;  // On a busy machine, the limit of time would come first.
  const std::string answer = execute(*document, document->operations[0], {}, program_schema(),
                                     program_query(program), still, {.answer_bytes_max = 1 << 20});
  CHECK(
      answer ==
      R"({"errors":[{"message":"the answer would have more than 1 MiB; ask for less at a time"}],)"
      R"("data":null})");
  std::string same = "{";
  for (int i = 0; i < 4000; ++i) same += " __typename";
  CHECK(error(same + "}").starts_with("the query selects too many fields of the same name"));
}

TEST_CASE_FIXTURE(Fixture, "GraphQL describes its schema") {
  CHECK(json("{ __type(name: \"Query\") { kind fields { name type { kind name ofType { kind } } "
             "args { name defaultValue } } } }") ==
        R"({"data":{"__type":{"kind":"OBJECT","fields":[)"
        R"({"name":"alloy","type":{"kind":"NON_NULL","name":null,"ofType":{"kind":"OBJECT"}},)"
        R"("args":[]},)"
        R"({"name":"components","type":{"kind":"NON_NULL","name":null,"ofType":{"kind":"LIST"}},)"
        R"("args":[]},)"
        R"({"name":"component","type":{"kind":"OBJECT","name":"Component","ofType":null},)"
        R"("args":[{"name":"id","defaultValue":null}]}]}}})");
  CHECK(json("{ __type(name: \"Nope\") { kind } }") == R"({"data":{"__type":null}})");
  const std::string all = json(
      "{ __schema { queryType { name } mutationType { name } types { name fields { name } "
      "enumValues { name } inputFields { name } interfaces { name } possibleTypes { name } } "
      "directives { name locations args { name type { ofType { name } } defaultValue } } } }");
  CHECK(
      all.starts_with(R"({"data":{"__schema":{"queryType":{"name":"Query"},"mutationType":null)"));
  CHECK(all.contains(R"("name":"skip","locations":["FIELD","FRAGMENT_SPREAD","INLINE_FRAGMENT"])"));
}

}  // namespace
}  // namespace alloy::graphql

// Tests local values, switched components, typed arguments and `validate --portable`.
#include "runtime/testing/test_program.h"
#include "runtime/validation/validate.h"
#include "runtime/validation/validate_portable.h"

namespace alloy::runtime {
namespace {

using Entries = std::vector<std::string>;

// Returns the errors of a load, after checking that validate has the same words for them.
std::string refusal_of(const std::string& text, std::string_view words) {
  const std::array types = {&test::value_type};
  CHECK(validate(config_from_text("config.alloy", text), {.components = types})
            .to_string()
            .contains(words));
  return test::Program().load(text);
}

TEST_CASE("local values have any order, follow changes, and are private to their module") {
  test::Program program(Stability::experimental);
  const std::string text = R"(
    locals { b = locals.a + 1 }
    locals { a = test.value.in.value }
    foreach "each" {
      collection = [100]
      var = "n"
      template {
        locals { c = n }
        test.value "sum" { value = locals.c + locals.b }
      }
    }
    test.value "out" { value = locals.b })";
  REQUIRE(program.load("test.value \"in\" { value = 1 }" + text) == "");
  CHECK(program.info("test.value.in").data_flow_edges_to ==
        Entries{"foreach.each", "test.value.out"});
  REQUIRE(program.load("test.value \"in\" { value = 20 }" + text) == "");
  CHECK(program.info("test.value.out").exports.contains("\"value\":21"));
  CHECK(
      program.info("foreach.each/foreach_100_1/test.value.sum").exports.contains("\"value\":121"));
  const std::string_view unknown = "\"locals.a\" does not exist or is out of scope";
  CHECK(refusal_of(
            "locals { a = 1 }\ndeclare \"m\" { export \"e\" { value = locals.a } }\nm \"x\" { }",
            unknown)
            .contains(unknown));
}

TEST_CASE("a cycle of local values shows the way round, and a repeated one its first place") {
  const std::string_view way = "2:1: cycle: locals.a -> locals.c -> locals.b -> locals.a";
  CHECK(refusal_of("locals {\na = locals.c\nb = locals.a\nc = [locals.b]\n}", way).contains(way));
  const std::string_view twice = "2:10: locals.a already declared at config.alloy:1:10";
  CHECK(refusal_of("locals { a = 1 }\nlocals { a = 2 }", twice).contains(twice));
}

TEST_CASE("local values that nest each other without end are refused") {
  std::string text = "locals {\nv0 = 1\n";
  for (int i = 0; i < 2001; ++i) text += fmt::format("v{} = [locals.v{}]\n", i + 1, i);
  CHECK(test::Program().load(text + "}").contains("nested more than 2000 levels deep"));
}

TEST_CASE("the blocks of a load share one limit of memory") {
  std::string text = "locals {\nunit = string.format(\"%999999d\", 1)\n";
  for (int i = 0; i < 8; ++i)
    text += fmt::format("v{} = string.join(range(100), locals.unit)\n", i);
  CHECK(test::Program().load(text + "}").contains("makes more than 512 MiB of values"));
}

TEST_CASE("a component of the user may still be called locals") {
  CHECK(test::Program().load(R"(
    declare "locals" { export "a" { value = 1 } }
    locals "x" { }
    test.value "out" { value = locals.x.a })") == "");
}

TEST_CASE("a switched component stops after its users have let go, and starts anew") {
  const auto text = [](std::string_view is_on) {
    return fmt::format(R"(
      declare "m" {{ test.value "inner" {{ }} }}
      locals {{ on = {} }}
      test.value "user" {{ value = if locals.on then test.value.part.value else 0 }}
      test.value "part" {{
        value = 7
        lifecycle {{ enabled = locals.on }}
      }}
      m "x" {{ lifecycle {{ enabled = locals.on }} }})",
                       is_on);
  };
  test::Program program;
  REQUIRE(program.load(text("false")) == "");
  CHECK(program.journal.count("update test.value.part") == 0);
  for (size_t round = 0; round < 2; ++round) {
    REQUIRE(program.load(text("true")) == "");
    REQUIRE(program.eventually(
        [&] { return program.journal.count("start m.x/test.value.inner") == 1; }));
    CHECK(program.info("test.value.user").exports.contains("\"value\":7"));
    CHECK(program.info("test.value.part").health.state == HealthState::healthy);
    program.journal.take();
    REQUIRE(program.load(text("false")) == "");
    const Entries journal = program.journal.take();
    CHECK(journal.front() == "update test.value.user");
    for (const char* entry :
         {"stop test.value.part", "destroy test.value.part", "stop m.x/test.value.inner"})
      CHECK(std::ranges::count(journal, entry) == 1);
    CHECK(program.info("m.x").health.message == "switched off by its lifecycle block");
  }
}

TEST_CASE("a reference to a component that is switched off is a mistake of the user") {
  CHECK(test::Program()
            .load(R"(
    test.value "part" { lifecycle { enabled = false } }
    test.value "user" { value = test.value.part.value })")
            .contains("3:5: Failed to build component: test.value.part.value is of a component "
                      "that is switched off"));
}

TEST_CASE("an argument of a wrong type is reported at the caller") {
  const auto call = [](std::string_view type, std::string_view value) {
    return fmt::format(
        "m \"x\" {{ a = {} }}\ndeclare \"m\" {{ argument \"a\" {{ type = \"{}\" }} }}", value,
        type);
  };
  const std::array<std::array<std::string_view, 3>, 5> rows = {{
      {"number", "\"1\"", "1:13: \"1\" should be number, got string"},
      {"object(list(bool))", "{k = [true, 2]}", "1:25: 2 should be bool, got number"},
      {"string", "null", "1:13: null should be string, got null"},
      {"list(logs_receiver)", "[1]", "1:14: 1 should be loki.LogsReceiver, got number"},
      {"duration", "\"soon\"", "1:13: \"soon\""},
  }};
  for (const auto& [type, value, words] : rows)
    CHECK(refusal_of(call(type, value), words).contains(words));
  test::Program program;
  CHECK(program.load(call("numbr", "1")).contains("type \"numbr\" is none of any, bool"));
  REQUIRE(program.load(call("list(secret)", "[\"hunter2\"]")) == "");
  CHECK(program.info("m.x").arguments.contains("(secret)"));
  CHECK(!program.info("m.x").arguments.contains("hunter2"));
}

TEST_CASE("everything that Grafana Alloy would refuse is named, and nothing else") {
  const auto unportable = [](std::string text) {
    std::string lines;
    for (const auto& each : find_unportable(config_from_text("f", std::move(text)), {}))
      lines += fmt::format("{} {}\n", each.range.start.line, each.message);
    return lines;
  };
  CHECK(unportable(R"(locals { a = [if true then 1 else 2] }
    declare "m" { argument "a" { type = "any" } }
    test.value "x" {
      value = [for n in range(2) : n]
      lifecycle { }
      dynamic "rule" { }
    }
    import.string "i" { content = `declare "d" { locals { } }` })") ==
        "1 Grafana Alloy has no locals\n1 Grafana Alloy has no conditions with if\n"
        "2 Grafana Alloy has no argument \"type\" in argument\n4 Grafana Alloy has no loops with "
        "for\n"
        "5 Grafana Alloy has no block \"lifecycle\"\n6 Grafana Alloy has no block \"dynamic\"\n"
        "4 Grafana Alloy has no function range\n"
        "8 in the imported text, i:1:15: Grafana Alloy has no locals\n");
  CHECK(unportable("declare \"keys\" { }\nkeys \"a\" { if = keys.b.c }") == "");
}

}  // namespace
}  // namespace alloy::runtime

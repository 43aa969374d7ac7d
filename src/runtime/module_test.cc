#include "runtime/module.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "runtime/nodes/node_health.h"
#include "runtime/testing/test_program.h"

namespace alloy::runtime {
namespace {

using test::Program;

const std::string increment = R"(
  declare "inc" {
    argument "v" { }
    test.value "inner" { value = argument.v.value + 1 }
    export "out" { value = test.value.inner.value }
  }
)";

std::string exported(Program& program, std::string_view id) {
  std::string text = program.info(id).exports;
  const size_t at = text.rfind("\"value\":");
  return at == std::string::npos ? text : text.substr(at + 8, text.find('}', at) - at - 8);
}

}  // namespace

TEST_CASE("a custom component is a module with arguments and exports") {
  Program program;
  CHECK(program.load(increment + R"(
    inc "a" { v = 1 }
    inc "b" { v = inc.a.out }
  )") == "");
  CHECK(exported(program, "inc.b") == "3");
  CHECK(exported(program, "inc.b/test.value.inner") == "3");
  CHECK(program.info("inc.b").created_module_ids == std::vector<std::string>{"inc.b"});
  CHECK(program.info("inc.b").health.state == HealthState::healthy);
  CHECK(program.controller().list_components("inc.a")->size() == 1);
}

TEST_CASE("a change runs through modules to those that use them") {
  Program program;
  REQUIRE(program.load(increment + R"(
    test.value "in" { value = 1 }
    inc "a" { v = test.value.in.value }
    test.value "out" { value = inc.a.out }
  )") == "");
  REQUIRE(program.load(increment + R"(
    test.value "in" { value = 10 }
    inc "a" { v = test.value.in.value }
    test.value "out" { value = inc.a.out }
  )") == "");
  CHECK(exported(program, "test.value.out") == "11");
}

TEST_CASE("an evaluation long after the load names the same places as the load") {
  Program program;
  const std::string rest = R"(
    inc "a" { v = test.value.in.value }
    test.value "last" { value = inc.a.out * 2 }
  )";
  REQUIRE(program.load(increment + "test.value \"in\" { value = 1 }" + rest) == "");
  CHECK(exported(program, "test.value.last") == "4");
  const std::string error =
      program.load(increment + "test.value \"in\" { value = 1 / 0 * [] }" + rest);
  CHECK(error.starts_with("config.alloy:7:"));
  // The failed load has left the other blocks unchanged, with their own syntax trees.
  REQUIRE(program.load(increment + "test.value \"in\" { value = 20 }" + rest) == "");
  CHECK(exported(program, "test.value.last") == "42");
}

TEST_CASE("children of foreach are named by the letters and digits of their items, of any script") {
  Program program(Stability::experimental);
  REQUIRE(program.load(R"(
    foreach "each" {
      collection = ["größe", "Ω", "Д", "a-½٣"]
      var        = "item"
      template { test.value "x" { value = item } }
    }
  )") == "");
  for (const std::string_view name : {"größe", "Ω", "Д", "a__٣"}) {
    CHECK(program.controller().has_component(
        fmt::format("foreach.each/foreach_{}_1/test.value.x", name)));
  }
}

TEST_CASE("a configuration from a server is a module") {
  Program program(Stability::generally_available, 2, "remotecfg");
  CHECK(program.load(R"(
    argument "v" {
      optional = true
      default  = 4
    }
    test.value "a" { value = argument.v.value }
    export "out" { value = test.value.a.value }
  )") == "");
  CHECK(exported(program, "remotecfg/test.value.a") == "4");
  CHECK(program.load("argument \"v\" { }").contains("missing required argument \"v\" to module"));
  CHECK(program.load("http { }").contains("service blocks not allowed inside a module: \"http\""));
  CHECK(program.load("logging { }").contains("logging block not allowed inside a module"));
}

TEST_CASE("what is inside a custom component starts and stops with it") {
  Program program;
  REQUIRE(program.load(increment + "inc \"a\" { v = 1 }") == "");
  CHECK(program.eventually(
      [&] { return program.journal.count("start inc.a/test.value.inner") == 1; }));
  REQUIRE(program.load(increment) == "");
  CHECK(program.journal.count("stop inc.a/test.value.inner") == 1);
  CHECK(program.eventually(
      [&] { return program.journal.count("destroy inc.a/test.value.inner") == 1; }));
  CHECK(!program.controller().has_component("inc.a/test.value.inner"));
}

TEST_CASE("missing and unknown arguments of a module are mistakes") {
  Program program;
  CHECK(program.load(increment + "inc \"a\" { }") ==
        "config.alloy:3:5: Failed to evaluate node for config block: missing required argument "
        "\"v\" to module; config.alloy:4:34: identifier \"argument\" does not exist");
  CHECK(program.load(increment + "inc \"a\" { v = 1\n w = 2 }") ==
        "-: Provided argument \"w\" is not defined in the module");
}

TEST_CASE("arguments of a module can be asked for as a whole, or in vain") {
  Program program;
  CHECK(program.load(R"(
    declare "m" {
      argument "a" { }
      export "all" { value = argument }
    }
    m "x" { a = 1 }
    test.value "y" { value = m.x.all.a.value }
  )") == "");
  CHECK(exported(program, "test.value.y") == "1");
  const std::string wrong = R"(declare "m" {
      argument "a" { optional = true }
      export "b" { value = argument.b.value }
    })";
  CHECK(program.load(wrong + "\nm \"x\" { a = 1 }").contains("field \"b\" does not exist"));
  Program other;
  CHECK(other.load(wrong + "\nm \"x\" { }")
            .contains("component \"argument.b.value\" does not exist"));
}

TEST_CASE("a custom component takes attributes only, the last of each name, and needs no label") {
  Program program;
  const std::string echo = R"(declare "echo" {
      argument "v" { }
      export "v" { value = argument.v.value }
    })";
  CHECK(program.load(echo + "\necho \"x\" {\n v = 1\n v = 2\n}") == "");
  CHECK(exported(program, "echo.x") == "2");
  CHECK(program.load(echo + "\necho {\n v = 3\n}") == "");
  CHECK(exported(program, "echo") == "3");
  CHECK(program.load(echo + "\necho \"x\" { v { } }").contains("nested blocks not supported here"));
}

TEST_CASE("what is declared beside an import that fails is there all the same") {
  Program program;
  const std::string failed = program.load(R"(
    import.string "m" {
      content = "import.file \"n\" {\n filename = \"/none\"\n}\ndeclare \"t\" {\n n.x \"a\" { }\n}"
    }
    m.t "x" { }
  )");
  CHECK(failed.contains("namespace: \"n\", componentName: \"x\""));
}

TEST_CASE("an import inside an import that fails at first is tried again") {
  std::string folder = (std::filesystem::temp_directory_path() / "module.XXXXXX").string();
  REQUIRE(mkdtemp(folder.data()) != nullptr);
  const std::string import = fmt::format(
      "import.string \"m\" {{ content = `import.file \"n\" {{ filename = \"{}/n.alloy\" }}\n"
      "declare \"t\" {{ n.x \"a\" {{ }} }}` }}\n",
      folder);
  Program program;
  REQUIRE(program.load(import) == "");
  std::ofstream(folder + "/n.alloy") << "declare \"x\" { test.value \"v\" { value = 1 } }";
  // The text of the outer import is the same, so a load alone does not look at the inner one.
  CHECK(program.eventually([&] {
    program.clock.advance(1s);
    return program.load(import + "m.t \"y\" { }") == "";
  }));
  program.shutdown();
  std::filesystem::remove_all(folder);
}

TEST_CASE("a module that arrives late starts although one of its nodes fails") {
  std::string folder = (std::filesystem::temp_directory_path() / "module.XXXXXX").string();
  REQUIRE(mkdtemp(folder.data()) != nullptr);
  Program program;
  REQUIRE(program.load("") == "");
  CHECK(program.load(fmt::format("import.file \"m\" {{ filename = \"{}/m\" }}\nm.t \"a\" {{ }}",
                                 folder)) != "");
  std::ofstream(folder + "/m")
      << "declare \"t\" {\ntest.value \"ok\" { }\ntest.value \"bad\" { fail = true }\n}";
  CHECK(program.eventually([&] {
    program.clock.advance(1s);
    return program.journal.count("start m.t.a/test.value.ok") == 1;
  }));
  program.shutdown();
  std::filesystem::remove_all(folder);
}

TEST_CASE("the path of a module from a folder is as the user wrote it") {
  std::string folder = (std::filesystem::temp_directory_path() / "module.XXXXXX").string();
  REQUIRE(mkdtemp(folder.data()) != nullptr);
  std::ofstream(folder + "/m.alloy")
      << "declare \"where\" { export \"v\" { value = module_path } }";
  Program program;
  for (const std::string& written : {folder, folder + "/"}) {
    CHECK(program.load(fmt::format("import.file \"m\" {{ filename = \"{}\" }}\nm.where \"a\" {{ }}",
                                   written)) == "");
    CHECK(exported(program, "m.where.a") == fmt::format("\"{}\"", written));
  }
  program.shutdown();
  std::filesystem::remove_all(folder);
}

TEST_CASE("a module from a folder follows its changes while another file there never rests") {
  std::string folder = (std::filesystem::temp_directory_path() / "module.XXXXXX").string();
  REQUIRE(mkdtemp(folder.data()) != nullptr);
  const auto write_module = [&](int value) {
    std::ofstream(folder + "/m.alloy")
        << fmt::format("declare \"one\" {{ export \"v\" {{ value = {} }} }}", value);
  };
  write_module(1);
  Program program;
  REQUIRE(program.load(fmt::format("import.file \"m\" {{ filename = \"{}\" }}\nm.one \"a\" {{ }}",
                                   folder)) == "");
  {
    const std::jthread writer([&](const std::stop_token& stop) {
      while (!stop.stop_requested()) {
        std::ofstream(folder + "/other.log") << "x";
        std::this_thread::sleep_for(std::chrono::milliseconds(1));
      }
    });
    write_module(2);
    CHECK(program.eventually([&] { return exported(program, "m.one.a") == "2"; }));
  }
  program.shutdown();
  std::filesystem::remove_all(folder);
}

TEST_CASE("imported content is used and replaced; a load that would use bad content fails") {
  Program program;
  const auto config = [](std::string_view content) {
    return fmt::format("import.string \"m\" {{ content = `{}` }}\nm.inc \"a\" {{ v = 1 }}",
                       content);
  };
  REQUIRE(program.load(config(increment)) == "");
  CHECK(exported(program, "m.inc.a") == "2");
  for (const std::string_view bad : {"declare \"inc\" {", "test.value \"a\" { }"}) {
    CHECK(program.load(config(bad)).contains("namespace: \"m\", componentName: \"inc\""));
    CHECK(exported(program, "m.inc.a") == "2");  // The previous content keeps running.
  }
  CHECK(program.load(config(R"(declare "inc" { argument "v" { }
                                              export "out" { value = argument.v.value + 5 } })")) ==
        "");
  CHECK(exported(program, "m.inc.a") == "6");
}

TEST_CASE("foreach makes a module for each item, and only touches those that change") {
  Program program(Stability::experimental);
  const auto config = [](std::string_view items) {
    return fmt::format(R"(
      test.value "outer" {{ value = 10 }}
      foreach "each" {{
        collection = [{}]
        var = "item"
        template {{ test.value "x" {{ value = item + test.value.outer.value }} }}
      }})",
                       items);
  };
  REQUIRE(program.load(config("1, 2, 1")) == "");
  CHECK(program.info("foreach.each").created_module_ids ==
        std::vector<std::string>{"foreach.each/foreach_1_1", "foreach.each/foreach_1_2",
                                 "foreach.each/foreach_2_1"});
  CHECK(exported(program, "foreach.each/foreach_2_1/test.value.x") == "12");
  program.journal.take();
  REQUIRE(program.load(config("2, 3")) == "");
  CHECK(!program.controller().has_component("foreach.each/foreach_1_1/test.value.x"));
  CHECK(exported(program, "foreach.each/foreach_3_1/test.value.x") == "13");
  CHECK(program.journal.count("update foreach.each/foreach_2_1/test.value.x") == 0);
}

TEST_CASE("children of a foreach run on while their metrics are shown and hidden") {
  Program program(Stability::experimental);
  const auto config = [](std::string_view shown) {
    return fmt::format(R"(
      foreach "each" {{
        collection     = [1]
        var            = "item"
        enable_metrics = {}
        template {{ test.value "x" {{ value = item }} }}
      }})",
                       shown);
  };
  const auto shows_child = [&] {
    MetricFamilies families;
    MetricFamiliesSink sink(families);
    program.controller().collect_metrics(sink);
    const auto& evaluating = families["alloy_component_controller_evaluating"].samples;
    return std::ranges::any_of(evaluating, [](const MetricSample& sample) {
      return std::ranges::count(sample.labels, MetricLabel("controller_path", "/foreach.each")) > 0;
    });
  };
  REQUIRE(program.load(config("false")) == "");
  CHECK(!shows_child());
  const std::string child = "foreach.each/foreach_1_1/test.value.x";
  REQUIRE(program.eventually([&] { return program.journal.count("start " + child) == 1; }));
  for (const bool is_shown : {true, false}) {
    REQUIRE(program.load(config(is_shown ? "true" : "false")) == "");
    CHECK(shows_child() == is_shown);
  }
  // Another instance beside the first would use the same data on disk.
  CHECK(program.journal.count("update " + child) == 1);
  CHECK(program.journal.count("destroy " + child) == 0);
}

TEST_CASE("what is declared in the template of a foreach can use its item and what is around it") {
  Program program(Stability::experimental);
  REQUIRE(program.load(R"(
      test.value "outer" { value = 10 }
      foreach "each" {
        collection = [1]
        var = "item"
        template {
          declare "sum" {
            test.value "x" { value = item + test.value.outer.value }
          }
          sum "s" { }
        }
      })") == "");
  CHECK(exported(program, "foreach.each/foreach_1_1/sum.s/test.value.x") == "11");
}

TEST_CASE("a block of a template uses components of one namespace inside and outside") {
  Program program(Stability::experimental);
  REQUIRE(program.load(R"(
      test.value "outer" { value = 10 }
      test.value "inner" { value = 100 }
      foreach "each" {
        collection = [1]
        var = "item"
        template {
          test.value "inner" { value = item }
          test.value "x" { value = test.value.inner.value + test.value.outer.value }
        }
      })") == "");
  CHECK(exported(program, "foreach.each/foreach_1_1/test.value.x") == "11");
}

TEST_CASE("10,000 components load, and a change reaches all that depend on it, and nothing else") {
  Program program;
  const auto config = [](int value) {
    std::string text = fmt::format(
        "test.value \"root\" {{ value = {} }}\ntest.value \"calm\" {{ value = 7 }}\n", value);
    for (int i = 0; i < 5000; ++i) {
      text += fmt::format("test.value \"n{}\" {{ value = test.value.root.value }}\n", i);
      text += fmt::format("test.value \"m{}\" {{ value = test.value.calm.value }}\n", i);
    }
    return text;
  };
  REQUIRE(program.load(config(1)) == "");
  program.journal.take();
  REQUIRE(program.load(config(2)) == "");
  CHECK(exported(program, "test.value.n4999") == "2");
  const auto entries = program.journal.take();
  CHECK(std::ranges::count(entries, "update test.value.n17") == 1);
  CHECK(std::ranges::count_if(entries, [](const std::string& entry) {
          return entry.starts_with("update test.value.n");
        }) == 5000);
  CHECK(std::ranges::none_of(
      entries, [](const std::string& entry) { return entry.starts_with("update test.value.m"); }));
}

TEST_CASE("what refers to a component that was never built keeps its arguments or waits") {
  const auto text = [](std::string_view password) {
    return fmt::format(R"(
      declare "vault" {{
        argument "v" {{ }}
        export "out" {{ value = argument.v.value }}
      }}
      test.value "password" {{ {} }}
      test.value "old" {{ value = [test.value.password.value] }}
      test.value "new" {{ value = [test.value.password.value] }}
      vault "v" {{ v = test.value.password.value }}
      test.value "behind" {{ value = [vault.v.out] }}
      foreach "each" {{
        collection = ["a"]
        var = "item"
        template {{
          test.value "inside" {{ value = [test.value.password.value] }}
        }}
      }})",
                       password);
  };
  const std::vector<std::string> waiting = {"test.value.new", "test.value.behind",
                                            "foreach.each/foreach_a_1/test.value.inside"};
  Program program(Stability::experimental);
  REQUIRE(program.load(R"(test.value "old" { value = 7 })") == "");
  const std::string errors = program.load(text("fail = true"));
  CHECK(errors.contains("told to fail"));
  CHECK_FALSE(errors.contains("does not exist"));
  CHECK(exported(program, "test.value.old") == "7");
  CHECK(program.info("test.value.old")
            .health.message.contains("waiting for test.value.password.value"));
  for (const std::string& id : waiting) {
    CHECK_MESSAGE(program.journal.count("update " + id) == 0, id);
    CHECK_MESSAGE(program.info(id).health.message.contains("waiting for"), id);
  }
  REQUIRE(program.load(text("value = 8")) == "");
  CHECK(exported(program, "test.value.old") == "8");
  for (const std::string& id : waiting)
    CHECK_MESSAGE(program.eventually([&] { return program.journal.count("start " + id) == 1; }),
                  id);
}

TEST_CASE("an export of a module is lacking while what it refers to was never built") {
  Program program;
  REQUIRE(program.load(R"(test.value "user" { value = 7 })") == "");
  const std::string errors = program.load(R"(
    declare "vault" {
      test.value "password" { fail = true }
      export "lacking" { value = test.value.password.value }
      export "fine" { value = 1 }
    }
    vault "v" { }
    test.value "user" { value = vault.v.lacking }
    test.value "other" { value = vault.v.fine }
  )");
  CHECK(errors.contains("told to fail"));
  CHECK_FALSE(errors.contains("does not exist"));
  CHECK(exported(program, "test.value.user") == "7");
  CHECK(exported(program, "test.value.other") == "1");
}

TEST_CASE("a component that gives up is shown with its reason") {
  NodeHealth health(component_words, WallTime());
  health.report(HealthState::unhealthy, "no folder", WallTime());
  health.ended("", WallTime());
  CHECK(health.get().state == HealthState::exited);
  CHECK(health.get().message == "component shut down with error: no folder");
}

}  // namespace alloy::runtime

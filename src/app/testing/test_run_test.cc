#include "app/testing/test_run.h"

#include <filesystem>
#include <fstream>

#include <doctest/doctest.h>

#include "app/service_blocks.h"
#include "component/registry.h"

namespace alloy::app::testing {
namespace {

namespace fs = std::filesystem;

// A folder with a configuration and its tests, gone at the end.
class Folder {
 public:
  explicit Folder(std::string_view config = "") {
    std::string name = (fs::temp_directory_path() / "test_run_test.XXXXXX").string();
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    path_ = name;
    write("a.alloy", config);
  }
  ~Folder() { fs::remove_all(path_); }
  Folder(const Folder&) = delete;
  Folder& operator=(const Folder&) = delete;

  void write(std::string_view name, std::string_view text) const {
    std::ofstream(path_ / name) << text;
  }
  // Returns all errors in the tests of a.alloy, and whatever keeps them from running.
  std::string run(std::string_view tests, std::string names = "*") const {
    write("a_test.alloy", tests);
    const auto files = run_tests({.paths = {path_.string()},
                                  .names = std::move(names),
                                  .read = runtime::read_config,
                                  .services = describe_service_blocks(),
                                  .stability_min = Stability::experimental});
    REQUIRE(files);
    std::string text;
    for (const FileResult& file : *files) {
      text += file.trouble;
      for (const TestResult& test : file.tests)
        for (const TestError& error : test.errors) text += error.message;
    }
    return text;
  }

 private:
  fs::path path_;
};

constexpr std::string_view logs = R"(
loki.source.file "in" {
	targets    = []
	forward_to = [loki.process.p.receiver]
}
loki.process "p" {
	forward_to = [loki.write.out.receiver]
	stage.multiline {
		firstline     = "^\\S"
		max_wait_time = "3s"
	}
}
loki.write "out" {
	endpoint {
		url = sys.env("TEST_RUN_URL")
	}
}
)";

TEST_CASE("lines that a source would read come out where they are expected, when it is time") {
  CHECK(Folder(logs).run(R"(
environment = {TEST_RUN_URL = "http://nobody"}
test "a" {
	input.logs {
		at     = "loki.source.file.in"
		lines  = ["first", "  more"]
		labels = {job = "a"}
	}
	expect.nothing { at = "loki.write.out" }
	wait { duration = "3s" }
	expect.logs {
		at     = "loki.write.out"
		lines  = ["first\n  more"]
		labels = {job = "a"}
	}
	expect.nothing { at = "loki.write.out" }
}
)") == "");
}

TEST_CASE("what did not come and what came unexpectedly stand in the order of the lines") {
  const Folder folder(R"(
loki.relabel "r" {
	forward_to = [loki.echo.out.receiver]
}
loki.echo "out" { }
)");
  CHECK(folder.run(R"(
test "a" {
	input.logs {
		at     = "loki.relabel.r"
		labels = {job = "a"}
		lines  = ["one", "two", "three"]
	}
	expect.logs {
		at    = "loki.echo.out"
		lines = ["one", "zwei", "three"]
	}
}
)") == "at loki.echo.out: - did not come, + came unexpectedly\n  one\n- zwei\n+ two\n  three\n");
}

TEST_CASE("samples are compared in any order, and a series that ended is stale") {
  const Folder folder(R"(
prometheus.scrape "in" {
	targets    = []
	forward_to = [prometheus.relabel.r.receiver]
}
prometheus.relabel "r" {
	forward_to = [prometheus.remote_write.out.receiver]
	rule {
		target_label = "x"
		replacement  = "y"
	}
}
prometheus.remote_write "out" { }
)");
  CHECK(folder.run(R"(
test "a" {
	input.metrics {
		at      = "prometheus.scrape.in"
		samples = `
			up{job="a"} 1
			gone{job="a"} stale
		`
	}
	expect.metrics {
		at      = "prometheus.remote_write.out"
		samples = `
			gone{x="y", job="a"} stale
			up{job="a",x="y"} 1 1893456000000
		`
	}
}
)") == "");
}

TEST_CASE("targets that somebody else would find are relabelled") {
  const Folder folder(R"(
discovery.kubernetes "pods" {
	role = "pod"
}
discovery.relabel "pods" {
	targets = discovery.kubernetes.pods.targets
	rule {
		source_labels = ["pod"]
		regex         = "a"
		action        = "keep"
	}
}
)");
  CHECK(folder.run(R"(
test "a" {
	expect.exports {
		at     = "discovery.relabel.pods"
		values = {output = []}
	}
	input.exports {
		at     = "discovery.kubernetes.pods"
		values = {targets = [{__address__ = "1", pod = "a"}, {__address__ = "2", pod = "b"}]}
	}
	expect.exports {
		at     = "discovery.relabel.pods"
		values = {output = [{__address__ = "1", pod = "a"}]}
	}
}
)") == "");
}

constexpr std::string_view telemetry = R"(
otelcol.receiver.otlp "in" {
	grpc { }
	output {
		traces  = [otelcol.processor.attributes.p.input]
		logs    = [otelcol.processor.attributes.p.input]
		metrics = [otelcol.processor.attributes.p.input]
	}
}
otelcol.processor.attributes "p" {
	action {
		key    = "a"
		value  = 1
		action = "insert"
	}
	output {
		traces  = [otelcol.processor.batch.b.input]
		logs    = [otelcol.processor.batch.b.input]
		metrics = [otelcol.processor.batch.b.input]
	}
}
otelcol.processor.batch "b" {
	output {
		traces  = [otelcol.exporter.otlp.out.input]
		logs    = [otelcol.exporter.otlp.out.input]
		metrics = [otelcol.exporter.otlp.out.input]
	}
}
otelcol.exporter.otlp "out" {
	client {
		endpoint = "nobody:4317"
	}
}
)";

TEST_CASE("spans, log records and data points pass through processors") {
  const Folder folder(telemetry);
  const std::string input = R"(
test "a" {
	input.telemetry {
		at       = "otelcol.receiver.otlp.in"
		resource = {"service.name" = "s"}
		span {
			name       = "GET /"
			attributes = {b = [true, 0.5]}
		}
		log {
			body = "text"
		}
		metric {
			name  = "m"
			type  = "counter"
			value = 5
		}
	}
)";
  CHECK(folder.run(input + R"(
	wait { duration = "1s" }
	expect.telemetry {
		at       = "otelcol.exporter.otlp.out"
		resource = {"service.name" = "s"}
		metric {
			name       = "m"
			type       = "counter"
			value      = 5
			attributes = {a = 1}
		}
		log {
			body       = "text"
			attributes = {a = 1}
		}
		span {
			name       = "GET /"
			kind       = "internal"
			attributes = {a = 1, b = [true, 0.5]}
		}
	}
}
)") == "");
  CHECK(folder.run(input + R"(
	expect.telemetry {
		at = "otelcol.exporter.otlp.out"
		span {
			name = "GET /"
		}
	}
}
)") == R"(at otelcol.exporter.otlp.out: - did not come, + came unexpectedly
- span {"name" = "GET /"}
Nothing has come yet, but something waits for the clock: wait { duration = "200ms" }
)");
}

TEST_CASE("a component that doesn't exist is named, with the one that was probably meant") {
  const Folder folder(R"(loki.echo "out" { })");
  CHECK(folder.run(R"(test "a" {
	expect.nothing { at = "loki.echo.ou" }
})") == R"(there is no component "loki.echo.ou"; did you mean "loki.echo.out"?)");
}

TEST_CASE("exports are refused for a component that doesn't exist or really runs by then") {
  const Folder folder(R"(discovery.relabel "r" { targets = [] })");
  CHECK(folder
            .run(R"(test "a" {
	input.exports {
		at     = "discovery.relabel.x"
		values = {output = []}
	}
})")
            .contains(R"(there is no component "discovery.relabel.x")"));
  CHECK(folder
            .run(R"(test "a" {
	expect.exports {
		at     = "discovery.relabel.r"
		values = {output = []}
	}
	input.exports {
		at     = "discovery.relabel.r"
		values = {output = [{a = "b"}]}
	}
})")
            .contains("discovery.relabel.r really runs"));
}

TEST_CASE("a test that says nothing fails if the configuration can't be loaded") {
  constexpr std::string_view test = "test \"loads\" { }";
  CHECK(Folder(R"(loki.echo "out" { })").run(test) == "");
  CHECK(Folder(R"(loki.echoes "out" { })").run(test).contains("can't be loaded"));
}

TEST_CASE("who would ask a server is played by the test, and passes on what it gets") {
  const Folder folder(R"(
database_observability.postgres "db" {
	data_source_name = "postgres://nobody:5432/postgres"
	forward_to       = [loki.echo.out.receiver]
}
loki.echo "out" { }
otelcol.processor.k8sattributes "pods" {
	output {
		logs = [otelcol.exporter.otlp.out.input]
	}
}
otelcol.exporter.otlp "out" {
	client {
		endpoint = "nobody:4317"
	}
}
)");
  CHECK(folder.run(R"(
test "a" {
	input.telemetry {
		at = "otelcol.processor.k8sattributes.pods"
		log {
			body = "x"
		}
	}
	expect.telemetry {
		at = "otelcol.exporter.otlp.out"
		log {
			body = "x"
		}
	}
	expect.nothing {
		at = "loki.echo.out"
	}
}
)") == "");
}

TEST_CASE("all that is listed as running for real exists") {
  CHECK(std::ranges::count_if(built_in_components(), [](const ComponentType* type) {
          return runs_for_real(*type);
        }) == 41);
}

TEST_CASE("modules are files, also those that would come over the network") {
  const Folder folder(R"(
import.git "shared" {
	repository = "https://nobody/shared.git"
	path       = "module.alloy"
}
shared.shown "a" { }
)");
  folder.write("module.alloy", R"(
declare "shown" {
	loki.echo "inner" { }
}
)");
  const std::string test = R"(
test "a" {
	input.logs {
		at    = "shared.shown.a/loki.echo.inner"
		lines = ["x"]
	}
	expect.logs {
		at    = "shared.shown.a/loki.echo.inner"
		lines = ["x"]
	}
}
)";
  CHECK(folder.run("modules = {\"import.git.shared\" = \"module.alloy\"}\n" + test) == "");
  CHECK(folder.run(test).contains("a test has no network: say with `modules`"));
}

TEST_CASE("only tests of the name run, and files without one are left out") {
  const Folder folder(R"(loki.echo "out" { })");
  constexpr std::string_view tests = R"(
test "good" {
	expect.nothing { at = "loki.echo.out" }
}
test "bad" {
	expect.nothing { at = "loki.echo.none" }
}
)";
  CHECK(folder.run(tests, "g*") == "");
  CHECK(folder.run(tests, "b*") != "");
  CHECK(folder.run(tests, "none") == "");
}

TEST_CASE("all mistakes in a test file are shown at their places") {
  const Folder folder;
  const std::string errors = folder.run(R"(test "a" {
	expect.nothing { }
	input.logs {
		at   = "x"
		line = 5
	}
})");
  CHECK(errors.contains("missing required attribute \"at\""));
  CHECK(errors.contains("a_test.alloy:5:3"));
}

}  // namespace
}  // namespace alloy::app::testing

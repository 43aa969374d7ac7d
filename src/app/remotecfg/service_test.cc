#include "app/remotecfg/service.h"

#include <atomic>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <ranges>

#include "base/protobuf.h"
#include "base/testing/wait_until.h"
#include "component/registry.h"
#include "components/discovery/shared/testing/fake_server.h"

namespace alloy::app::remotecfg {
namespace {

constexpr std::string_view get_config = "/collector.v1.CollectorService/GetConfig";

std::string configuration(std::string_view content, std::string_view hash) {
  ProtobufWriter answer;
  answer.text(1, content);
  answer.text(2, hash);
  return answer.bytes();
}

std::string not_modified() {
  ProtobufWriter answer;
  answer.number(3, 1);
  return answer.bytes();
}

std::string file_component(std::string_view label, const std::string& path) {
  return fmt::format("local.file \"{}\" {{ filename = \"{}\" }}\n", label, path);
}

// A service that polls a server all the time, and the controller that runs what it gets.
class Fixture {
 public:
  Fixture() {
    std::string name = std::filesystem::temp_directory_path() / "alloy-remotecfg-XXXXXX";
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    folder = name;
    services_.add(identity_);
    log_sink_->configure(LogLevel::error, LogFormat::logfmt);
    server.set("/collector.v1.CollectorService/RegisterCollector", "");
    server.set("/collector.v1.CollectorService/UnregisterCollector", "");
  }
  ~Fixture() {
    if (service_) stop();
    std::filesystem::remove_all(folder);
  }

  void start() {
    controller = runtime::Controller::create({.id = "remotecfg",
                                              .components = built_in_components(),
                                              .executor = executor_,
                                              .log_sink = log_sink_,
                                              .services = services_,
                                              .storage_path = folder / "data",
                                              .keeps_on_failure = keeps_on_failure});
    service_.emplace(ServiceOptions{.executor = executor_,
                                    .logger = Logger(log_sink_),
                                    .metrics = metrics_,
                                    .controller = *controller,
                                    .services = services_,
                                    .storage_path = folder / "data",
                                    .module_path = folder,
                                    .keeps_on_failure = keeps_on_failure});
    requests_before_ = std::ssize(server.bodies());
    configure_as("");
    tasks_.spawn(service_->run(stop_.get_token()));
  }
  void stop() {
    std::exchange(stop_, StopSource()).request_stop();
    executor_.run(tasks_.join());
    executor_.run(controller->shutdown());
    service_.reset();
    controller.reset();  // Before the executor.
  }
  void await_polls() const {
    const size_t before = server.bodies().size();
    REQUIRE(wait_until([&] { return server.bodies().size() > before + 5; }));
  }
  void configure_as(const std::string& name) {
    const auto arguments = std::make_shared<Arguments>();
    arguments->url = server.url();
    arguments->id = "one";
    arguments->name = name;
    arguments->poll_frequency = std::chrono::milliseconds(1);
    executor_.run(configure(&*service_, arguments));
  }
  bool runs(std::string_view id) const {
    return controller->has_component(fmt::format("remotecfg/{}", id));
  }
  // Tells whether a request since the last start contained this text.
  bool has_reported(std::string_view text) const {
    return std::ranges::any_of(server.bodies() | std::views::drop(requests_before_),
                               [&](const std::string& body) { return body.contains(text); });
  }

  bool keeps_on_failure = false;
  std::atomic<int> logged_refusals = 0;
  discovery::FakeServer server;
  std::filesystem::path folder;
  std::unique_ptr<runtime::Controller> controller;

 private:
  static Task<> configure(Service* service, std::shared_ptr<const void> arguments) {
    CHECK(co_await service->configure(std::move(arguments)));
  }

  Executor executor_{2};
  std::shared_ptr<LogSink> log_sink_ = std::make_shared<LogSink>([this](std::string_view line) {
    if (line.contains("refused the new remote configuration")) ++logged_refusals;
  });
  Services services_;
  MetricRegistry metrics_;
  Identity identity_{.uid = "one", .version = "v1", .user_agent = "Alloy"};
  std::optional<Service> service_;
  std::ptrdiff_t requests_before_ = 0;
  StopSource stop_;
  TaskGroup tasks_{executor_.any()};
};

}  // namespace

TEST_CASE("a configuration that fails for a passing reason is tried again while another one runs") {
  Fixture fixture;
  const std::string early = fixture.folder / "early";
  const std::string late = fixture.folder / "late";
  std::ofstream(early) << "x";
  fixture.server.set(std::string(get_config), configuration(file_component("a", early), "h1"));
  fixture.start();
  REQUIRE(wait_until([&] { return fixture.runs("local.file.a"); }));
  // Only then the next answer is that to a poll: those to reports are left alone.
  REQUIRE(wait_until([&] { return fixture.has_reported(early); }));

  fixture.server.set(std::string(get_config), configuration(file_component("b", late), "h2"));
  fixture.server.then(std::string(get_config), not_modified());
  REQUIRE(wait_until([&] { return fixture.has_reported("no such file"); }));
  CHECK(wait_until([&] { return fixture.runs("local.file.a"); }));
  std::ofstream(late) << "x";
  CHECK(wait_until([&] { return fixture.runs("local.file.b") && !fixture.runs("local.file.a"); }));
}

TEST_CASE("a configuration that was refused for a late file is tried again, and logged once") {
  Fixture fixture;
  fixture.keeps_on_failure = true;
  const std::string late = fixture.folder / "late";
  fixture.server.set(std::string(get_config),
                     configuration(file_component("a", "/dev/null"), "h1"));
  fixture.start();
  REQUIRE(wait_until([&] { return fixture.has_reported("/dev/null"); }));
  fixture.stop();

  fixture.server.set(std::string(get_config), configuration(file_component("b", late), "h2"));
  fixture.start();
  REQUIRE(wait_until([&] { return fixture.has_reported("was refused"); }));
  fixture.await_polls();
  CHECK(fixture.runs("local.file.a"));
  std::ofstream(late) << "x";
  CHECK(wait_until([&] { return fixture.runs("local.file.b"); }));
  CHECK(wait_until([&] { return fixture.logged_refusals == 1; }));
}

TEST_CASE("a cache that lacked a file is tried again while the server's configuration is invalid") {
  Fixture fixture;
  const std::string late = fixture.folder / "late";
  const std::string cached = file_component("a", late);
  std::ofstream(late) << "x";
  fixture.server.set(std::string(get_config), configuration(cached, "h1"));
  fixture.start();
  REQUIRE(wait_until([&] { return fixture.has_reported(cached); }));
  fixture.stop();

  std::filesystem::remove(late);
  fixture.server.set(std::string(get_config), configuration("broken {", "h2"));
  fixture.start();
  fixture.await_polls();
  std::ofstream(late) << "x";
  CHECK(wait_until([&] { return fixture.has_reported(cached); }));
}

TEST_CASE("the cache of former arguments gives way once the server answers again") {
  Fixture fixture;
  const auto serve = [&](const std::string& version) {
    fixture.server.set(std::string(get_config),
                       configuration(file_component(version, "/dev/null"), version));
    REQUIRE(wait_until([&] { return fixture.runs("local.file." + version); }));
    fixture.await_polls();
  };
  fixture.start();
  serve("v1");
  fixture.configure_as("other");
  fixture.await_polls();
  serve("v2");
  fixture.server.set(std::string(get_config), "", 503);
  fixture.configure_as("");
  REQUIRE(wait_until([&] { return fixture.runs("local.file.v1"); }));
  serve("v2");
}

TEST_CASE("the running configuration is cached for new arguments, although the server's fails") {
  Fixture fixture;
  const std::string good = file_component("a", "/dev/null");
  fixture.server.set(std::string(get_config), configuration(good, "h1"));
  fixture.start();
  REQUIRE(wait_until([&] { return fixture.has_reported(good); }));
  fixture.server.set(std::string(get_config), configuration("broken {", "h2"));
  fixture.configure_as("other");
  CHECK(wait_until([&] {
    const std::filesystem::directory_iterator files(fixture.folder / "data/remotecfg");
    return std::ranges::count_if(
               files, [](const auto& file) { return !file.path().has_extension(); }) == 2;
  }));
}

TEST_CASE("a configuration that was taken away doesn't come back with the next start") {
  Fixture fixture;
  const std::string path = fixture.folder / "file";
  std::ofstream(path) << "x";
  fixture.server.set(std::string(get_config), configuration(file_component("a", path), "h1"));
  fixture.start();
  const auto cached = [&] {
    std::error_code ignored;
    for (const auto& file :
         std::filesystem::directory_iterator(fixture.folder / "data/remotecfg", ignored))
      if (const auto size = file.file_size(ignored); !ignored) return static_cast<int64_t>(size);
    return int64_t{-1};
  };
  REQUIRE(wait_until([&] { return cached() > 0; }));
  fixture.server.set(std::string(get_config), configuration("", "h2"));
  CHECK(wait_until([&] { return cached() == 0; }));
  CHECK_FALSE(fixture.runs("local.file.a"));
}

}  // namespace alloy::app::remotecfg

// pyroscope.ebpf as its users see it.
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/protobuf.h"
#include "component/testing/component_harness.h"
#include "components/pyroscope/shared/testing/test_collector.h"
#include "net/http/body_codec.h"

namespace alloy {

extern const ComponentType pyroscope_ebpf;

namespace {

// Runs for a minute unless it is stopped before.
class Script {
 public:
  explicit Script(std::vector<std::string> command) {
    std::vector<char*> arguments;
    for (std::string& word : command) arguments.push_back(word.data());
    arguments.push_back(nullptr);
    if (::posix_spawnp(&pid_, arguments[0], nullptr, nullptr, arguments.data(), environ) != 0)
      pid_ = 0;
  }
  ~Script() {
    if (pid_ == 0) return;
    ::kill(pid_, SIGKILL);
    ::waitpid(pid_, nullptr, 0);
  }
  Script(const Script&) = delete;
  Script& operator=(const Script&) = delete;

  int pid() const { return pid_; }
  bool is_started() const { return pid_ != 0; }
  // A script that has ended keeps its id until this object goes.
  bool is_running() const {
    siginfo_t end = {};
    return pid_ != 0 && ::waitid(P_PID, pid_, &end, WEXITED | WNOHANG | WNOWAIT) == 0 &&
           end.si_pid == 0;
  }

 private:
  pid_t pid_ = 0;
};

#ifdef __x86_64__
// Holds the files of languages that take no program on their command line.
class SourceFolder {
 public:
  SourceFolder() { std::filesystem::create_directory(path_); }
  ~SourceFolder() { std::filesystem::remove_all(path_); }
  SourceFolder(const SourceFolder&) = delete;
  SourceFolder& operator=(const SourceFolder&) = delete;

  // Returns the path of the new file.
  std::string write(std::string_view name, std::string_view text) const {
    std::ofstream(path_ / name) << text;
    return path_ / name;
  }

 private:
  std::filesystem::path path_ =
      std::filesystem::temp_directory_path() / fmt::format("alloy-sampled-{}", ::getpid());
};
#endif

// Returns the last value of a field in a message, as a number or as bytes.
ProtobufReader field_in(std::string_view message, uint32_t number) {
  ProtobufReader found({});
  for (ProtobufReader fields(message); fields.next();)
    if (fields.field() == number) found = fields;
  return found;
}

// Returns a line for each stack of a profile, with "function file:line < " for each frame.
std::string stacks_in(std::string_view profile) {
  std::map<uint32_t, std::vector<std::string_view>> parts;
  for (ProtobufReader fields(profile); fields.next();)
    parts[fields.field()].push_back(fields.bytes());
  enum : uint8_t { samples = 2, locations = 4, functions = 5, texts = 6 };
  std::string stacks;
  for (const std::string_view sample : parts[samples]) {
    for (ProtobufReader ids(field_in(sample, 1).bytes()); !ids.at_end();) {
      const std::string_view line = field_in(parts[locations].at(ids.varint() - 1), 4).bytes();
      const std::string_view function = parts[functions].at(field_in(line, 1).number() - 1);
      stacks +=
          fmt::format("{} {}:{} < ", parts[texts].at(field_in(function, 2).number()),
                      parts[texts].at(field_in(function, 4).number()), field_in(line, 2).number());
    }
    stacks += '\n';
  }
  return stacks;
}

// Profiles a script until a stack contains these frames, in the form of stacks_in(). Then it
// checks that they vanish once the argument `<language>_enabled` is false.
void check_functions_of(const Script& script, std::string_view language, std::string_view frames) {
  if (!script.is_started()) {
    MESSAGE("skipped: its interpreter isn't installed");
    return;
  }
  const auto collector = std::make_shared<pyroscope::TestCollector>();
  ComponentHarness harness{pyroscope_ebpf};
  harness.variables().set("next", encapsulate<ProfilesReceiver>(collector));
  const auto enable = [&](std::string_view value) {
    return harness.update(fmt::format(R"(
        targets          = [{{"__process_pid__" = "{}"}}]
        forward_to       = [next]
        collect_interval = "100s"
        sample_rate      = 200
        kernel_frames    = false
        {}_enabled = {})",
                                      script.pid(), language, value));
  };
  REQUIRE(enable("true"));
  harness.start();
  REQUIRE(harness.wait_until([&] { return !harness.health().message.empty(); }));
  if (harness.health().state != HealthState::healthy) {
    // Only a missing permission is an excuse.
    REQUIRE_MESSAGE(harness.health().message.contains("this needs root"), harness.health().message);
    MESSAGE("skipped: " << harness.health().message);
    return;
  }
  // The first profile may be of the time before it was known that there is a script. On a busy
  // machine, some interpreters take longer to start than one wait lasts.
  std::string stacks;
  size_t seen = 0;
  const auto profile_until = [&](const std::function<bool()>& is_done) {
    const auto step = [&] {
      harness.clock().advance(1s);
      for (const auto taken = collector->taken(); seen < taken.size(); ++seen)
        stacks += stacks_in(net::unpack_body("gzip", taken[seen].profiles[0], 1 << 20).value());
      return is_done();
    };
    while (script.is_running() && !harness.wait_until(step)) continue;
    return is_done();
  };
  REQUIRE_MESSAGE(profile_until([&] { return stacks.contains(frames); }),
                  stacks.substr(stacks.size() - stacks.size() % 10'000));
  REQUIRE(enable("false"));
  REQUIRE(harness.wait_until(
      [&] { return harness.metric("pyroscope_ebpf_profiling_sessions_total") == 2; }));
  seen = collector->taken().size();
  stacks.clear();
  CHECK(profile_until([&, before = seen] { return seen >= before + 2; }));
  CHECK_FALSE(stacks.contains(frames));
}

}  // namespace

TEST_CASE("pyroscope.ebpf: without targets, lazy mode waits for the first one") {
  ComponentHarness harness{pyroscope_ebpf};
  REQUIRE(harness.update("forward_to = []\nlazy_mode = true"));
  harness.start();
  CHECK(harness.wait_until([&] { return harness.health().message.contains("first target"); }));
  CHECK(harness.metric("pyroscope_ebpf_profiling_sessions_total") == 0);
}

TEST_CASE("pyroscope.ebpf: without the right to profile, it says so") {
  ComponentHarness harness{pyroscope_ebpf};
  REQUIRE(harness.update("forward_to = []"));
  harness.start();
  CHECK(harness.wait_until([&] { return !harness.health().message.empty(); }));
  const Health health = harness.health();
  CHECK(health.message.contains(health.state == HealthState::healthy ? "processes are profiled"
                                                                     : "can't be profiled"));
}

TEST_CASE("pyroscope.ebpf: targets that change while profiling begins count") {
  const auto collector = std::make_shared<pyroscope::TestCollector>();
  ComponentHarness harness{pyroscope_ebpf};
  harness.variables().set("next", encapsulate<ProfilesReceiver>(collector));
  const auto set_service = [&](std::string_view name) {
    return harness.update(fmt::format(R"(
      targets          = [{{"__process_pid__" = "{}", "service_name" = "{}"}}]
      forward_to       = [next]
      collect_interval = "1s"
      sample_rate      = 1000)",
                                      ::getpid(), name));
  };
  REQUIRE(set_service("before"));
  harness.start();
  REQUIRE(set_service("after"));  // The names of the kernel's functions are being read.
  REQUIRE(harness.wait_until([&] { return !harness.health().message.empty(); }));
  if (harness.health().state != HealthState::healthy) {
    // Only a missing permission is an excuse.
    REQUIRE_MESSAGE(harness.health().message.contains("this needs root"), harness.health().message);
    MESSAGE("skipped: " << harness.health().message);
    return;
  }
  REQUIRE(harness.wait_until([&] {
    harness.clock().advance(1s);
    return !collector->taken().empty();
  }));
  CHECK(collector->taken().front().labels.contains(R"(service_name="after")"));
}

TEST_CASE("pyroscope.ebpf: scripts in Python show their own functions") {
  const Script script({"python3", "-c", R"(
import time
def inner_of_a_script(end):
    while time.time() < end: sum(range(100))
def outer_of_a_script():
    inner_of_a_script(time.time() + 60)
outer_of_a_script()
)"});
  check_functions_of(script, "python",
                     "inner_of_a_script <string>:4 < outer_of_a_script <string>:6");
}

TEST_CASE("pyroscope.ebpf: scripts in Ruby show their own functions") {
  const Script script({"ruby", "-e", R"(
def inner_of_a_script(stop)
  100.times { |i| i * i } while Time.now < stop
end
def outer_of_a_script
  inner_of_a_script(Time.now + 60)
end
outer_of_a_script
)"});
  check_functions_of(script, "ruby", "inner_of_a_script -e:3 < outer_of_a_script -e:6");
}

TEST_CASE("pyroscope.ebpf: scripts in PHP show their own functions") {
  const Script script({"php", "-r", R"(
function inner_of_a_script($end) {
  while (time() < $end) md5("text");
}
class Shop { static function outer() { inner_of_a_script(time() + 60); } }
Shop::outer();
)"});
  check_functions_of(script, "php",
                     "inner_of_a_script Command line code:3 < Shop::outer Command line code:5");
}

TEST_CASE("pyroscope.ebpf: scripts in Perl show their own subroutines") {
  const Script script({"perl", "-e", R"(
sub inner_of_a_script {
  1 while time < $_[0];
}
sub Shop::outer { inner_of_a_script(time + 60) }
Shop::outer();
)"});
  check_functions_of(script, "perl",
                     "main::inner_of_a_script -e:3 < Shop::outer -e:5 < <top-level> -e:6");
}

#ifdef __x86_64__
TEST_CASE("pyroscope.ebpf: scripts in Node.js show their own functions") {
  std::vector<std::string> command = {"node", "-e", R"(
function inner_of_a_script() {
  return Date.now();
}
function outer_of_a_script(end) {
  while (inner_of_a_script() < end);
}
outer_of_a_script(Date.now() + 60000);
)"};
  SUBCASE("interpreted") { command.insert(command.end(), {"--no-opt", "--no-sparkplug"}); }
  // Optimised code has no lines, and a busy machine may take no sample before it runs.
  SUBCASE("compiled") { command.insert(command.end(), {"--no-opt", "--always-sparkplug"}); }
  check_functions_of(Script(command), "v8",
                     "inner_of_a_script [eval]:3 < outer_of_a_script [eval]:6");
}

TEST_CASE("pyroscope.ebpf: programs in Java show their own methods") {
  if (!Script({"javac", "-version"}).is_started()) {
    MESSAGE("skipped: no JDK is installed");
    return;
  }
  const SourceFolder folder;
  const std::string source = folder.write("Shop.java", R"(class Shop {
  static long inner(int[] prices) {
    return prices.clone().length + System.currentTimeMillis();
  }
  public static void main(String[] arguments) {
    for (long end = inner(new int[70000]); inner(new int[10000]) < end;) {}
  }
})");
  check_functions_of(
      Script({"java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Xmx128m", source}),
      "hotspot",
      "long Shop.inner(int[]) Shop.java:3 < void Shop.main(java.lang.String[]) Shop.java:6");
}

TEST_CASE("pyroscope.ebpf: programs in .NET show their own methods") {
  const SourceFolder folder;
  const std::string source = folder.write("Shop.cs", R"(class Shop {
  static long Inner() => System.Environment.TickCount64;
  static void Main() { for (long end = Inner() + 60000; Inner() < end;) {} }
})");
  folder.write("Shop.runtimeconfig.json", R"({"runtimeOptions": {"rollForward": "LatestMajor",
      "framework": {"name": "Microsoft.NETCore.App", "version": "8.0.0"}}})");
  // The compiler is called directly, as a project would take several times as long.
  const std::string program = source.substr(0, source.rfind('.')) + ".dll";
  const std::string compile = fmt::format(R"sh(
      top=$(dirname "$(readlink -f "$(command -v dotnet)")")
      compiler=$(ls "$top"/sdk/*/Roslyn/bincore/csc.dll | tail -1)
      library=$(ls "$top"/shared/Microsoft.NETCore.App/*/System.Private.CoreLib.dll | head -1)
      dotnet "$compiler" -r:"$library" -out:{} {})sh",
                                          program, source);
  if (std::system(fmt::format("({}) >/dev/null 2>&1", compile).c_str()) != 0) {
    MESSAGE("skipped: no SDK of .NET is installed");
    return;
  }
  check_functions_of(Script({"env", "DOTNET_EnableDiagnostics=0", "dotnet", program}), "dotnet",
                     "Shop.Inner Shop.dll:0 < Shop.Main Shop.dll:0");
}
#endif

}  // namespace alloy

// pyroscope.ebpf as its users see it.
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/protobuf.h"
#include "component/component_harness.h"
#include "components/pyroscope/shared/test_collector.h"
#include "net/body_codec.h"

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

// Profiles a script until a stack contains these frames, in the form of stacks_in().
void check_functions_of(const Script& script, std::string_view frames) {
  if (!script.is_started()) {
    MESSAGE("skipped: its interpreter isn't installed");
    return;
  }
  const auto collector = std::make_shared<pyroscope::TestCollector>();
  ComponentHarness harness{pyroscope_ebpf};
  harness.variables().set("next", encapsulate<ProfilesReceiver>(collector));
  REQUIRE(harness.update(fmt::format(R"(
      targets          = [{{"__process_pid__" = "{}"}}]
      forward_to       = [next]
      collect_interval = "100s"
      sample_rate      = 200)",
                                     script.pid())));
  harness.start();
  REQUIRE(harness.wait_until([&] { return !harness.health().message.empty(); }));
  if (harness.health().state != HealthState::healthy) {
    MESSAGE("skipped: " << harness.health().message);
    return;
  }
  // The first profile may be of the time before it was known that there is a script. On a busy
  // machine, some interpreters take longer to start than one wait lasts.
  std::string stacks;
  size_t seen = 0;
  const auto has_frames = [&] {
    harness.clock().advance(1s);
    for (const auto taken = collector->taken(); seen < taken.size(); ++seen)
      stacks += stacks_in(net::unpack_body("gzip", taken[seen].profiles.front(), 1 << 20).value());
    return stacks.contains(frames);
  };
  while (script.is_running() && !harness.wait_until(has_frames)) continue;
  CHECK_MESSAGE(stacks.contains(frames), stacks.substr(stacks.size() - stacks.size() % 10'000));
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
  check_functions_of(script, "inner_of_a_script <string>:4 < outer_of_a_script <string>:6");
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
  check_functions_of(script, "inner_of_a_script -e:3 < outer_of_a_script -e:6");
}

TEST_CASE("pyroscope.ebpf: scripts in PHP show their own functions") {
  const Script script({"php", "-r", R"(
function inner_of_a_script($end) {
  while (time() < $end) md5("text");
}
class Shop { static function outer() { inner_of_a_script(time() + 60); } }
Shop::outer();
)"});
  check_functions_of(script,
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
  check_functions_of(script, "main::inner_of_a_script -e:3 < Shop::outer -e:5 < <top-level> -e:6");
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
  SUBCASE("compiled") { command.emplace_back("--always-sparkplug"); }
  check_functions_of(Script(command), "inner_of_a_script [eval]:3 < outer_of_a_script [eval]:6");
}

TEST_CASE("pyroscope.ebpf: programs in Java show their own methods") {
  if (!Script({"javac", "-version"}).is_started()) {
    MESSAGE("skipped: no JDK is installed");
    return;
  }
  const auto source = std::filesystem::temp_directory_path() / fmt::format("{}.java", ::getpid());
  std::ofstream(source) << R"(class Shop {
  static long inner(int[] prices) {
    return prices.clone().length + System.currentTimeMillis();
  }
  public static void main(String[] arguments) {
    for (long end = inner(new int[70000]); inner(new int[10000]) < end;) {}
  }
})";
  check_functions_of(
      Script({"java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-Xmx128m", source}),
      fmt::format("long Shop.inner(int[]) {0}:3 < "
                  "void Shop.main(java.lang.String[]) {0}:6",
                  source.filename().string()));
  std::filesystem::remove(source);
}
#endif

}  // namespace alloy

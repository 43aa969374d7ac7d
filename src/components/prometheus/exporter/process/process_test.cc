#include <algorithm>
#include <filesystem>
#include <fstream>
#include <unistd.h>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "components/prometheus/exporter/process/groups.h"

namespace alloy::prometheus::exporter_process {
namespace {

namespace fs = std::filesystem;

// A proc file system with the processes of a test.
class FakeProc {
 public:
  FakeProc() : path_(fs::temp_directory_path() / fmt::format("exporter_process_{}", ::getpid())) {
    fs::create_directories(path_);
    write("stat", "cpu 1 2\nbtime 1000000\n");
  }
  ~FakeProc() { fs::remove_all(path_); }

  struct Process {
    int pid;
    int parent = 1;
    std::string name = "worker";
    std::string command_line = "/usr/bin/worker --shard 7";
    int user_ticks = 0;
    int start_ticks = 500;
    std::vector<int> thread_switches = {};  // Of each thread, if there are several.
  };
  void add(const Process& process) {
    const std::string folder = fmt::format("{}", process.pid);
    fs::create_directories(path_ / folder / "fd");
    write(folder + "/stat",
          stat_of(process, process.pid, std::max<size_t>(1, process.thread_switches.size())));
    std::string line = process.command_line;
    std::ranges::replace(line, ' ', '\0');
    write(folder + "/cmdline", line + '\0');
    write(folder + "/status",
          "Uid:\t1000\t0\t0\t0\nVmSwap:\t  2 kB\nvoluntary_ctxt_switches:\t9\n");
    for (size_t i = 0; i < process.thread_switches.size(); ++i) {
      const int id = process.pid + static_cast<int>(i);
      const std::string thread = fmt::format("{}/task/{}", folder, id);
      fs::create_directories(path_ / thread);
      write(thread + "/stat", stat_of(process, id, process.thread_switches.size()));
      write(thread + "/status",
            fmt::format("voluntary_ctxt_switches:\t{}\n", process.thread_switches[i]));
    }
    write(folder + "/io", "read_bytes: 100\nwrite_bytes: 200\n");
    write(folder + "/limits", "Max open files            10                 20       files\n");
    write(folder + "/smaps_rollup", "Rss: 8 kB\nPss: 3 kB\nSwapPss: 1 kB\n");
    write(folder + "/fd/0", "");
  }
  void remove(int pid) { fs::remove_all(path_ / std::to_string(pid)); }
  ProcFileSystem open() const { return *ProcFileSystem::open(path_.string()); }

 private:
  static std::string stat_of(const Process& process, int id, size_t threads) {
    return fmt::format("{} ({}) S {} 1 1 0 -1 0 5 0 3 0 {} 20 0 0 20 0 {} 0 {} 4096000 10\n", id,
                       process.name, process.parent, process.user_ticks, threads,
                       process.start_ticks);
  }
  void write(const std::string& name, const std::string& text) {
    std::ofstream(path_ / name, std::ios::binary) << text;
  }
  fs::path path_;
};

Groups groups_of(const FakeProc& proc, MatcherArguments rules, GroupOptions options = {}) {
  auto matcher = Matcher::create(std::move(rules));
  REQUIRE(matcher.has_value());
  return {proc.open(), {*std::move(matcher)}, options};
}

// "3" for the sample with these labels ({a="b",...}); "" if there is none.
std::string sample(Groups& groups, std::string_view name) {
  const std::string text = "\n" + write_exposition(groups.collect());
  const std::string line = fmt::format("\nnamedprocess_{} ", name);
  const size_t at = text.find(line);
  if (at == std::string::npos) return "";
  return text.substr(at + line.size(), text.find('\n', at + 1) - at - line.size());
}

TEST_CASE("prometheus.exporter.process adds up what the processes of a group use") {
  FakeProc proc;
  proc.add({.pid = 10});
  proc.add({.pid = 11, .start_ticks = 300});
  proc.add({.pid = 12, .name = "other", .command_line = "other"});
  Groups groups = groups_of(proc, {.comm = {"worker"}});
  REQUIRE(groups.update().has_value());
  CHECK(sample(groups, "namegroup_num_procs{groupname=\"worker\"}") == "2");
  CHECK(sample(groups, "namegroup_num_procs{groupname=\"other\"}") == "");
  CHECK(sample(groups, "namegroup_memory_bytes{groupname=\"worker\",memtype=\"virtual\"}") ==
        "8.192e+06");
  CHECK(sample(groups, "namegroup_memory_bytes{groupname=\"worker\",memtype=\"swapped\"}") ==
        "4096");
  CHECK(sample(groups,
               "namegroup_memory_bytes{groupname=\"worker\",memtype=\"proportionalResident\"}") ==
        "6144");
  CHECK(sample(groups, "namegroup_open_filedesc{groupname=\"worker\"}") == "2");
  CHECK(sample(groups, "namegroup_worst_fd_ratio{groupname=\"worker\"}") == "0.1");
  CHECK(sample(groups, "namegroup_states{groupname=\"worker\",state=\"Sleeping\"}") == "2");
  CHECK(sample(groups, "namegroup_oldest_start_time_seconds{groupname=\"worker\"}") ==
        "1.000003e+06");
  CHECK(sample(groups, "scrape_errors") == "0");
}

TEST_CASE("prometheus.exporter.process counts from the first look, and keeps what has ended") {
  FakeProc proc;
  proc.add({.pid = 10, .user_ticks = 1000});
  Groups groups = groups_of(proc, {.comm = {"worker"}});
  const std::string cpu = "namegroup_cpu_seconds_total{groupname=\"worker\",mode=\"user\"}";
  REQUIRE(groups.update().has_value());
  CHECK(sample(groups, cpu) == "0");
  const auto ticks = static_cast<int>(::sysconf(_SC_CLK_TCK));
  proc.add({.pid = 10, .user_ticks = 1000 + 2 * ticks});
  REQUIRE(groups.update().has_value());
  CHECK(sample(groups, cpu) == "2");
  proc.remove(10);
  proc.add({.pid = 12, .name = "other", .command_line = "other"});
  REQUIRE(groups.update().has_value());
  CHECK(sample(groups, cpu) == "2");
  CHECK(sample(groups, "namegroup_num_procs{groupname=\"worker\"}") == "0");
}

TEST_CASE("prometheus.exporter.process counts all of what was started after the first look") {
  FakeProc proc;
  const auto ticks = static_cast<int>(::sysconf(_SC_CLK_TCK));
  proc.add({.pid = 10, .user_ticks = 7 * ticks});
  Groups groups = groups_of(proc, {.comm = {"worker"}});
  REQUIRE(groups.update().has_value());
  proc.add({.pid = 11, .user_ticks = 3 * ticks, .start_ticks = 900, .thread_switches = {4, 5}});
  REQUIRE(groups.update().has_value());
  CHECK(sample(groups, "namegroup_cpu_seconds_total{groupname=\"worker\",mode=\"user\"}") == "3");
  CHECK(sample(groups,
               "namegroup_context_switches_total{ctxswitchtype=\"voluntary\","
               "groupname=\"worker\"}") == "9");
}

TEST_CASE("prometheus.exporter.process adds up the context switches and states of threads") {
  FakeProc proc;
  proc.add({.pid = 10, .thread_switches = {10, 20}});
  Groups groups = groups_of(proc, {.comm = {"worker"}}, {.tracks_threads = false});
  REQUIRE(groups.update().has_value());
  const std::string switches =
      "namegroup_context_switches_total{ctxswitchtype=\"voluntary\",groupname=\"worker\"}";
  CHECK(sample(groups, switches) == "0");
  proc.add({.pid = 10, .thread_switches = {11, 40}});
  REQUIRE(groups.update().has_value());
  CHECK(sample(groups, switches) == "21");
  // As in Grafana Alloy, the process and each of its threads count.
  CHECK(sample(groups, "namegroup_states{groupname=\"worker\",state=\"Sleeping\"}") == "3");
  CHECK(sample(groups, "namegroup_thread_count{groupname=\"worker\",threadname=\"worker\"}") == "");
}

TEST_CASE("prometheus.exporter.process forgets the names of threads that have ended") {
  FakeProc proc;
  proc.add({.pid = 10, .name = "pool-1", .thread_switches = {1, 2}});
  Groups groups = groups_of(proc, {.exe = {"worker"}});
  const auto threads = [&](std::string_view name) {
    return sample(groups, fmt::format("namegroup_thread_count{{groupname=\"worker\","
                                      "threadname=\"{}\"}}",
                                      name));
  };
  REQUIRE(groups.update().has_value());
  CHECK(threads("pool-1") == "2");
  proc.add({.pid = 10, .name = "pool-2", .thread_switches = {1, 2}});
  REQUIRE(groups.update().has_value());
  CHECK(threads("pool-1") == "");
  CHECK(threads("pool-2") == "2");
}

TEST_CASE("prometheus.exporter.process names groups by the effective user") {
  FakeProc proc;
  proc.add({.pid = 10});
  Groups groups = groups_of(proc, {.name = "{{.Username}}", .comm = {"worker"}});
  REQUIRE(groups.update().has_value());
  CHECK(sample(groups, "namegroup_num_procs{groupname=\"root\"}") == "1");
}

TEST_CASE("prometheus.exporter.process names groups by template and expression") {
  FakeProc proc;
  proc.add({.pid = 10});
  Groups groups = groups_of(proc, {.name = "{{.ExeBase}}-{{.Matches.shard}}-{{.PID}}",
                                   .exe = {"/usr/bin/worker"},
                                   .cmdline = {"--shard (?P<shard>\\d+)"}});
  REQUIRE(groups.update().has_value());
  CHECK(sample(groups, "namegroup_num_procs{groupname=\"worker-7-10\"}") == "1");
}

TEST_CASE("prometheus.exporter.process takes children into their parent's group if asked to") {
  FakeProc proc;
  proc.add({.pid = 10});
  proc.add({.pid = 11, .parent = 10, .name = "sh", .command_line = "sh"});
  proc.add({.pid = 12, .parent = 11, .name = "cat", .command_line = "cat"});
  Groups with = groups_of(proc, {.comm = {"worker"}});
  REQUIRE(with.update().has_value());
  CHECK(sample(with, "namegroup_num_procs{groupname=\"worker\"}") == "3");
  Groups without = groups_of(proc, {.comm = {"worker"}}, {.tracks_children = false});
  REQUIRE(without.update().has_value());
  CHECK(sample(without, "namegroup_num_procs{groupname=\"worker\"}") == "1");
}

TEST_CASE("prometheus.exporter.process forgets empty groups only if asked to") {
  FakeProc proc;
  proc.add({.pid = 10});
  Groups groups = groups_of(proc, {.comm = {"worker"}}, {.forgets_empty = true});
  REQUIRE(groups.update().has_value());
  proc.remove(10);
  proc.add({.pid = 12, .name = "other", .command_line = "other"});
  REQUIRE(groups.update().has_value());
  CHECK(sample(groups, "namegroup_num_procs{groupname=\"worker\"}") == "");
}

TEST_CASE("prometheus.exporter.process looks at processes again only if asked to") {
  FakeProc proc;
  proc.add({.pid = 10, .name = "starting"});
  Groups once = groups_of(proc, {.comm = {"worker"}});
  Groups again = groups_of(proc, {.comm = {"worker"}}, {.rechecks = true});
  REQUIRE(once.update().has_value());
  REQUIRE(again.update().has_value());
  proc.add({.pid = 10});
  REQUIRE(once.update().has_value());
  REQUIRE(again.update().has_value());
  CHECK(sample(once, "namegroup_num_procs{groupname=\"worker\"}") == "");
  CHECK(sample(again, "namegroup_num_procs{groupname=\"worker\"}") == "1");
}

TEST_CASE("prometheus.exporter.process refuses matchers that can't match") {
  const auto error = [](MatcherArguments rules) {
    const auto matcher = Matcher::create(std::move(rules));
    REQUIRE_FALSE(matcher.has_value());
    return matcher.error().message();
  };
  CHECK(error({}) == "process_names is invalid: no matchers provided");
  CHECK(
      error({.cmdline = {"("}})
          .starts_with("process_names is invalid: bad cmdline regex \"(\": error parsing regexp"));
  CHECK(error({.name = "{{", .comm = {"x"}})
            .starts_with("process_names is invalid: bad name template \"{{\": "));
}

}  // namespace
}  // namespace alloy::prometheus::exporter_process

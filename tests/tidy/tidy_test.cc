// Holds what STYLE.md and docs/architecture.md promise about the text of this project: which layer
// may include which, how large a file, a function and a line may grow, what a component folder has.
#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "project_text.h"

namespace tidy {
namespace {

namespace fs = std::filesystem;

constexpr size_t file_lines_max = 500;
constexpr size_t folder_sources_max = 50;
constexpr size_t function_lines_max = 70;
constexpr size_t line_columns_max = 100;

// A layer may include these besides itself and base. "app" may include everything.
const std::map<std::string, std::set<std::string>, std::less<>> layers = {
    {"base", {}},
    {"text", {}},
    {"net", {}},
    {"syntax", {}},
    {"values", {"syntax"}},
    {"schema", {"values", "syntax"}},
    {"signals", {"schema", "values"}},
    {"ottl", {"signals", "schema", "net"}},
    {"wire", {"signals"}},
    {"queue", {"signals"}},
    {"cluster", {"net"}},
    {"component", {"signals", "schema", "values", "syntax"}},
    {"services", {"component", "cluster", "signals", "schema", "values", "net"}},
    {"components",
     {"component", "services", "signals", "ottl", "wire", "queue", "schema", "values", "net"}},
    {"runtime",
     {"component", "services", "cluster", "signals", "schema", "values", "syntax", "net"}},
    {"lsp", {"runtime", "component", "schema", "values", "syntax", "net"}},
    {"convert", {"syntax", "values", "schema", "component"}},
};

// Libraries that only the layers or files named with them may include, and only in .cc files.
const std::vector<std::pair<std::string_view, std::set<std::string>>> wrapped = {
    {"boost/beast", {"net"}},
    {"boost/regex", {}},
    {"curl/", {"net"}},
    {"nghttp2/", {"net"}},
    {"openssl/",
     {"base", "text", "net", "values", "signals", "ottl",
      "src/components/prometheus/exporter/snmp/protocol/snmp_security.cc"}},
    {"grpc", {"net"}},
    {"google/protobuf", {"net", "wire"}},
    {"yaml.h", {"text"}},
    {"simdjson", {"base", "text", "net", "values", "ottl", "wire", "convert", "components", "app"}},
};

struct Include {
  std::string path;
  bool quoted = false;
  size_t line = 0;
};

bool is_code(std::string_view path) { return path.ends_with(".cc") || path.ends_with(".h"); }
bool is_test(std::string_view path) { return path.ends_with("_test.cc"); }

// "src/net/http/client.h" -> {"src", "net", "http", "client.h"}
std::vector<std::string> parts(std::string_view path) {
  std::vector<std::string> result;
  for (const auto& part : fs::path(path)) result.push_back(part.string());
  return result;
}

std::vector<Include> includes(const File& file) {
  std::vector<Include> result;
  for (size_t i = 0; i < file.lines.size(); ++i) {
    std::string_view line = file.lines[i];
    if (!line.starts_with("#include ")) continue;
    line.remove_prefix(9);
    const size_t end = line.find_first_of("\">", 1);
    if (end == std::string_view::npos) continue;
    result.push_back({std::string(line.substr(1, end - 1)), line[0] == '"', i + 1});
  }
  return result;
}

// Why `file` may not include `path`, or nothing.
std::string layer_fault(const File& file, std::string_view path) {
  const auto from = parts(file.path);
  const auto to = parts(path);
  if (from.size() < 3 || to.size() < 2) return {};
  if (from[1] == "app") return {};
  const auto rule = layers.find(from[1]);
  if (rule == layers.end()) return fmt::format("src/{} is not a layer of tidy_test.cc", from[1]);
  if (to[0] == "base" || (to[0] == "text" && from[1] != "base")) return {};
  if (to[0] != from[1]) {
    if (rule->second.contains(to[0])) return {};
    return fmt::format("{} may not include {}", from[1], to[0]);
  }
  if (to[0] == "components" && to[1] != from[2] && to[1] != "shared") {
    return fmt::format("family {} may not include family {}", from[2], to[1]);
  }
  return {};
}

// Tells whether the text before an opening brace is the head of a function, lambda or test.
bool opens_function(std::string head) {
  while (!head.empty() && std::isspace(static_cast<unsigned char>(head.back()))) head.pop_back();
  const size_t begin = head.find_first_not_of(" \n\t");
  if (begin == std::string::npos) return false;
  head.erase(0, begin);
  for (const char* other :
       {"namespace", "class ", "struct ", "enum ", "union ", "if ", "else", "for ", "while ",
        "switch ", "do", "try", "catch", "extern \"C\"", "TEST_SUITE", "requires"}) {
    if (head.starts_with(other)) return false;
  }
  const size_t close = head.rfind(')');
  if (close == std::string::npos) return false;
  const std::string_view tail = std::string_view(head).substr(close + 1);
  return tail.empty() || tail.find("->") != std::string_view::npos ||
         tail.find_first_not_of(" \n\tabcdefghijklmnopqrstuvwxyz:_") == std::string_view::npos;
}

// Calls `report(first line, lines)` for each function of a file.
template <typename Report>
void each_function(const File& file, Report report) {
  const std::string code = code_of(file);
  struct Block {
    size_t line;
    bool function;
  };
  std::vector<Block> open;
  size_t line = 1;
  size_t head = 0;
  for (size_t i = 0; i < code.size(); ++i) {
    const char c = code[i];
    if (c == '\n') ++line;
    if (c == '{') open.push_back({line, opens_function(code.substr(head, i - head))});
    if (c == '}' && !open.empty()) {
      if (open.back().function) report(open.back().line, line - open.back().line + 1);
      open.pop_back();
    }
    if (c == '{' || c == '}' || c == ';') head = i + 1;
    if (c == '#' && (i == 0 || code[i - 1] == '\n')) {
      while (i + 1 < code.size() && code[i + 1] != '\n') ++i;
      head = i + 1;
    }
  }
}

size_t columns(std::string_view line) {
  return static_cast<size_t>(std::ranges::count_if(
      line, [](char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; }));
}

// Returns the names of the mutexes that the code declares, but uses in no annotation.
std::vector<std::string> idle_mutexes(std::string_view code) {
  // Finds the last name of each piece that follows `opening`, up to the character `closing`.
  const auto names_after = [&](std::initializer_list<std::string_view> openings, char closing) {
    std::set<std::string> names;
    for (const std::string_view opening : openings) {
      for (size_t at = code.find(opening); at != code.npos; at = code.find(opening, at + 1)) {
        const std::string_view piece = code.substr(at, code.find(closing, at) - at);
        names.emplace(piece.substr(piece.find_last_of(" (.>*") + 1));
      }
    }
    return names;
  };
  std::vector<std::string> idle;
  std::ranges::set_difference(names_after({" Mutex ", " SharedMutex "}, ';'),
                              names_after({"GUARDED_BY(", "REQUIRES(", "REQUIRES_SHARED("}, ')'),
                              std::back_inserter(idle));
  return idle;
}

TEST_CASE("includes point down the list of layers, and a family knows no other family") {
  for (const auto& file : project()) {
    if (!is_code(file.path) || !file.path.starts_with("src/")) continue;
    for (const auto& include : includes(file)) {
      if (!include.quoted) continue;
      const std::string fault = layer_fault(file, include.path);
      CHECK_MESSAGE(fault.empty(), fmt::format("{}:{}: {}", file.path, include.line, fault));
    }
  }
}

TEST_CASE("heavy libraries stay in the .cc files of their wrapper") {
  for (const auto& file : project()) {
    if (!is_code(file.path) || !file.path.starts_with("src/")) continue;
    const auto layer = parts(file.path)[1];
    for (const auto& include : includes(file)) {
      const auto at = fmt::format("{}:{}: {}", file.path, include.line, include.path);
      CHECK_MESSAGE(include.path != "regex", at);
      CHECK_MESSAGE(include.path != "iostream", at);
      for (const auto& [prefix, allowed] : wrapped) {
        if (!include.path.starts_with(prefix)) continue;
        CHECK_MESSAGE((file.path.ends_with(".cc") &&
                       (allowed.contains(layer) || allowed.contains(file.path))),
                      at);
      }
    }
  }
}

TEST_CASE("calls that only Linux has stay in base, and in components that are about Linux") {
  const std::vector<std::string_view> allowed = {"src/base/",
                                                 "src/components/beyla/",
                                                 "src/components/prometheus/exporter/unix/",
                                                 "src/components/pyroscope/ebpf/",
                                                 "src/components/pyroscope/java/",
                                                 "src/components/shared/kernel/",
                                                 "src/components/pyroscope/shared/process_root."};
  const std::vector<std::string_view> calls = {
      "<linux/",       "<malloc.h>", "epoll_",    "eventfd(", "F_SETLEASE", "inotify_",
      "memfd_create(", "O_PATH",     "O_TMPFILE", "prctl(",   "sched_get",  "signalfd(",
      "statfs(",       "statx(",     "syscall(",  "timerfd_", "recvmmsg("};
  for (const auto& file : project()) {
    if (!is_code(file.path) || !file.path.starts_with("src/") || is_test(file.path)) continue;
    if (std::ranges::any_of(allowed, [&](auto place) { return file.path.starts_with(place); }))
      continue;
    for (size_t i = 0; i < file.lines.size(); ++i) {
      for (const std::string_view call : calls) {
        if (file.lines[i].contains(call))
          FAIL_CHECK(fmt::format("{}:{}: {}", file.path, i + 1, call));
      }
    }
  }
}

TEST_CASE("a component that passes on log lines is a LinesRelay, which asks what it holds back") {
  for (const auto& file : project()) {
    if (!file.path.starts_with("src/components/") || is_test(file.path)) continue;
    if (file.path.contains("/loki/shared/lines_relay.")) continue;
    const auto has = [&](std::string_view text) {
      return std::ranges::any_of(file.lines, [&](const auto& line) { return line.contains(text); });
    };
    const bool takes_lines = has("public LogsReceiver") || has("Receiver<LogBatch>");
    const bool passes_on = takes_lines && has("LogsFanout") && !file.path.contains("/testing/");
    if (passes_on || has("LogsRelay") || has("Relay<LogBatch")) FAIL_CHECK(file.path);
  }
}

TEST_CASE("a log source passes its lines on through a SourceRoute") {
  for (const auto& file : project()) {
    if (!file.path.starts_with("src/components/loki/source/") || is_test(file.path)) continue;
    for (const auto& line : file.lines)
      if (line.contains("LogsFanout") || line.contains("Fanout<LogBatch>")) FAIL_CHECK(file.path);
  }
}

TEST_CASE("headers have #pragma once, and a .cc file includes its own header first") {
  std::set<std::string> headers;
  for (const auto& file : project()) {
    if (!file.path.ends_with(".h")) continue;
    headers.insert(file.path);
    CHECK_MESSAGE(std::ranges::count(file.lines, "#pragma once") == 1, file.path);
  }
  for (const auto& file : project()) {
    if (!file.path.starts_with("src/") || !file.path.ends_with(".cc") || is_test(file.path))
      continue;
    const std::string own = file.path.substr(0, file.path.size() - 2) + "h";
    if (!headers.contains(own)) continue;
    const auto all = includes(file);
    CHECK_MESSAGE((!all.empty() && "src/" + all.front().path == own), file.path);
  }
}

TEST_CASE("files, functions and lines stay within their limits") {
  for (const auto& file : project()) {
    if (!is_code(file.path)) continue;
    CHECK_MESSAGE(file.lines.size() <= file_lines_max,
                  fmt::format("{}: {} lines", file.path, file.lines.size()));
    for (size_t i = 0; i < file.lines.size(); ++i) {
      if (const size_t width = columns(file.lines[i]); width > line_columns_max)
        FAIL_CHECK(fmt::format("{}:{}: {} columns", file.path, i + 1, width));
    }
    each_function(file, [&](size_t line, size_t lines) {
      CHECK_MESSAGE(lines <= function_lines_max,
                    fmt::format("{}:{}: a function of {} lines", file.path, line, lines));
    });
  }
}

TEST_CASE("a folder has few enough source files to be taken in at a glance") {
  std::map<std::string, size_t> counts;
  for (const auto& file : project()) {
    if (is_code(file.path)) ++counts[fs::path(file.path).parent_path().generic_string()];
  }
  for (const auto& [folder, count] : counts)
    CHECK_MESSAGE(count <= folder_sources_max, fmt::format("{}: {} source files", folder, count));
}

TEST_CASE("code has none of the names that gave way to plain ones") {
  // A part of an identifier, and what to write instead.
  const std::map<std::string_view, std::string_view> retired = {{"Authorities", "CaCertificates"},
                                                                {"books_of", "flow_signal_of"},
                                                                {"BooksSink", "FlowCounterSink"},
                                                                {"Courier", "RequestRetrier"},
                                                                {"Entrance", "ReceiverServers"},
                                                                {"Errand", "OneShotRun"},
                                                                {"Fleet", "EndpointSet"},
                                                                {"Habit", "Quirk"},
                                                                {"LoneThread", "ManualExecutor"},
                                                                {"Mistake", "<Thing>Error"},
                                                                {"Parcel", "OwnedBatch"},
                                                                {"Patience", "RetryPolicy"},
                                                                {"patience", "timeout"},
                                                                {"Safekeeping", "RecordOwner"},
                                                                {"Sheet", "MetricsBuilder"},
                                                                {"Stretch", "RecordRange"},
                                                                {"Surroundings", "<Thing>Context"},
                                                                {"surroundings", "context"},
                                                                {" Cast ", "TestDoubles"},
                                                                {" Direct ", "WriteBehind"},
                                                                {" Intake ", "Forwarder"},
                                                                {" Question ", "Query or Request"},
                                                                {" Turns ", "RequestOrder"},
                                                                {"write_lent", "write_borrowed"}};
  for (const auto& file : project()) {
    if (!is_code(file.path)) continue;
    // With blanks between all identifiers, an entry in blanks matches only a whole one.
    std::string code = code_of(file);
    std::ranges::replace_if(
        code, [](unsigned char c) { return c != '_' && !std::isalnum(c); }, ' ');
    for (const auto& [old, plain] : retired) {
      if (code.contains(old)) FAIL_CHECK(fmt::format("{}: {}: write {}", file.path, old, plain));
    }
  }
}

TEST_CASE("every lock is one that the compiler checks") {
  for (const auto& file : project()) {
    if (!is_code(file.path) || !file.path.starts_with("src/") || file.path == "src/base/mutex.h")
      continue;
    const std::string code = code_of(file);
    for (const char* unchecked :
         {"std::mutex", "std::shared_mutex", "std::recursive_", "std::timed_mutex",
          "std::shared_timed_mutex", "std::lock_guard", "std::unique_lock", "std::scoped_lock",
          "std::shared_lock", "std::condition_variable", "no_thread_safety_analysis"}) {
      if (code.contains(unchecked))
        FAIL_CHECK(fmt::format("{}: {}: use base/mutex.h", file.path, unchecked));
    }
    if (is_test(file.path)) continue;
    for (const std::string& name : idle_mutexes(code))
      FAIL_CHECK(fmt::format("{}: nothing is GUARDED_BY({})", file.path, name));
  }
}

TEST_CASE("whoever forwards samples tells where they go") {
  for (const auto& file : project()) {
    if (!is_code(file.path) || !file.path.starts_with("src/components/") || is_test(file.path) ||
        file.path.ends_with("/sample_route.h"))
      continue;
    const std::string code = code_of(file);
    if (code.contains("MetricsRelay") || code.contains("Relay<MetricBatch"))
      FAIL_CHECK(fmt::format("{}: derive from outgoing::SamplesRelay", file.path));
  }
}

TEST_CASE("a mutex is idle unless an annotation names it") {
  using Names = std::vector<std::string>;
  CHECK(idle_mutexes(" Mutex a_; int n_ GUARDED_BY(a_); SerialMutex c_;") == Names{});
  CHECK(idle_mutexes(" SharedMutex in_; void f() REQUIRES_SHARED(door_.in_);") == Names{});
  CHECK(idle_mutexes(" Mutex a_; mutable Mutex ba_; int n_ GUARDED_BY(ba_);") == Names{"a_"});
  CHECK(idle_mutexes(" SharedMutex a_; void f() EXCLUDES(a_);") == Names{"a_"});
}

TEST_CASE("code doesn't decide by the words of an error") {
  // The first two search the words of a foreign server. In the others, the error is rebuilt from
  // its text on the way, so a kind would be lost.
  const std::vector<std::string_view> allowed = {"/explain_plan.cc", "/api/informer.cc",
                                                 "/signaltometrics.cc", "/system_error.cc"};
  for (const auto& file : project()) {
    if (!is_code(file.path) || !file.path.starts_with("src/") || is_test(file.path)) continue;
    if (file.path.contains("/testing/")) continue;
    if (std::ranges::any_of(allowed, [&](auto end) { return file.path.ends_with(end); })) continue;
    for (size_t i = 0; i < file.lines.size(); ++i) {
      for (const std::string search : {"contains(", "starts_with(", "ends_with(", "find("}) {
        if (file.lines[i].contains("message()." + search))
          FAIL_CHECK(fmt::format("{}:{}: give the error a kind", file.path, i + 1));
      }
    }
  }
}

TEST_CASE("the measure of functions sees functions, and nothing else") {
  const File file{"example.cc",
                  split("namespace a {\nint f(int x) {\n  if (x) {\n  }\n  return '}';\n}\n"
                        "A::A(int x) : x_(x) {\n}\nauto table = fields({1,\n2});\n"
                        "struct B {\n  int g() const { return 1; }\n};\n}\n")};
  std::vector<std::pair<size_t, size_t>> found;
  each_function(file, [&](size_t line, size_t lines) { found.emplace_back(line, lines); });
  CHECK(found == std::vector<std::pair<size_t, size_t>>{{2, 5}, {7, 2}, {12, 1}});
}

// x.cc is introduced by x.h, and x_test.cc by x.cc or x.h, when there is one.
bool is_introduced_elsewhere(std::string path, const std::set<std::string>& paths) {
  if (!path.ends_with(".cc")) return false;
  path.resize(path.size() - 3);
  if (paths.contains(path + ".h")) return true;
  if (!path.ends_with("_test")) return false;
  path.resize(path.size() - 5);
  return paths.contains(path + ".h") || paths.contains(path + ".cc");
}

TEST_CASE("every file of code or script begins by telling what it is for") {
  std::set<std::string> paths;
  for (const auto& file : project()) paths.insert(file.path);
  for (const auto& file : project()) {
    const bool script = !file.lines.empty() && file.lines[0].starts_with("#!");
    const size_t first = script ? 1 : 0;
    if (file.lines.size() <= first || is_introduced_elsewhere(file.path, paths)) continue;
    const std::string_view line = file.lines[first];
    const bool is_script_of_pages =
        file.path.ends_with(".ts") || file.path.ends_with(".tsx") || file.path.ends_with(".mjs");
    if (is_code(file.path) || file.path.ends_with(".alloy") || is_script_of_pages) {
      CHECK_MESSAGE(line.starts_with("// "), file.path);
    } else if (script || file.path.ends_with("CMakeLists.txt") || file.path.ends_with(".cmake")) {
      CHECK_MESSAGE((line.starts_with("# ") || line.starts_with("\"\"\"")), file.path);
    }
  }
}

TEST_CASE("a component's folder holds its code, its tests and its page") {
  const fs::path top = fs::path(ALLOY_SOURCE_DIR) / "src/components";
  const auto folders_in = [](const fs::path& folder) {
    std::vector<fs::path> found;
    for (const auto& entry : fs::directory_iterator(folder)) {
      if (entry.is_directory() && entry.path().filename() != "shared") found.push_back(entry);
    }
    return found;
  };
  const auto main_file = [](const fs::path& folder, std::string_view ending) {
    return folder / (folder.filename().string() + std::string(ending));
  };
  for (const auto& family : folders_in(top)) {
    for (const auto& folder : folders_in(family)) {
      const bool is_group = !fs::exists(main_file(folder, ".cc"));
      for (const auto& component : is_group ? folders_in(folder) : std::vector{folder}) {
        for (const char* ending : {".cc", "_test.cc", ".md"}) {
          const fs::path expected = main_file(component, ending);
          CHECK_MESSAGE(fs::exists(expected), fs::relative(expected, top).generic_string());
        }
      }
    }
  }
}

TEST_CASE("no text names a place on somebody's machine or a package registry") {
  // Written in pieces, so that this file does not name them either.
  const std::vector<std::string> unwanted = {
      std::string("/wo") + "rk/",         std::string("/ro") + "ot/",
      std::string("/tmp") + "/b/",        std::string("/tmp") + "/notes",
      std::string("deb.deb") + "ian.org", std::string("registry.npm") + "js.org",
      std::string("py") + "pi.org",       std::string("proxy.go") + "lang.org",
      std::string("crates") + ".io",
  };
  for (const auto& file : project()) {
    for (size_t i = 0; i < file.lines.size(); ++i) {
      for (const auto& place : unwanted) {
        if (file.lines[i].contains(place))
          FAIL_CHECK(fmt::format("{}:{}: {}", file.path, i + 1, place));
      }
    }
  }
}

TEST_CASE("what is left to do names its issue") {
  const std::string mark = std::string("TO") + "DO";
  for (const auto& file : project()) {
    if (!is_code(file.path)) continue;
    for (size_t i = 0; i < file.lines.size(); ++i) {
      const size_t at = file.lines[i].find(mark);
      if (at == std::string::npos) continue;
      const auto rest = std::string_view(file.lines[i]).substr(at + mark.size());
      CHECK_MESSAGE(rest.starts_with("(#"), fmt::format("{}:{}", file.path, i + 1));
    }
  }
}

}  // namespace
}  // namespace tidy

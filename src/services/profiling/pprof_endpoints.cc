#include "services/profiling/pprof_endpoints.h"

#include <charconv>
#include <filesystem>

#include <fmt/format.h>

#include "base/file.h"
#include "base/text.h"
#include "services/profiling/cpu_profile.h"
#include "services/profiling/heap_profile.h"
#include "services/profiling/pprof_profile.h"
#include "values/argument_credentials.h"

namespace alloy {
namespace {

using net::ServerRequest;
using net::ServerResponse;

constexpr std::string_view base = "/debug/pprof/";

ServerResponse profile_response(std::string_view name, std::string profile) {
  ServerResponse response;
  response.headers = {{"Content-Type", "application/octet-stream"},
                      {"Content-Disposition", fmt::format("attachment; filename=\"{}\"", name)},
                      {"X-Content-Type-Options", "nosniff"}};
  response.body = std::move(profile);
  return response;
}

ServerResponse safe(ServerResponse response) {
  response.headers.set("X-Content-Type-Options", "nosniff");
  return response;
}

// This header tells pprof's tools that the response comes from the endpoint and not from a proxy.
ServerResponse mistake(int status, std::string_view text) {
  ServerResponse response = net::text_response(status, text);
  response.headers.set("X-Go-Pprof", "1");
  return response;
}

Duration seconds_of(const ServerRequest& request) {
  double seconds = 0;
  const auto text = query_parameter(request.query, "seconds").value_or("");
  std::from_chars(text.data(), text.data() + text.size(), seconds);
  if (seconds <= 0) return 30s;
  return std::chrono::duration_cast<Duration>(
      std::chrono::duration<double>(std::min(seconds, 600.)));
}

Task<ServerResponse> cpu(ServerRequest request) {
  auto profile = co_await profile_cpu(seconds_of(request), request.stop);
  if (!profile)
    co_return mistake(500, "Could not enable CPU profiling: " + profile.error().message());
  co_return profile_response("profile", *std::move(profile));
}

// An empty profile: there are no goroutines, and contention isn't counted.
std::string empty_profile(std::string_view type) {
  return PprofProfile({{type, "count"}}, {type, "count"}, 1)
      .encode(real_clock().wall(), Duration::zero());
}

// Lists the threads' names and their number, in place of Go's goroutines.
std::string describe_threads() {
  std::string out;
  size_t count = 0;
  std::error_code error;
  for (const auto& task : std::filesystem::directory_iterator("/proc/self/task", error)) {
    ++count;
    const auto name = read_file(task.path() / "comm").value_or("");
    out += fmt::format("{} {}\n", task.path().filename().string(), trim(name));
  }
  return fmt::format("threads: total {}\n{}", count, out);
}

ServerResponse index_page() {
  std::string body =
      "<html>\n<head>\n<title>/debug/pprof/</title>\n</head>\n<body>\n<p>Profiles, for "
      "<code>pprof</code> and whoever reads its format.</p>\n<ul>\n";
  constexpr std::pair<std::string_view, std::string_view> pages[] = {
      {"profile", "CPU time; seconds=30 says for how long"},
      {"heap", "memory in use, sampled"},
      {"goroutine?debug=1", "threads"},
      {"cmdline", "the command line"},
  };
  for (const auto& [name, about] : pages)
    body += fmt::format("<li><a href=\"{0}\">{0}</a>: {1}</li>\n", name, about);
  ServerResponse response{.body = body + "</ul>\n</body>\n</html>\n"};
  response.headers.set("Content-Type", "text/html; charset=utf-8");
  return response;
}

std::string command_line() {
  const std::string whole = read_file("/proc/self/cmdline").value_or("");
  std::string text;
  for (const std::string_view argument : split(whole, '\0'))
    text += without_credentials(argument) + '\0';
  while (text.ends_with('\0')) text.pop_back();
  return text;
}

bool is_positive_integer(std::string_view text) {
  int64_t number = 0;
  const auto read = std::from_chars(text.data(), text.data() + text.size(), number);
  return read.ec == std::errc() && read.ptr == text.data() + text.size() && number > 0;
}

ServerResponse snapshot(const ServerRequest& request) {
  const std::string name = request.path.substr(base.size());
  if (const auto seconds = query_parameter(request.query, "seconds").value_or("");
      !seconds.empty() && !is_positive_integer(seconds))
    return mistake(400, "invalid value for \"seconds\" - must be a positive integer");
  const bool as_text = query_parameter(request.query, "debug").value_or("0") != "0";
  if (name == "heap" || name == "allocs" || name == "delta_heap")
    return profile_response(name, heap_profile());
  if ((name == "goroutine" || name == "threadcreate") && as_text)
    return safe(plain_text(200, describe_threads()));
  for (std::string_view known :
       {"goroutine", "threadcreate", "block", "mutex", "delta_block", "delta_mutex"})
    if (name == known) return profile_response(name, empty_profile(name));
  return mistake(404, "Unknown profile");
}

}  // namespace

void add_pprof_routes(HttpRouter& router) {
  const std::string path(base);
  router.add("/debug/pprof", [](ServerRequest request) {
    ServerResponse response{.status = 307,
                            .body = "<a href=\"/debug/pprof/\">Temporary Redirect</a>.\n\n"};
    response.headers.set("Content-Type", "text/html; charset=utf-8");
    response.headers.set("Location",
                         "/debug/pprof/" + (request.query.empty() ? "" : "?" + request.query));
    return ready(std::move(response));
  });
  router.add(path, [](ServerRequest) { return ready(safe(index_page())); });
  router.add(path + "cmdline",
             [](ServerRequest) { return ready(safe(plain_text(200, command_line()))); });
  router.add(path + "profile", cpu);
  router.add(path + "symbol",
             [](ServerRequest) { return ready(safe(plain_text(200, "num_symbols: 1\n"))); });
  router.add_prefix(path, [](ServerRequest request) { return ready(snapshot(request)); });
}

}  // namespace alloy

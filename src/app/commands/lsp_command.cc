// `alloy lsp`: the language server on standard input and output.
#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <poll.h>
#include <unistd.h>

#include <fmt/format.h>

#include "app/commands/commands.h"
#include "app/run_options.h"
#include "app/service_blocks.h"
#include "app/testing/test_file.h"
#include "app/version.h"
#include "base/linux/process_watch.h"
#include "component/registry.h"
#include "lsp/server.h"

namespace alloy::app {
namespace {

struct LspOptions {
  SourceOptions source;
  lsp::ConfigurationRule rule = lsp::ConfigurationRule::automatic;
  std::string manual_url = "http://localhost:12345/manual";
  bool uses_standard_streams = true;  // Standard input and output are the only transport.
};

constexpr std::array<std::pair<std::string_view, lsp::ConfigurationRule>, 3> rules = {{
    {"auto", lsp::ConfigurationRule::automatic},
    {"file", lsp::ConfigurationRule::file},
    {"folder", lsp::ConfigurationRule::folder},
}};

CustomValue rule_value(lsp::ConfigurationRule& target) {
  CustomValue value = {.type = "<rule>",
                       .set = [&target](std::string_view text) -> Result<> {
                         const auto found =
                             std::ranges::find(rules, text, [](const auto& r) { return r.first; });
                         if (found == rules.end())
                           return fail("it must be auto, file or folder", ErrorKind::invalid);
                         target = found->second;
                         return {};
                       },
                       .text =
                           [&target] {
                             const auto found = std::ranges::find(
                                 rules, target, [](const auto& r) { return r.second; });
                             return std::string(found->first);
                           }};
  for (const auto& [name, rule] : rules) value.words.emplace_back(name);
  return value;
}

// Runs until the client says `exit` or is gone: its end of a stream is closed, or its process has
// ended while somebody else keeps the stream open.
int serve(lsp::Server& server, const bool& is_unheard) {
  ProcessWatch client;
  std::array<char, 64 << 10> buffer;
  bool has_work = false;
  while (!server.is_over() && !is_unheard) {
    if (const auto process = server.client_process()) client.start(*process);
    std::array<pollfd, 2> events = {{{STDIN_FILENO, POLLIN, 0}, {client.descriptor(), POLLIN, 0}}};
    // Messages that have arrived go first: the client may cancel work or change the text again.
    const int count = ::poll(events.data(), events.size(), has_work ? 0 : -1);
    if (count < 0 && errno != EINTR) break;
    if (count > 0 && events[0].revents != 0) {
      const ssize_t got = ::read(STDIN_FILENO, buffer.data(), buffer.size());
      if (got == 0 || (got < 0 && errno != EINTR)) break;
      if (got > 0) server.receive({buffer.data(), static_cast<size_t>(got)});
      has_work = true;
      continue;
    }
    if (count > 0 && events[1].revents != 0) break;
    has_work = server.work();
  }
  // A client may close its end of the stream and still read the responses to its last requests.
  while (!is_unheard && server.work()) continue;
  return server.exit_status();
}

Result<int> run_server(const LspOptions& options, Console& console) {
  if (!options.uses_standard_streams)
    return fail("only standard input and output can be used", ErrorKind::invalid);
  if (::isatty(STDIN_FILENO) == 1)
    console.err("Editors start this command and talk to it; Ctrl-D ends it.\n");
  std::signal(SIGPIPE, SIG_IGN);
  bool is_unheard = false;
  const auto send = [&](std::string_view bytes) {
    while (!bytes.empty() && !is_unheard) {
      const ssize_t written = ::write(STDOUT_FILENO, bytes.data(), bytes.size());
      if (written >= 0) bytes.remove_prefix(static_cast<size_t>(written));
      is_unheard = written < 0 && errno != EINTR;
    }
  };
  lsp::Server server({.language = {.components = built_in_components(),
                                   .components_left_out = components_left_out(),
                                   .services = describe_service_blocks(),
                                   .stability_min = options.source.stability,
                                   .community_enabled = options.source.community_components,
                                   .is_strict = true,
                                   .check_test_file = testing::check_test_file},
                      .rule = options.rule,
                      .version = std::string(version().version),
                      .manual_url = options.manual_url},
                     send);
  return serve(server, is_unheard);
}

}  // namespace

Command lsp_command() {
  auto options = std::make_shared<LspOptions>();
  FlagSet flags = feature_flags(options->source);
  flags.add({"configuration", rule_value(options->rule),
             "What is judged together: file, folder, or auto, which is the folder if one of its "
             "files refers to another"});
  flags.add({"manual-url", &options->manual_url,
             "Where a running program serves its manual, to which hints link; empty for no links"});
  flags.add({"stdio", &options->uses_standard_streams,
             "Use standard input and output; many editors say so"});
  return {
      .use = "lsp [flags]",
      .summary = "Help an editor with configuration files",
      .description =
          "Speaks the Language Server Protocol on standard input and output. Editors start it:\n"
          "diagnostics while typing, completion, documentation, definitions and formatting.",
      .flags = std::move(flags),
      .arguments = {0, 0},
      .run = [options](const Invocation& call) { return run_server(*options, call.console); },
      .is_long_running = true};
}

}  // namespace alloy::app

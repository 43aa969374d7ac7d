#include "app/config_watcher.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "app/collector/stored_guards.h"
#include "base/contains.h"
#include "base/file.h"
#include "base/text.h"
#include "runtime/config_source.h"
#include "runtime/reload/config_watch.h"
#include "syntax/parser.h"

namespace alloy::app {
namespace {

// Polling finds what inotify can't see: network file systems, and links into other folders.
constexpr Duration config_poll_frequency = 5s;
// New content must stay unchanged this long, or the file is still being written.
constexpr Duration content_rest_time = 300ms;
// The wait for a writer to close the file is long, as it may pause, but limited, as it may never do
// so.
constexpr Duration writer_wait_max = 1min;
// The pause between attempts to load the same content doubles up to this limit.
constexpr Duration config_retry_pause_max = 5min;
constexpr const char* server_guard_file = "server-guard";
// Probes stay open, or the program would be restarted for ever and collect nothing.
constexpr std::string_view shut_block =
    R"(// This stands in for the emptied file.
http {
	auth {
		basic {
			username = ""
			password = sys.env("")
		}

		filter {
			paths                       = ["/-/ready", "/-/healthy"]
			authenticate_matching_paths = false
		}
	}
}
)";

// Tells whether the file has only blanks and comments, in our language or in YAML.
bool has_no_blocks(const syntax::SourcePointer& source) {
  if (const auto file = syntax::parse_file(source)) return (*file)->body().empty();
  return std::ranges::all_of(split(source->text, '\n'), [](std::string_view line) {
    line = trim(line);
    return line.empty() || line.starts_with('#') || line == "---";
  });
}

// Tells whether the file's `http` block has an inner block of this name, or anything if it is
// empty.
bool has_in_server_block(const syntax::SourcePointer& source, std::string_view name) {
  const auto is_wanted = [&](const syntax::Statement* statement) {
    const auto* inner = syntax::as<syntax::BlockStatement>(*statement);
    return name.empty() || (inner != nullptr && (inner->name == name || inner->label == name));
  };
  const auto file = syntax::parse_file(source);
  return file && std::ranges::any_of((*file)->body(), [&](const syntax::Statement* statement) {
           const auto* block = syntax::as<syntax::BlockStatement>(*statement);
           return block != nullptr && block->name == "http" &&
                  std::ranges::any_of(block->body, is_wanted);
         });
}

// A file cut off between two blocks is still valid. Only the `http` block's authentication can be
// lost that way: other such settings are inside their components or are referred to.
bool configures_server(const syntax::SourcePointer& source) {
  return has_in_server_block(source, "");
}

// The next start may spell the path differently.
std::string base_name_of(const syntax::SourcePointer& source) {
  return source->name.substr(source->name.rfind('/') + 1);
}

}  // namespace

bool has_lost_server_block(std::span<const syntax::SourcePointer> files,
                           const std::string& storage_path) {
  return !StoredGuards(storage_path, server_guard_file).names().empty() &&
         std::ranges::none_of(files, configures_server);
}

Result<> check_server_block(const runtime::ConfigSource& next,
                            std::span<const syntax::SourcePointer> in_force,
                            const std::string& storage_path) {
  const auto open = std::ranges::find_if(next.files, runtime::is_open_for_writing);
  if (open == next.files.end() || std::ranges::any_of(next.files, configures_server)) return {};
  const std::string problem =
      (*open)->name + " is still open for writing, and the block http is gone";
  if (std::ranges::any_of(in_force, configures_server)) return fail(problem);
  if (!has_lost_server_block(next.files, storage_path)) return {};
  return fail(
      fmt::format("{}; if that is meant, remove {}/{}", problem, storage_path, server_guard_file));
}

Result<std::string> shut_emptied_server_block(runtime::ConfigSource& first,
                                              const std::string& storage_path) {
  const convert::KnownGuards stored = StoredGuards(storage_path, server_guard_file).names();
  const auto former = stored.find("http");
  if (former == stored.end() || std::ranges::any_of(first.files, configures_server)) return "";
  for (syntax::SourcePointer& file : first.files) {
    if (base_name_of(file) != former->second || !has_no_blocks(file)) continue;
    const std::string problem = file->name + " had the block http and has lost all its blocks";
    constexpr const char* advice = "if that is meant, write \"http { }\" into it and start again";
    if (stored.contains("tls")) return fail(fmt::format("{}; {}", problem, advice));
    file = syntax::make_source(file->name, std::string(shut_block));
    return fmt::format("{}, so the server refuses everybody; {}", problem, advice);
  }
  return "";
}

std::vector<std::string> remember_server_block(std::span<const syntax::SourcePointer> in_force,
                                               const std::string& storage_path) {
  if (in_force.empty()) return {};
  convert::KnownGuards guards;
  if (const auto file = std::ranges::find_if(in_force, configures_server); file != in_force.end()) {
    guards.emplace("http", base_name_of(*file));
    if (has_in_server_block(*file, "tls")) guards.emplace("tls", "");
  }
  return StoredGuards(storage_path, server_guard_file).replace(std::move(guards));
}

Task<ConfigWatcher::Contents> ConfigWatcher::read() const {
  return run_blocking(options_.executor.blocking(), [this] {
    const auto source = runtime::read_config(options_.path);
    if (!source) return Contents{.hash = source.error().message()};
    Contents contents{.hash = source->sha256()};
    for (const syntax::SourcePointer& file : source->files) {
      if (has_no_blocks(file)) contents.files_without_blocks.push_back(file->name);
      contents.has_writer |= runtime::is_open_for_writing(file);
      contents.configures_server |= configures_server(file);
    }
    contents.is_empty = contents.files_without_blocks.size() == source->files.size();
    if (!options_.lock_file.empty()) contents.hash += read_file(options_.lock_file).value_or("");
    return contents;
  });
}

// At the start, files are loaded even if the last run's watcher refused them.
Task<> ConfigWatcher::begin() {
  seen_ = co_await read();
  for (const std::string& file : seen_.files_without_blocks)
    options_.logger.warn("a file has no blocks; any guard that it had is gone", {{"file", file}});
}

bool ConfigWatcher::is_server_shut() const {
  return std::ranges::any_of(options_.files_in_force(),
                             [](const auto& file) { return file->text == shut_block; });
}

Task<> ConfigWatcher::run(Watching watching, StopToken stop) {
  const auto goes_on = [&] { return watching == Watching::always || is_server_shut(); };
  if (!goes_on()) co_return;
  const auto changed = std::make_shared<Event>();
  runtime::ConfigWatch files({.path = options_.path, .poll_frequency = config_poll_frequency},
                             options_.executor, options_.clock, changed);
  std::optional<runtime::ConfigWatch> lock_file;
  if (!options_.lock_file.empty())
    lock_file.emplace(runtime::ConfigWatch::Options{.path = options_.lock_file}, options_.executor,
                      options_.clock, changed);
  while (co_await files.wait(stop) && goes_on()) {
    const Contents found = co_await read();
    // Nobody has asked for this watching, so it must not load a file that opens the server.
    if (watching != Watching::always && !found.configures_server) continue;
    if (found.hash == seen_.hash && found.files_without_blocks == seen_.files_without_blocks) {
      if (is_retry_due()) request_reload(found, "trying the refused configuration again");
      continue;
    }
    if (co_await options_.clock.sleep(content_rest_time, stop) != Wake::elapsed) break;
    Contents again = co_await read();
    if (again == found && may_be_unfinished(found)) again = co_await wait_for_writer(found, stop);
    if (again != found) {
      changed->notify();
      continue;
    }
    seen_ = found;
    retry_pause_ = 0s;
    request_reload(found, "reload requested by a change of the files");
  }
  co_await files.end();
  if (lock_file) co_await lock_file->end();
}

// A writer can't be detected if it is another user's, or closes the file between two blocks.
bool ConfigWatcher::may_be_unfinished(const Contents& contents) const {
  if (contents.has_writer) {
    options_.logger.info("the changed configuration is still open for writing");
    return true;
  }
  // An emptied file isn't loaded at all; see request_reload().
  const auto had_server = [&](const syntax::SourcePointer& file) {
    return !contains(contents.files_without_blocks, file->name) && configures_server(file);
  };
  if (contents.configures_server || std::ranges::none_of(options_.files_in_force(), had_server))
    return false;
  options_.logger.warn(
      "the block http is gone, so the change waits a minute unless it is requested");
  return true;
}

// Returns the contents once they change or the writer closes the file, or after a timeout.
Task<ConfigWatcher::Contents> ConfigWatcher::wait_for_writer(Contents written, StopToken stop) {
  for (Duration waited{}; waited < writer_wait_max; waited += content_rest_time) {
    if (co_await options_.clock.sleep(content_rest_time, stop) != Wake::elapsed)
      co_return Contents();
    if (Contents now = co_await read(); now != written) co_return now;
  }
  co_return written;
}

bool ConfigWatcher::is_retry_due() {
  const Retry retry = retry_;
  const bool may_help =
      retry == Retry::may_help ||
      (retry == Retry::after_a_change && options_.tried_changes() != changes_at_request_);
  return may_help && options_.clock.steady() - requested_at_ >= retry_pause_;
}

// `generator > config.alloy` leaves the file without blocks for as long as the generator needs, and
// for good if it fails. One of the missing blocks may set up authentication.
void ConfigWatcher::request_reload(const Contents& contents, std::string_view why) {
  retry_ = Retry::useless;
  if (contents.is_empty)
    return options_.logger.warn(
        "the configuration is empty; only a requested reload would load it");
  for (const syntax::SourcePointer& file : options_.files_in_force()) {
    if (!contains(contents.files_without_blocks, file->name) || has_no_blocks(file)) continue;
    return options_.logger.warn(
        "a file has lost all its blocks; only a requested reload would load it",
        {{"file", file->name}});
  }
  requested_at_ = options_.clock.steady();
  changes_at_request_ = options_.tried_changes();
  retry_pause_ = std::clamp<Duration>(retry_pause_ * 2, 2s, config_retry_pause_max);
  options_.logger.info(why);
  options_.reload_requested.notify();
}

}  // namespace alloy::app

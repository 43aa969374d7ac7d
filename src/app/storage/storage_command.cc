// `alloy tools storage`: lists what components have stored, and sends or deletes the data of
// components that no longer exist and the requests that a backend has refused.
#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>

#include <fmt/format.h>

#include "app/collector/log_outputs.h"
#include "app/collector_config.h"
#include "app/commands/commands.h"
#include "app/output/text_table.h"
#include "app/program/run_program.h"
#include "app/reference_mask.h"
#include "app/storage/component_folders.h"
#include "app/storage/config_excerpt.h"
#include "app/storage/refused_folders.h"
#include "app/storage_lock.h"
#include "base/time/time_text.h"
#include "components/shared/file_tail/log_file.h"
#include "components/shared/incoming/held_files.h"
#include "components/shared/outgoing/storage/queue_place.h"
#include "components/shared/outgoing/storage/served_by.h"
#include "runtime/controller.h"
#include "syntax/parser.h"

namespace alloy::app {
namespace {

namespace fs = std::filesystem;

struct StorageOptions {
  RunOptions run;
  std::string through;
};

// The folder of a `send` that still runs isn't listed at all.
bool is_unowned(const fs::path& storage, const std::string& folder) {
  std::error_code ignored;
  return *fs::path(folder).begin() == sending_folder ||
         folder.contains(outgoing::removed_output_mark) ||
         fs::exists(storage / folder / unowned_mark, ignored);
}

Result<> check_storage_exists(const std::string& path) {
  std::error_code ignored;
  if (fs::is_directory(path, ignored)) return {};
  return fail(fmt::format("{} is no folder; name the right one with --storage.path", path));
}

Result<int> list_folders(const StorageOptions& options, const Invocation& call) {
  const fs::path storage = options.run.storage_path;
  TRY(check_storage_exists(storage));
  TextTable table({"Folder", "Waiting items", "Bytes", "Component"});
  for (const std::string& folder : find_component_folders(storage)) {
    TRY(const FolderContents contents, inspect_folder(storage / folder));
    table.add({folder, fmt::format("{}", contents.waiting_items), fmt::format("{}", contents.bytes),
               has_refused_requests(folder)  ? "refused"
               : is_unowned(storage, folder) ? "gone"
                                             : "in use"});
  }
  call.console.out(table.to_string());
  return 0;
}

Result<> check_folder_exists(const std::string& storage, const std::string& folder) {
  TRY(check_storage_exists(storage));
  if (std::ranges::count(find_component_folders(storage), folder) > 0) return {};
  return fail(fmt::format("there is no folder {} in {}; `alloy tools storage list` shows them",
                          folder, storage));
}

Result<int> show_refused(const StorageOptions& options, const Invocation& call) {
  const std::string& folder = call.arguments[0];
  TRY(check_folder_exists(options.run.storage_path, folder));
  if (!has_refused_requests(folder))
    return fail(
        fmt::format("{} has no refused requests; their folders begin with refused/", folder));
  TRY(const auto groups, group_refused(fs::path(options.run.storage_path) / folder));
  for (const RefusedGroup& group : groups) {
    // The texts come from outside, so they must not be able to steer the terminal.
    const outgoing::RefusedRequest& last = group.last;
    call.console.out(fmt::format(
        "{} {} in {} requests, from {} to {}\n  url      {}\n  tenant   {:?}\n  answer   {:?}\n"
        "  example  {:?}\n",
        group.items, last.items_name, group.requests, format_rfc3339(group.first_time),
        format_rfc3339(last.time), last.url, last.tenant, last.answer, last.example));
  }
  return 0;
}

// Makes sure that no running component uses the folder. The lock keeps a program from starting.
Result<StorageLock> claim_folder(const std::string& storage, const std::string& folder) {
  TRY(check_folder_exists(storage, folder));
  TRY(StorageLock lock, StorageLock::take(storage));
  if (!lock.is_held() && !has_refused_requests(folder) && !is_unowned(storage, folder))
    return fail(fmt::format("{} belongs to a component that is running", folder));
  return lock;
}

Result<int> delete_folder(const StorageOptions& options, const Invocation& call) {
  const std::string& storage = options.run.storage_path;
  const std::string& folder = call.arguments[0];
  TRY(const StorageLock lock, claim_folder(storage, folder));
  const auto contents = inspect_folder(fs::path(storage) / folder);
  TRY(remove_queues_elsewhere(fs::path(storage) / folder));
  TRY(remove_component_folder(storage, folder));
  call.console.out(
      contents ? fmt::format("Deleted {} with {} waiting items.\n", folder, contents->waiting_items)
               : fmt::format("Deleted {}.\n", folder));
  return 0;
}

// Makes a storage folder in which the data belongs to the component `id`, and returns its name.
Result<std::string> move_to_own_storage(const fs::path& storage, const std::string& folder,
                                        const std::string& id) {
  TRY(const StorageLock lock, claim_folder(storage, folder));
  std::error_code problem;
  fs::create_directory(storage / sending_folder, problem);
  std::string own = storage / sending_folder / "XXXXXX";
  if (!problem && ::mkdtemp(own.data()) == nullptr) problem = {errno, std::generic_category()};
  const bool is_refused = has_refused_requests(folder);
  const fs::path target =
      is_refused ? fs::path(own) / outgoing::refused_folder / id : fs::path(own) / id;
  if (!problem) fs::create_directories(target.parent_path(), problem);
  if (!problem) fs::rename(storage / folder, target, problem);
  if (problem) return fail(fmt::format("move {}: {}", folder, problem.message()));
  if (is_refused) TRY(queue_refused(target, fs::path(own) / id));
  // A component's own refused requests may be those of any tenant that it has ever had.
  if (is_refused && folder.ends_with("/" + id) &&
      !std::ofstream(fs::path(own) / id / outgoing::keeps_owners_mark))
    return fail(fmt::format("can't write in {}, where the requests now wait", own));
  return (fs::path(sending_folder) / fs::path(own).filename()).string();
}

bool is_all_sent(const std::string& storage) {
  const auto contents = inspect_folder(storage);
  return contents && contents->waiting_items == 0;
}

// Data moves on from a processor's queue into that of an exporter.
bool are_queues_empty(const fs::path& storage) {
  return std::ranges::all_of(find_component_folders(storage), [&](const std::string& folder) {
    return has_refused_requests(folder) || folder.contains(outgoing::removed_output_mark) ||
           is_all_sent(storage / folder);
  });
}

bool has_refused(std::string_view items_name, const fs::path& storage, const std::string& folder) {
  if (!has_refused_requests(folder)) return false;
  const auto groups = group_refused(storage / folder);
  return groups && !groups->empty() && groups->front().last.items_name == items_name;
}

bool has_held_lines(const fs::path& storage, const std::string& folder) {
  return has_refused(incoming::held_items_name, storage, folder) ||
         (folder.contains("loki.source.") && folder.contains(outgoing::removed_output_mark));
}

// Held lines have to pass the stages behind their source, so only its next start can send them.
Result<int> return_held_lines(const StorageOptions& options, const Invocation& call) {
  const fs::path storage = options.run.storage_path;
  const std::string& folder = call.arguments[0];
  TRY(const StorageLock lock, claim_folder(storage, folder));
  if (!lock.is_held()) return fail("stop the program first: held lines go back to their source");
  // Data is moved first: opening the source's files would take it back, with its former owner.
  TRY(const std::string own, has_refused_requests(folder)
                                 ? folder
                                 : move_to_own_storage(storage, folder, options.through));
  incoming::HeldFiles held(storage / options.through / "held", UINT64_MAX, nullptr);
  held.open();
  Result<uint64_t> added;
  const auto add = [&](std::string bytes) {
    if (added) added = held.add({.bytes = std::move(bytes)});
  };
  if (has_refused_requests(folder)) {
    TRY(outgoing::RefusedRequests::for_each(
        storage / own, [&](outgoing::RefusedRequest one) { add(std::move(one.payload)); }));
  } else {
    incoming::HeldFiles former(storage / own / options.through / "held", UINT64_MAX, nullptr);
    for (const uint64_t number : former.open()) {
      TRY(incoming::HeldFiles::Batch batch, former.read(number));
      add(std::move(batch.bytes));
    }
  }
  TRY(added);
  TRY(remove_component_folder(storage, own));
  call.console.out(fmt::format("{} sends the lines at its next start.\n", options.through));
  return 0;
}

// A file in our own language may have any name.
bool is_collector_file(std::string_view path, const runtime::ConfigSource& source) {
  return (path.ends_with(".yaml") || path.ends_with(".yml")) && source.files.size() == 1 &&
         !syntax::parse_file(source.files.front());
}

// Sets `run` up as `alloy otel` does. The translated text has the values of references, so neither
// its lines nor these values may be printed.
Result<runtime::ConfigSource> translate_collector_file(const std::string& path,
                                                       ReferenceMask& references, RunOptions& run) {
  TRY(auto merged, read_collector_sources({.locations = {"file:" + path}}));
  TRY(CollectorConfig config, make_collector_config(merged, CollectorCheck::text));
  references.add(config.replacements);
  run.source = {.stability = Stability::experimental,
                .community_components = true,
                .references = &references};
  run.source.restate = [describe = std::move(config.describe)](runtime::LoadFailure& failure) {
    failure.message.clear();
    for (const syntax::Diagnostic& error : std::exchange(failure.diagnostics, {}))
      failure.message += (failure.message.empty() ? "" : "\n") + describe(error);
  };
  run.write_log = [&references, log = std::make_shared<LogOutputs>()](std::string_view line) {
    log->write(references.apply_to_log(line));
  };
  run.listens = false;
  return std::move(config.source);
}

Result<int> send_folder(StorageOptions options, const Invocation& call) {
  const fs::path storage = options.run.storage_path;
  const std::string& folder = call.arguments[0];
  const std::string& config_path = call.arguments[1];
  if (component_name_of(options.through) != component_name_of(folder))
    return fail(fmt::format("{} can't send the data of {}: it is another kind of component",
                            options.through, folder));
  ReferenceMask references;
  TRY(auto whole, runtime::read_config(config_path));
  if (is_collector_file(config_path, whole)) {
    TRY(whole, translate_collector_file(config_path, references, options.run));
  }
  TRY(auto excerpt, excerpt_for(std::move(whole), options.through));
  if (has_held_lines(storage, folder)) return return_held_lines(options, call);
  if (has_refused(file_tail::deadly_lines_name, storage, folder))
    return fail("lines of files can't be sent from here; write them to a file that is read");
  if (folder.contains("loki.source."))
    return fail("only the source itself can send held lines: put it back into the configuration");
  TRY(const std::string own, move_to_own_storage(storage, folder, options.through));

  options.run.storage_path = storage / own;
  options.run.listen_address = "127.0.0.1:0";
  // Looking twice finds what has moved between two folders during the first look.
  const OneShotRun one_shot_run{.source = std::move(excerpt), .is_done = [&] {
                                  return are_queues_empty(storage / own) &&
                                         are_queues_empty(storage / own);
                                }};
  const Result<int> status = run_program(options.run, config_path, call.console, &one_shot_run);
  if (!is_all_sent(options.run.storage_path)) {
    return fail(fmt::format("{}; the data now waits in {}",
                            status ? "not everything was sent, or a backend has refused some"
                                   : status.error().message(),
                            own));
  }
  TRY(remove_component_folder(storage, own));
  call.console.out(fmt::format("Nothing waits in {} any more; the folder is deleted.\n", folder));
  return 0;
}

}  // namespace

Command storage_command() {
  const auto options = std::make_shared<StorageOptions>();
  const Flag path = {"storage.path", &options->run.storage_path,
                     "Directory where components keep their data"};
  FlagSet send_flags = feature_flags(options->run.source);
  send_flags.add(path);
  send_flags.add({.name = "through",
                  .target = &options->through,
                  .usage = "Id of the component that sends, such as loki.write.default",
                  .required = true});
  return {
      .use = "storage",
      .summary = "List, send or delete what components have stored",
      .subcommands = {
          {.use = "delete [flags] FOLDER",
           .summary = "Delete the folder of a component with all that waits in it",
           .flags = {path},
           .arguments = {1, 1},
           .run = [=](const Invocation& call) { return delete_folder(*options, call); }},
          {.use = "list [flags]",
           .summary = "Show the folders of components and how much waits in them",
           .flags = {path},
           .arguments = {0, 0},
           .run = [=](const Invocation& call) { return list_folders(*options, call); }},
          {.use = "send [flags] FOLDER CONFIG",
           .summary = "Send what waits in a folder through a component of a configuration",
           .description = "Runs one component of the configuration, and those that it refers to, "
                          "on the data in\nthe folder. It ends when nothing waits any more.",
           .flags = std::move(send_flags),
           .arguments = {2, 2},
           .run = [=](const Invocation& call) { return send_folder(*options, call); },
           .is_long_running = true},
          {.use = "show [flags] FOLDER",
           .summary = "Show why the requests in a folder were refused, with examples",
           .flags = {path},
           .arguments = {1, 1},
           .run = [=](const Invocation& call) { return show_refused(*options, call); }}}};
}

}  // namespace alloy::app

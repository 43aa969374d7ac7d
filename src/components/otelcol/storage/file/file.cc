// otelcol.storage.file sets the folder for the queues of exporters.
#include <filesystem>
#include <unistd.h>

#include <fmt/format.h>

#include "base/system/hidden_machine.h"
#include "base/system/may_create.h"
#include "component/dry_run.h"
#include "components/otelcol/shared/arguments/sending_arguments.h"
#include "components/otelcol/shared/consumer.h"
#include "components/shared/outgoing/storage/queue_store.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "text/number_text.h"

namespace alloy::otelcol::storage_file {
namespace {

struct Compaction {
  bool on_start = false;
  bool on_rebound = false;
  std::string directory;
  int64_t rebound_needed_threshold_mib = 100;
  int64_t rebound_trigger_threshold_mib = 10;
  int64_t max_transaction_size = 65536;
  Duration check_interval = 5s;
  bool cleanup_on_start = false;

  static constexpr auto schema() {
    using T = Compaction;
    return fields(
        optional<&T::on_start>("on_start", "Whether to compact at the start."),
        optional<&T::on_rebound>("on_rebound", "Whether to compact after a backlog."),
        optional<&T::directory>("directory", "Folder for temporary files."),
        optional<&T::rebound_needed_threshold_mib>("rebound_needed_threshold_mib",
                                                   "Size that counts as a backlog."),
        optional<&T::rebound_trigger_threshold_mib>("rebound_trigger_threshold_mib",
                                                    "Size at which a backlog is over."),
        optional<&T::max_transaction_size>("max_transaction_size", "Items copied per step."),
        optional<&T::check_interval>("check_interval", "Time between two looks at the size."),
        optional<&T::cleanup_on_start>("cleanup_on_start",
                                       "Whether to remove temporary files at the start."));
  }
  bool operator==(const Compaction&) const = default;
};

struct Arguments {
  std::string directory;
  Duration timeout = 1s;
  std::optional<Compaction> compaction;
  bool fsync = false;
  bool create_directory = true;
  std::string directory_permissions = "0750";
  std::optional<DebugMetricsArguments> debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::directory>(
            "directory",
            "Path of the folder; by default, a folder in the component's data folder."),
        optional<&T::timeout>("timeout", "Time to wait for the lock of a file.")
            .ignored("There is no lock to wait for."),
        block<&T::compaction>("compaction", "Compaction of the files.")
            .ignored("Queues shrink automatically."),
        optional<&T::fsync>("fsync",
                            "Whether to wait for the disk after each write, so that the data "
                            "survives a power failure. It also applies to all batch processors."),
        optional<&T::create_directory>("create_directory",
                                       "Whether to create the folder if it doesn't exist."),
        optional<&T::directory_permissions>("directory_permissions",
                                            "Permissions of a new folder."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
  Result<> validate() const;
  bool operator==(const Arguments&) const = default;
};

// Returns what is wrong with a folder, or an empty text.
std::string problem_of(const std::string& folder, bool is_created) {
  std::error_code error;
  const auto status = std::filesystem::status(folder, error);
  if (std::filesystem::is_directory(status)) return {};
  if (std::filesystem::exists(status)) return folder + " is not a directory";
  const bool is_missing = status.type() == std::filesystem::file_type::not_found;
  if (!is_missing || error == std::errc::not_a_directory) {
    return fmt::format("problem accessing configured directory: {}, err: {}", folder,
                       error.message());
  }
  if (is_created) return {};
  return fmt::format(
      "directory must exist: stat {}: no such file or directory. You can enable the "
      "create_directory option to automatically create it",
      folder);
}

Result<> Arguments::validate() const {
  std::string problems;
  const auto add = [&](std::string_view problem) {
    if (!problems.empty()) problems += '\n';
    problems += problem;
  };
  const auto check_folder = [&](std::string_view what, const std::string& folder) {
    if (folder.empty() || HiddenMachine::is_hidden()) return;
    const std::string problem = problem_of(folder, create_directory);
    if (!problem.empty()) add(fmt::format("{}: {}", what, problem));
  };
  check_folder("directory", directory);
  if (compaction) {
    check_folder("compaction directory", compaction->directory);
    if (compaction->max_transaction_size < 0) {
      add("max transaction size for compaction cannot be less than 0");
    }
    if (compaction->on_rebound && compaction->check_interval <= 0s) {
      add("compaction check interval must be positive when rebound compaction is set");
    }
  }
  if (create_directory) {
    const auto mode = parse_integer(directory_permissions, 8);
    if (!mode) {
      add("directory_permissions value must be a valid octal representation");
    } else if ((*mode & ~int64_t{0777}) != 0) {
      add("directory_permissions contain invalid bits for file access");
    }
  }
  if (problems.empty()) return {};
  return fail(std::move(problems), ErrorKind::invalid);
}

struct Exports {
  StorageHandlerPointer handler;

  static constexpr auto schema() {
    return fields(required<&Exports::handler>("handler", "For the `storage` argument of queues."));
  }
};

class File final : public ComponentWith<Arguments, Exports> {
 public:
  using ComponentWith::ComponentWith;
  ~File() override { demand_sync(false); }

  Result<> update(Arguments arguments) override {
    const std::string folder =
        arguments.directory.empty() ? options().data_path : arguments.directory;
    std::error_code error;
    if (DryRun::includes(options())) {
      if (arguments.directory.empty()) TRY(DryRun::check_folder_of_original(options(), "."));
      error = why_no_folder(folder);
    } else if (std::filesystem::create_directories(folder, error)) {
      const auto mode = std::strtoul(arguments.directory_permissions.c_str(), nullptr, 8);
      std::filesystem::permissions(folder, static_cast<std::filesystem::perms>(mode), error);
    }
    if (error) return fail(fmt::format("mkdir {}: {}", folder, error.message()));
    demand_sync(arguments.fsync);
    // Exporters with open queues don't claim their folders again, so their claims are carried over.
    if (handler_) claimed_.merge(handler_->claimed_folders());
    handler_ = std::make_shared<StorageHandler>(folder, arguments.fsync);
    set_exports({.handler = handler_});
    return {};
  }
  Task<> run(StopToken stop) override {
    if (co_await clock().sleep(claim_time, stop) == Wake::elapsed) report_unclaimed();
    Event never;
    co_await never.wait(stop);
  }

 private:
  // Exporters in remote modules only start, and claim their folders, some time after the program.
  static constexpr Duration claim_time = 1min;

  // The queue of an exporter that was renamed or removed stays in the folder.
  void report_unclaimed() {
    claimed_.merge(handler_->claimed_folders());
    queue::FileSystem& files = queue::real_file_system();
    for (const std::string& name :
         files.list(handler_->folder()).value_or(std::vector<std::string>())) {
      const std::string path = fmt::format("{}/{}", handler_->folder(), name);
      if (!name.starts_with("exporter_") || claimed_.contains(path)) continue;
      const uint64_t items = outgoing::QueueStore::peek_items(files, path);
      if (items == 0) continue;
      logger().warn(
          "no exporter of this storage sends the data in this queue; give the exporter its former "
          "name again, or delete the folder",
          {{"folder", path}, {"items", items}});
      report_healthy(fmt::format("no exporter sends the {} items in {}", items, path));
    }
  }

  void demand_sync(bool demands) {
    auto* const stored = options().services.find<outgoing::StoredData>();
    if (stored == nullptr || std::exchange(demands_sync_, demands) == demands) return;
    demands ? stored->add_sync_demand() : stored->remove_sync_demand();
  }

  StorageHandlerPointer handler_;
  std::set<std::string> claimed_;
  bool demands_sync_ = false;
};

}  // namespace
}  // namespace alloy::otelcol::storage_file

namespace alloy {

extern constexpr ComponentType otelcol_storage_file = {
    .name = "otelcol.storage.file",
    .doc = "Sets the folder for the queues of exporters.",
    .stability = Stability::public_preview,
    .arguments = &schema_of<otelcol::storage_file::Arguments>,
    .exports = &schema_of<otelcol::storage_file::Exports>,
    .create = create<otelcol::storage_file::File>,
};

}  // namespace alloy

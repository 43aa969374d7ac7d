// loki.source.file reads the lines of files as they are written, and hands them on; each line once,
// whatever is done to the files.

#include "base/backoff.h"
#include "component/component.h"
#include "component/load_stop.h"
#include "components/loki/source/file/arguments.h"
#include "components/loki/source/file/metrics.h"
#include "components/shared/file_tail/file_health.h"
#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::loki::source_file {

using file_tail::Compression;
using file_tail::TailedTargets;

file_tail::FileSearch Arguments::search() const {
  file_tail::FileSearch out{.targets = targets,
                            .has_patterns = file_match.enabled,
                            .ignore_older_than = file_match.ignore_older_than,
                            .settings = {.poll_min = file_watch.min_poll_frequency,
                                         .poll_max = file_watch.max_poll_frequency,
                                         .tail_from_end = tail_from_end,
                                         .has_legacy_positions = !legacy_positions_file.empty(),
                                         .on_position_error = on_positions_file_error}};
  if (!file_match.enabled) {
    out.settings.pattern_hint =
        "to use __path__ as a pattern, add the block file_match { enabled = true }";
  }
  file_tail::ReadSettings& read = out.settings.read;
  read.encoding = encoding;
  if (decompression && decompression->enabled) {
    switch (decompression->format) {
      case Format::gz:
        read.compression = Compression::gz;
        break;
      case Format::z:
        read.compression = Compression::z;
        break;
      case Format::bz2:
        read.compression = Compression::bz2;
        break;
    }
    read.initial_delay = decompression->initial_delay;
  }
  return out;
}

namespace {

constexpr Duration save_interval = 10s;
// The pause before retrying a target that waits for the file's previous reader.
constexpr Duration predecessor_interval = 100ms;
constexpr Duration predecessor_interval_max = 1s;
// The longest pause between two checks for changed files. Faster polling shortens it.
constexpr Duration event_pause_max = 100ms;

class SourceFile final : public AwaitingComponentWith<Arguments> {
 public:
  explicit SourceFile(Options options)
      : AwaitingComponentWith(std::move(options)), health_(this->options()) {}
  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;
  std::optional<Described> debug_info() const override;

 private:
  Task<Result<>> start(std::string legacy_positions);
  Task<> follow_arguments(StopToken stop);
  Task<> save_positions(StopToken stop);
  void report_health();

  // The arguments, and the file search that is derived from them.
  struct Given {
    Arguments arguments;
    file_tail::FileSearch search;
  };
  std::shared_ptr<const Given> given_;
  StopSource pause_;  // Ends the pause between two searches for files.
  file_tail::FileHealth health_;
  outgoing::SourceRoute route_{options().services};
  outgoing::PendingTargets pending_;
  std::unique_ptr<FileEvents> events_;
  std::unique_ptr<TailedTargets> targets_;
};

Task<Result<>> SourceFile::update(Arguments arguments) {
  auto search = arguments.search();
  if (const auto* table = options().services.find<file_tail::FileTable>())
    search.found_by = table->patterns();
  if (given_ != nullptr) search.found_by_before = given_->search.found_by;
  if (targets_ == nullptr) CO_TRY(co_await start(arguments.legacy_positions_file));
  if (given_ == nullptr) report_healthy("");
  route_.set_receivers(arguments.forward_to, &pending_);
  targets_->announce([search](const std::string& path) { return search.asks_for(path); });
  given_ = std::make_shared<const Given>(std::move(arguments), std::move(search));
  report_health();
  pause_.request_stop();
  co_return Result<>();
}

void SourceFile::report_health() {
  // An unknown encoding leaves the files unread, and is no reason for others to stop.
  const auto known = file_tail::TextEncoding::find(given_->arguments.encoding);
  health_.report(known ? targets_->problems() : file_tail::Problems{known.error().message()});
}

Task<Result<>> SourceFile::start(std::string legacy_positions) {
  auto* store = options().services.find<SeriesStore>();
  ASSERT(store != nullptr);
  auto* const table = options().services.find<file_tail::FileTable>();
  if (table != nullptr)
    co_await table->await_former_run(options().data_path, &clock(),
                                     LoadStop::of(options().services));
  CO_TRY(auto kept, co_await run_blocking(options().executor.blocking(), [&] {
           return file_tail::StoredPositions::open(options().data_path,
                                                   options().services.find<outgoing::StoredData>(),
                                                   legacy_positions);
         }));
  if (auto events = FileEvents::create())
    events_ = *std::move(events);
  else
    logger().warn("can't watch files, polling", {{"error", events.error()}});
  targets_ = std::make_unique<TailedTargets>(
      file_tail::TargetsOptions{.executor = options().executor,
                                .clock = clock(),
                                .logger = logger(),
                                .store = *store,
                                .route = route_,
                                .events = events_.get(),
                                .data_folder = options().data_path,
                                .marks = std::move(kept.marks),
                                .positions = std::move(kept.positions),
                                .table = table,
                                .crashes = file_tail::CrashWatch::of(options())});
  options().metrics.collector(
      [targets = targets_.get()](MetricFamilies& families) { collect(*targets, families); });
  co_return Result<>();
}

Task<> SourceFile::run(StopToken stop) {
  TaskGroup tasks(options().strand, TaskGroup::Strands::shared);
  tasks.spawn(targets_->run(stop));
  if (events_ != nullptr) {
    const Duration poll = given_->arguments.file_watch.min_poll_frequency;
    tasks.spawn(events_->run(std::clamp<Duration>(poll / 2, 1ms, event_pause_max), stop));
  }
  tasks.spawn(follow_arguments(stop));
  tasks.spawn(save_positions(stop));
  co_await tasks.join();
  co_await run_blocking(options().executor.blocking(), [this] { targets_->finish(); });
}

Task<> SourceFile::follow_arguments(StopToken stop) {
  Backoff backoff(predecessor_interval, predecessor_interval_max);
  while (!stop.stop_requested()) {
    const auto given = given_;
    auto pending = std::exchange(pending_, nullptr);
    const bool is_complete = co_await run_blocking(
        options().executor.blocking(),
        [targets = targets_.get(), given] { return targets->reconcile(given->search); });
    pending.reset();
    report_health();
    if (given != given_) continue;
    pause_ = StopSource();
    // The callback copies pause_, as it may run on another thread while pause_ is replaced.
    const std::stop_callback on_stop(stop, [copy = pause_]() mutable { copy.request_stop(); });
    if (stop.stop_requested()) co_return;
    if (!is_complete || targets_->has_room_for_waiting()) {
      co_await clock().sleep(backoff.next(), pause_.get_token());
      continue;
    }
    backoff.reset();
    co_await targets_->wait_for_new_files(given->arguments.file_match.sync_period,
                                          pause_.get_token());
    // Without glob patterns, another search can't find new files.
    while (!given->search.has_patterns && given == given_ && !stop.stop_requested() &&
           !targets_->has_room_for_waiting())
      co_await clock().sleep(save_interval, pause_.get_token());
  }
}

Task<> SourceFile::save_positions(StopToken stop) {
  while (co_await clock().sleep(save_interval, stop) == Wake::elapsed) {
    co_await run_blocking(options().executor.blocking(),
                          [targets = targets_.get()] { targets->save_positions(); });
    report_health();
  }
}

std::optional<Described> SourceFile::debug_info() const {
  if (targets_ == nullptr) return std::nullopt;
  DebugInfo info;
  for (file_tail::TailState& state : targets_->states()) {
    info.targets_info.push_back({.path = std::move(state.key.path),
                                 .labels = std::move(state.key.labels),
                                 .is_running = state.is_running,
                                 .read_offset = state.position});
  }
  return described(std::move(info));
}

}  // namespace
}  // namespace alloy::loki::source_file

namespace alloy {

extern constexpr ComponentType loki_source_file = {
    .name = "loki.source.file",
    .doc = "Follows log files.",
    .arguments = &schema_of<loki::source_file::Arguments>,
    .create = create<loki::source_file::SourceFile>,
};

}  // namespace alloy

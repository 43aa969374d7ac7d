// otelcol.receiver.filelog reads the lines of files as they are written.
#include <algorithm>
#include <fcntl.h>

#include <fmt/format.h>

#include "base/file.h"
#include "component/load_stop.h"
#include "components/otelcol/receiver/filelog/checkpoints.h"
#include "components/otelcol/receiver/filelog/file_search.h"
#include "components/otelcol/receiver/filelog/record_maker.h"
#include "components/shared/file_tail/file_health.h"
#include "components/shared/file_tail/targets.h"
#include "components/shared/outgoing/storage/stored_data.h"

namespace alloy::otelcol::receiver_filelog {

Result<> Arguments::check() const {
  const auto refuse = [](std::string message) {
    return fail(std::move(message), ErrorKind::invalid);
  };
  if (include.empty()) return refuse("'include' must be specified");
  if (max_concurrent_files < 1) return refuse("'max_concurrent_files' must be positive");
  if (max_batches < 0) return refuse("'max_batches' must not be negative");
  if (force_flush_period < 0s) return refuse("'force_flush_period' must not be negative");
  if (exclude_older_than < 0s) return refuse("'exclude_older_than' must not be negative");
  if (multiline && multiline->line_start_pattern.empty() && multiline->line_end_pattern.empty()) {
    return refuse("invalid 'multiline': either line_start_pattern or line_end_pattern must be set");
  }
  if (start_at != "beginning" && start_at != "end")
    return refuse(fmt::format("invalid start_at location '{}'", start_at));
  if (delete_after_read && start_at == "end")
    return refuse("'delete_after_read' cannot be used with 'start_at: end'");
  if (encoding == "nop" && multiline) {
    return refuse("multiline can't be used with the encoding nop, which doesn't split files");
  }
  if (!compression.empty() && compression != "gzip" && compression != "auto")
    return refuse(fmt::format("invalid compression '{}'", compression));
  if (fingerprint_size.bytes < 16) return refuse("'fingerprint_size' must be at least 16 bytes");
  if (max_log_size.bytes <= 0) return refuse("'max_log_size' must be positive");
  if (poll_interval <= 0s) return refuse("'poll_interval' must be positive");
  return {};
}

namespace {

using file_tail::TailedTargets;

constexpr Duration positions_interval = 10s;
constexpr Duration event_pause = 50ms;

bool is_compressed(const Arguments& arguments, std::string_view path) {
  return arguments.compression == "gzip" ||
         (arguments.compression == "auto" && path.ends_with(".gz"));
}

class Filelog final : public AwaitingComponentWith<Arguments> {
 public:
  explicit Filelog(Options options)
      : AwaitingComponentWith(std::move(options)),
        forwarder_(std::make_shared<Forwarder>(this->options(), "file_log")),
        records_(std::make_shared<RecordMaker>(this->options(), forwarder_)) {}

  Task<Result<>> update(Arguments arguments) override {
    CO_TRY(arguments.check());
    CO_TRY(auto search, FileSearch::create(arguments));
    std::string encoding = operators::decoded_encoding(arguments.encoding);
    const auto piece_bytes =
        static_cast<size_t>(arguments.encoding == "nop" ? arguments.max_log_size.bytes : 0);
    CO_TRY(file_tail::TextEncoding::find(encoding));
    CO_TRY(records_->update(arguments));
    if (!targets_) CO_TRY(co_await start(arguments.storage));
    route_.set_receivers({records_}, &pending_, [&] { forwarder_->set_output(arguments.output); });
    arguments.encoding = std::move(encoding);
    targets_->announce([search](const std::string& path) { return search.includes(path); });
    given_ = std::make_shared<const Given>(std::move(arguments), std::move(search), piece_bytes);
    pause_.request_stop();
    co_return Result<>();
  }

  std::optional<Described> debug_info() const override { return records_->failures().debug_info(); }

  Task<> run(StopToken stop) override {
    TaskGroup tasks(options().strand, TaskGroup::Strands::shared);
    tasks.spawn(events_->run(event_pause, stop));
    tasks.spawn(targets_->run(stop));
    tasks.spawn(follow(stop));
    tasks.spawn(flush(stop));
    tasks.spawn(save_positions(stop));
    co_await tasks.join();
    co_await run_blocking(options().executor.blocking(), [this] {
      records_->flush(SteadyTime::max());
      targets_->finish();
    });
  }

 private:
  struct Given {
    Arguments arguments;
    FileSearch search;
    size_t piece_bytes = 0;  // As in file_tail::ReadSettings.
  };
  using GivenPointer = std::shared_ptr<const Given>;

  Task<Result<>> start(const StorageHandlerPointer& storage) {
    const std::string folder =
        storage ? storage->claim_folder("receiver_filelog_" + options().id, options())
                : options().data_path;
    CO_TRY(events_, FileEvents::create());
    auto* const table = options().services.find<file_tail::FileTable>();
    if (table != nullptr)
      co_await table->await_former_run(folder, &clock(), LoadStop::of(options().services));
    using file_tail::StoredPositions;
    auto* const stored = options().services.find<outgoing::StoredData>();
    // A storage extension's folder may outlive the program's storage folder.
    quiet_ = table != nullptr ? &table->quiet_files() : nullptr;
    if (storage || table == nullptr) quiet_ = &own_quiet_.emplace(folder, quiet_);
    const auto open = [&]() -> Result<StoredPositions> {
      TRY(auto opened, StoredPositions::open(folder, stored));
      TRY(opened.absorb(folder + "/compressed"));  // Earlier releases kept archive offsets here.
      return opened;
    };
    CO_TRY(auto kept, co_await run_blocking(options().executor.blocking(), open));
    // This is a first start only without stored positions; otherwise new files may have unread
    // lines.
    is_first_look_ = kept.positions->text_hash() == 0;
    marks_ = std::move(kept.marks);
    positions_ = std::move(kept.positions);
    targets_ = std::make_unique<TailedTargets>(
        file_tail::TargetsOptions{.executor = options().executor,
                                  .clock = clock(),
                                  .logger = logger(),
                                  .store = options().services.get<SeriesStore>(),
                                  .route = route_,
                                  .events = events_.get(),
                                  .data_folder = folder,
                                  .marks = marks_,
                                  .positions = positions_,
                                  .table = table,
                                  .crashes = file_tail::CrashWatch::of(options()),
                                  .quiet = quiet_});
    options().metrics.collector([this](MetricFamilies& families) { collect(families); });
    co_return Result<>();
  }

  // Looks for files again and again. Those that are there at first may be begun at their end, later
  // ones are read whole. At first means in the first run: there are no saved positions.
  Task<> follow(StopToken stop) {
    while (!stop.stop_requested()) {
      const GivenPointer given = given_;
      auto pending = std::exchange(pending_, nullptr);
      co_await run_blocking(options().executor.blocking(),
                            [this, given, stop] { look(given, stop); });
      pending.reset();
      if (given != given_) continue;
      pause_ = StopSource();
      // The callback copies pause_, as it may run on another thread while pause_ is replaced.
      const std::stop_callback on_stop(stop, [copy = pause_]() mutable { copy.request_stop(); });
      if (stop.stop_requested()) co_return;
      co_await clock().sleep(given->arguments.poll_interval, pause_.get_token());
    }
  }

  // This function and the following ones make blocking calls.
  void look(const GivenPointer& pointer, const StopToken& stop) {
    const Given& given = *pointer;
    const bool is_new = std::exchange(last_, pointer) != pointer;
    const file_tail::HangingMounts hanging = mounts_.look();
    file_tail::Problems problems;
    FileSearch::Sizes too_old;
    const auto note = [&](const std::string&, const Error& error) {
      problems.insert(error.message());
    };
    const auto find = [&] { return given.search.find(followed_, hanging, note, &too_old); };
    auto found = find();
    if (!found) return;  // If the search fails, the files being read are kept.
    std::vector<std::string> vanished;
    std::ranges::set_difference(followed_, *found, std::back_inserter(vanished));
    if (!vanished.empty() && any_is_back(vanished)) found = find();
    if (!found || stop.stop_requested()) return;
    if (is_new && followed_.empty()) unfinished_ = positions_->all();
    add_unfinished(given, hanging, *found);
    leave_out_copies(given, hanging, *found);
    if (is_first_look_ && given.arguments.storage)
      take_over_checkpoints(given.arguments, *found, stop);
    if (stop.stop_requested()) return;
    leave_out_quiet(given, hanging, *found);
    is_first_search_ = is_first_look_ || (is_first_search_ && targets_->awaits_others());
    if (is_new || !is_complete_ || *found != followed_ || targets_->has_room_for_waiting())
      reconcile(given, *std::move(found));
    for (const auto& [path, size] : too_old) quiet_->note(path, size);
    problems.merge(targets_->problems());
    health_.report(std::move(problems));
    is_first_look_ = false;
    records_->forget_others(followed_);
    if (given.arguments.delete_after_read || given.arguments.file_cache_advise)
      tidy_up(given.arguments, hanging);
  }

  void leave_out_copies(const Given& given, const file_tail::HangingMounts& hanging,
                        std::vector<std::string>& paths) {
    const auto is_known = [this](const std::string& path) {
      return std::ranges::binary_search(followed_, path) || !marks_->find_path(path).empty();
    };
    std::vector<std::string> copies;
    std::ranges::remove_copy_if(paths, std::back_inserter(copies), is_known);
    if (!copies.empty())
      given.search.remove_doubles(paths, hanging, is_known, marks_->new_since_ns());
    std::erase_if(copies,
                  [&](const auto& path) { return std::ranges::binary_search(paths, path); });
    for (const std::string& path : copies)
      if (!std::ranges::binary_search(copies_, path))
        logger().info("a file is left out while it is a copy of another one", {{"path", path}});
    copies_ = std::move(copies);
  }

  // A known file is read to its end, even if it has become too old or others rank before it now.
  void add_unfinished(const Given& given, const file_tail::HangingMounts& hanging,
                      std::vector<std::string>& paths) {
    if (given.arguments.exclude_older_than == 0s && !given.arguments.ordering_criteria)
      unfinished_.clear();
    std::erase_if(unfinished_, [&](const auto& entry) {
      const PositionKey& key = entry.first;
      return std::ranges::binary_search(paths, key.path) || hanging.concern(key.path) ||
             !given.search.includes(key.path) || !targets_->has_unread_rest(key);
    });
    for (const auto& [key, position] : unfinished_)
      paths.insert(std::ranges::lower_bound(paths, key.path), key.path);
  }

  // Returns the paths that the database of Grafana Alloy or of a Collector may have.
  std::vector<std::string> checkpoint_paths(const StorageHandler& storage) const {
    std::string id;
    for (const char c : options().global_id()) id += c == '/' ? "~002F" : std::string(1, c);
    // A Collector's filelog/pod-logs has the label default_pod_logs here.
    std::string label = id.substr(id.rfind('.') + 1);
    if (label.starts_with("default_")) label.erase(0, label.find('_') + 1);
    std::string with_hyphens = label;
    std::ranges::replace(with_hyphens, '_', '-');
    std::vector<std::string> paths;
    for (const std::string& name : {id, label, label == "default" ? std::string() : with_hyphens})
      for (const char* type : {"file_log", "filelog"})
        paths.push_back(fmt::format("{}/receiver_{}_{}", storage.folder(), type, name));
    return paths;
  }

  void take_over_checkpoints(const Arguments& arguments, const std::vector<std::string>& paths,
                             const StopToken& stop) {
    using file_tail::Compression;
    for (const std::string& database : checkpoint_paths(*arguments.storage)) {
      if (const auto info = inspect(database); !info || !info->is_regular) continue;
      const auto bytes = read_file(database, file_bytes_max);
      const auto checkpoints = bytes ? parse_checkpoints(*bytes) : std::unexpected(bytes.error());
      if (!checkpoints) {
        logger().warn("can't take over the positions of another program",
                      {{"path", database}, {"err", checkpoints.error()}});
      }
      if (!checkpoints || checkpoints->empty()) continue;
      Positions taken;
      for (const std::string& path : paths) {
        if (stop.stop_requested()) return;  // The next start imports all positions again.
        const auto compression =
            is_compressed(arguments, path) ? Compression::gz : Compression::none;
        if (const auto offset = find_checkpoint(*checkpoints, path, compression))
          taken[{path, "{}"}] = std::to_string(*offset);
      }
      for (const auto& [key, position] : taken) positions_->put(key, position);
      logger().info("took over the positions of another program", {{"path", database}});
      // Files without a checkpoint appeared after the other program had run.
      is_first_look_ = false;
      return;
    }
  }

  // Old files are closed once they have been read. Their marks stay.
  void leave_out_quiet(const Given& given, const file_tail::HangingMounts& hanging,
                       std::vector<std::string>& paths) const {
    const Arguments& arguments = given.arguments;
    // With delete_after_read, old files aren't skipped, since only files that are read get deleted.
    if (arguments.exclude_older_than == 0s || arguments.delete_after_read) return;
    for (const file_tail::TailState& state : targets_->states()) {
      if (hanging.concern(state.key.path)) continue;
      const auto info = inspect(state.key.path);
      if (info && given.search.is_too_old(*info) &&
          state.durable == file_tail::Tail::Durable{info->inode, info->size})
        std::erase(paths, state.key.path);
    }
  }

  void reconcile(const Given& given, std::vector<std::string> paths) {
    std::vector<Target> targets;
    for (const std::string& path : paths)
      targets.push_back(Target(std::vector<Label>{{"__path__", path}}));
    const Arguments& arguments = given.arguments;
    search_ = {.targets = TargetList(std::move(targets)),
               .settings = {.read = {.encoding = arguments.encoding,
                                     .piece_bytes = given.piece_bytes,
                                     .reads_earlier = needs_earlier_lines(arguments),
                                     .keeps_carriage_returns = true,
                                     .shortened = arguments.on_truncate},
                            .poll_min = arguments.poll_interval,
                            .poll_max = arguments.poll_interval,
                            .partial_line_timeout = arguments.force_flush_period,
                            .tail_from_end = is_first_search_ && arguments.start_at == "end",
                            .excluded = given.search.excluded(),
                            .is_compressed_target = [kept = last_, paths](const std::string& path) {
                              return is_compressed(kept->arguments, path) &&
                                     (std::ranges::binary_search(paths, path) ||
                                      kept->search.includes(path));
                            }}};
    search_.settings.skips_first_quiet = arguments.start_at == "end";
    search_.would_find = [kept = last_](const std::string& path) {
      return kept->search.includes(path);
    };
    followed_ = std::move(paths);
    is_complete_ = targets_->reconcile(search_);
  }

  // Deletes files whose lines are all stored durably, and drops read data from the page cache.
  void tidy_up(const Arguments& arguments, const file_tail::HangingMounts& hanging) {
    for (const file_tail::TailState& state : targets_->states()) {
      if (hanging.concern(state.key.path)) continue;
      file_tail::Tail::Durable& before = durable_[state.key.path];
      const bool has_progress = std::exchange(before, state.durable) != state.durable;
      if (has_progress && arguments.file_cache_advise) {
        if (const auto file = file_tail::open_file(state.key.path))
          ::posix_fadvise(file->get(), 0, state.durable.bytes, POSIX_FADV_DONTNEED);
      }
      // A file is checked twice before deletion, since somebody may still be writing. A file that
      // was just rotated or truncated isn't the one whose lines are durable.
      const auto info = inspect(state.key.path);
      const bool is_over = !has_progress && info && info->size > 0 &&
                           state.durable == file_tail::Tail::Durable{info->inode, info->size};
      if (!arguments.delete_after_read || !is_over) continue;
      if (::unlink(state.key.path.c_str()) != 0) {
        logger().error("could not delete",
                       {{"path", state.key.path}, {"err", Error::from_errno("unlink")}});
      }
      durable_.erase(state.key.path);
    }
  }

  Task<> flush(StopToken stop) {
    while (co_await clock().sleep(records_->flush_interval(), stop) == Wake::elapsed)
      co_await run_blocking(options().executor.blocking(),
                            [this] { records_->flush(clock().steady()); });
  }

  Task<> save_positions(StopToken stop) {
    while (co_await clock().sleep(positions_interval, stop) == Wake::elapsed) {
      co_await run_blocking(options().executor.blocking(), [this] { targets_->save_positions(); });
    }
  }

  void collect(MetricFamilies& families) const {
    double open_files = 0;
    double reading = 0;
    const auto [lost_bytes, uncopied, zero_bytes, vanished] = targets_->losses();
    for (const file_tail::TailState& state : targets_->states()) {
      open_files += state.is_running;
      reading += state.is_running && state.position < state.size;
    }
    const auto add = [&](std::string_view name, std::string_view help, double value) {
      MetricFamily& family = families[std::string(name)];
      family.name = name;
      family.help = help;
      family.type = MetricType::gauge;
      family.samples.push_back({std::string(name), {}, value});
    };
    add("otelcol_fileconsumer_open_files", "Number of open files.", open_files);
    add("otelcol_fileconsumer_reading_files", "Number of open files that are being read.", reading);
    const auto count = [&](const std::string& name, std::string help, uint64_t value) {
      if (value == 0) return;
      families[name] = {.name = name,
                        .help = std::move(help),
                        .type = MetricType::counter,
                        .samples = {{name, {}, static_cast<double>(value)}}};
    };
    count("otelcol_fileconsumer_skipped_zero_bytes_total",
          "Number of bytes in runs of zeros that were skipped.", zero_bytes);
    count("otelcol_fileconsumer_uncopied_truncations_total",
          "Number of files that were truncated without a copy that has their last lines.",
          uncopied);
    count("otelcol_fileconsumer_vanished_files_total",
          "Number of files that went away while they weren't open.", vanished);
    if (lost_bytes == 0) return;
    const std::string lost = "otelcol_fileconsumer_lost_bytes_total";
    families[lost] = {.name = lost,
                      .help = "Number of bytes that were gone before they could be sent.",
                      .type = MetricType::counter,
                      .samples = {{lost, {}, static_cast<double>(lost_bytes)}},
                      .flow = flow::lost(flow::logs, "unread_bytes")};
  }

  const std::shared_ptr<Forwarder> forwarder_;
  const std::shared_ptr<RecordMaker> records_;
  outgoing::SourceRoute route_{options().services};
  outgoing::PendingTargets pending_;
  std::unique_ptr<FileEvents> events_;
  std::shared_ptr<PositionsFile> positions_;
  std::shared_ptr<file_tail::ReadMarks> marks_;
  std::optional<file_tail::QuietFiles> own_quiet_;
  file_tail::QuietFiles* quiet_ = nullptr;
  std::unique_ptr<TailedTargets> targets_;
  GivenPointer given_;
  StopSource pause_;  // Ends the pause between two searches for files.
  // Only look() uses the following members.
  bool is_first_look_ = true;
  bool is_first_search_ = false;  // The first search's files aren't all started yet.
  Positions unfinished_;
  GivenPointer last_;
  file_tail::FileHealth health_{options()};
  file_tail::MountWatch mounts_;
  std::vector<std::string> followed_;  // The followed paths, sorted.
  std::vector<std::string> copies_;    // The sorted paths last skipped as copies.
  file_tail::FileSearch search_;
  bool is_complete_ = false;
  // The durably stored bytes per file, at the last poll.
  std::map<std::string, file_tail::Tail::Durable, std::less<>> durable_;
};

Result<> check_without_files(const Arguments& arguments) {
  TRY(arguments.check());
  TRY(FileSearch::create(arguments));
  TRY(operators::Chain::create(arguments.operators, {real_clock(), Logger()}));
  if (arguments.multiline) TRY(operators::RecordPattern::create(*arguments.multiline));
  return {};
}

}  // namespace
}  // namespace alloy::otelcol::receiver_filelog

namespace alloy {

extern constexpr ComponentType otelcol_receiver_filelog = {
    .name = "otelcol.receiver.filelog",
    .doc = "Follows files and turns their lines into log records.",
    .stability = Stability::public_preview,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::receiver_filelog::Arguments>,
    .create = create<otelcol::receiver_filelog::Filelog>,
    .check_start = start_check<otelcol::receiver_filelog::Arguments,
                               otelcol::receiver_filelog::check_without_files>,
};

}  // namespace alloy

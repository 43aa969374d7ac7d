// local.file_match finds the files that match patterns and exports them as targets, again and
// again.
#include "component/component.h"
#include "component/load_stop.h"
#include "components/local/file_match/search.h"
#include "components/shared/file_tail/file_health.h"
#include "components/shared/file_tail/rotation/file_table.h"
#include "components/shared/outgoing/storage/stored_data.h"
#include "signals/targets.h"

namespace alloy::local::file_match {
namespace {

constexpr Duration shortage_pause = 1s;
constexpr Duration load_wait_max = 5s;

struct Arguments {
  TargetList path_targets;
  Duration sync_period = 10s;
  Duration ignore_older_than = Duration::zero();

  static constexpr auto schema() {
    using A = Arguments;
    return fields(required<&A::path_targets>("path_targets",
                                             "Targets to expand, with a pattern in __path__ and "
                                             "optionally one in __path_exclude__."),
                  optional<&A::sync_period>("sync_period", "How often to look for files."),
                  optional<&A::ignore_older_than>(
                      "ignore_older_than",
                      "Ignores files that have not changed for this long; 0 means none."));
  }
};

struct Exports {
  TargetList targets;

  static constexpr auto schema() {
    return fields(required<&Exports::targets>("targets", "One target for each file."));
  }
};

Result<> check_period(const Arguments& arguments) {
  if (arguments.sync_period <= Duration::zero()) return fail("sync_period must be greater than 0");
  return {};
}

class FileMatch final : public AwaitingComponentWith<Arguments, Exports> {
 public:
  using AwaitingComponentWith::AwaitingComponentWith;
  Task<Result<>> update(Arguments arguments) override;
  Task<> run(StopToken stop) override;

 private:
  Task<> pause(file_tail::SearchedFolders folders, Duration duration, StopToken stop);

  std::shared_ptr<const Arguments> arguments_;
  std::shared_ptr<const TargetList> announced_;
  // Readers look up the patterns of their targets, so these stay announced until the next export.
  std::shared_ptr<const TargetList> exported_patterns_;
  file_tail::FileHealth health_{options()};
  file_tail::MountWatch mounts_;
  StopSource pause_;  // Ends the pause between two searches.
  // A config load waits on this until a search has used its arguments. Null before run().
  std::shared_ptr<Event> searched_;
};

TargetList patterns_with_age(const Arguments& arguments) {
  if (arguments.ignore_older_than == Duration::zero()) return arguments.path_targets;
  const std::string age = std::to_string(arguments.ignore_older_than / 1ns);
  std::vector<Target> patterns;
  for (const Target& target : arguments.path_targets) {
    LabelBuilder labels;
    labels.reset(target.labels());
    labels.put(file_tail::age_max_label, age);
    patterns.push_back(LabelSet::from_sorted(labels.labels()));
  }
  return TargetList(std::move(patterns));
}

Task<Result<>> FileMatch::update(Arguments arguments) {
  CO_TRY(check_period(arguments));
  if (auto* table = options().services.find<file_tail::FileTable>())
    announced_ = table->add_patterns(patterns_with_age(arguments));
  arguments_ = std::make_shared<const Arguments>(std::move(arguments));
  pause_.request_stop();
  // A reload may also change the tenant, so by its end the readers must know which files are gone.
  const auto* const stored = options().services.find<outgoing::StoredData>();
  if (searched_ && stored != nullptr && stored->is_loading()) {
    const auto searched = searched_ = std::make_shared<Event>();
    co_await searched->wait(LoadStop::of(options().services), load_wait_max);
  }
  co_return Result<>();
}

Task<> FileMatch::run(StopToken stop) {
  std::shared_ptr<const Arguments> seen;
  TargetList former;
  searched_ = std::make_shared<Event>();
  while (!stop.stop_requested()) {
    const auto arguments = arguments_;
    if (arguments != seen) former = {};
    Found found = co_await run_blocking(options().executor.blocking(), [=, this] {
      return search({.patterns = arguments->path_targets,
                     .ignore_older_than = arguments->ignore_older_than,
                     .table = options().services.find<file_tail::FileTable>(),
                     .stop = stop},
                    former, mounts_.look());
    });
    if (arguments != arguments_ || stop.stop_requested()) continue;
    if (found.is_incomplete()) {  // The previous result is used until the next search.
      logger().error("error getting paths", {{"err", found.errors.front().second}});
      searched_->notify();
      co_await pause({}, shortage_pause, stop);
      continue;
    }
    former = TargetList(std::make_shared<const Targets>(
        std::move(found.targets), Targets::Origins{patterns_with_age(*arguments).pointer()}));
    // Errors are logged once per set of arguments, since each search would repeat them.
    if (arguments != std::exchange(seen, arguments))
      for (const auto& [pattern, error] : found.errors)
        logger().error("error getting paths", {{"path", pattern}, {"err", error}});
    health_.report(std::move(found.unreadable));
    set_exports({.targets = former});
    exported_patterns_ = announced_;
    searched_->notify();
    co_await pause(std::move(found.folders), arguments->sync_period, stop);
  }
}

// Ends early when there are new arguments, or when one of the folders changes.
Task<> FileMatch::pause(file_tail::SearchedFolders folders, Duration duration, StopToken stop) {
  pause_ = StopSource();
  // The callback copies pause_, as it may run on another thread while pause_ is replaced.
  const std::stop_callback on_stop(stop, [pause = pause_]() mutable { pause.request_stop(); });
  co_await folders.wait_for_change({clock(), options().executor, duration}, pause_.get_token());
}

}  // namespace
}  // namespace alloy::local::file_match

namespace alloy {

extern constexpr ComponentType local_file_match = {
    .name = "local.file_match",
    .doc = "Finds files by patterns and exports them as targets.",
    .arguments = &schema_of<local::file_match::Arguments>,
    .exports = &schema_of<local::file_match::Exports>,
    .create = create<local::file_match::FileMatch>,
    .check_start = start_check<local::file_match::Arguments, local::file_match::check_period>,
};

}  // namespace alloy

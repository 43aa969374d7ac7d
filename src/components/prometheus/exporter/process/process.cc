// prometheus.exporter.process groups the processes of the machine, and exposes what each group
// uses.

#include "base/mutex.h"
#include "components/prometheus/exporter/process/groups.h"
#include "components/shared/exporter/exporter.h"

namespace alloy::prometheus::exporter_process {
namespace {

struct Arguments {
  std::vector<MatcherArguments> matchers;
  std::string procfs_path = "/proc";
  bool track_children = true;
  bool track_threads = true;
  bool gather_smaps = true;
  bool recheck_on_scrape = false;
  bool remove_empty_groups = false;

  static constexpr auto schema() {
    return fields(
        blocks<&Arguments::matchers>("matcher",
                                     "Assigns processes to groups; the first match counts."),
        optional<&Arguments::procfs_path>("procfs_path", "Where the proc file system is mounted."),
        optional<&Arguments::track_children>(
            "track_children", "Whether children belong to the group of their parent."),
        optional<&Arguments::track_threads>("track_threads",
                                            "Whether to export metrics of threads by name."),
        optional<&Arguments::gather_smaps>(
            "gather_smaps", "Whether to export the proportional share of shared memory."),
        optional<&Arguments::recheck_on_scrape>(
            "recheck_on_scrape",
            "Whether to check processes without a group again at each scrape."),
        optional<&Arguments::remove_empty_groups>("remove_empty_groups",
                                                  "Whether to remove groups without processes."));
  }
};

class Process final : public BlockingMetricsSource {
 public:
  Process(Groups groups, AnyExecutor blocking)
      : BlockingMetricsSource(std::move(blocking)), groups_(std::move(groups)) {}

  Result<> read(Metrics& out) override {
    const MutexLock lock(mutex_);
    // A failure is counted by one of the metrics.
    (void)groups_.update();
    out.add(groups_.collect());
    return {};
  }

 private:
  Mutex mutex_;  // One scrape at a time looks at the processes.
  Groups groups_ GUARDED_BY(mutex_);
};

Result<Exporter> make(Arguments arguments, const Options& options) {
  std::vector<Matcher> matchers;
  for (MatcherArguments& rules : arguments.matchers) {
    TRY(auto matcher, Matcher::create(std::move(rules)));
    matchers.push_back(std::move(matcher));
  }
  TRY(auto system, ProcFileSystem::open(arguments.procfs_path));
  const GroupOptions chosen{.tracks_children = arguments.track_children,
                            .tracks_threads = arguments.track_threads,
                            .reads_proportional_memory = arguments.gather_smaps,
                            .rechecks = arguments.recheck_on_scrape,
                            .forgets_empty = arguments.remove_empty_groups};
  return Exporter{
      .instance = host_name(),
      .source = std::make_shared<Process>(Groups(std::move(system), std::move(matchers), chosen),
                                          options.executor.blocking()),
      .program = "process_exporter",
      .is_of_host = true};
}

}  // namespace
}  // namespace alloy::prometheus::exporter_process

namespace alloy {

extern constexpr ComponentType prometheus_exporter_process =
    exporter_type<prometheus::exporter_process::Arguments, prometheus::exporter_process::make>(
        "prometheus.exporter.process", "Exports the resource usage of groups of processes.");

}  // namespace alloy

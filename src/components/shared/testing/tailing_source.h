// Tests of the table of files use this stand-in for a component that tails files.
#pragma once

#include <thread>

#include "base/mutex.h"
#include "components/shared/file_tail/targets.h"
#include "components/shared/testing/tail_fixture.h"

namespace alloy::file_tail::in_table {

class Gate final : public LogsReceiver {
 public:
  Result<> receive(const LogBatch& batch) override {
    if (!is_open) {
      ++refusals;
      return fail("no room", ErrorKind::full);
    }
    const MutexLock lock(mutex_);
    return collector_.receive(batch);
  }
  std::string lines() {
    const MutexLock lock(mutex_);
    return collector_.lines;
  }

  std::atomic<bool> is_open = true;
  std::atomic<int> refusals = 0;

 private:
  Mutex mutex_;
  Collector collector_ GUARDED_BY(mutex_);
};

// Models a component that reads until it is destroyed. Only the test advances its clock.
class Source {
 public:
  Source(const TestFolder& folder, FileTable& table, const std::string& name)
      : stored(*StoredPositions::open(folder.path + "/loki.source.file." + name, nullptr)),
        targets({.executor = executor_,
                 .clock = clock,
                 .logger = {},
                 .store = store_,
                 .route = route_,
                 .data_folder = folder.path + "/loki.source.file." + name,
                 .marks = stored.marks,
                 .positions = stored.positions,
                 .table = &table}) {
    route_.set_receivers({gate}, outgoing::no_targets);
    reader_ = std::thread([this] { executor_.run(targets.run(stop_.get_token())); });
  }
  ~Source() {
    stop_.request_stop();
    reader_.join();
    targets.finish();
  }
  Source(const Source&) = delete;
  Source& operator=(const Source&) = delete;

  void ask_for(const std::string& pattern, std::string_view job = "j") {
    const std::vector<Label> labels = {{"__path__", pattern}, {"job", job}};
    search_ = {.targets = TargetList({LabelSet::from_sorted(labels)}), .has_patterns = true};
    targets.announce([search = search_](const std::string& path) { return search.asks_for(path); });
    targets.reconcile(search_);
  }
  // Names a single file, as local.file_match does.
  void ask_for_file(const std::string& path, const std::string& pattern = {}) {
    const std::vector<Label> labels = {{"__path__", path}, {"job", "j"}};
    const std::vector<Label> former = {{"__path__", pattern}, {"job", "j"}};
    Targets::Origins origins;
    if (!pattern.empty()) origins = {TargetList({LabelSet::from_sorted(former)}).pointer()};
    search_ = {.targets = TargetList(std::make_shared<const Targets>(
                   std::vector{LabelSet::from_sorted(labels)}, std::move(origins)))};
    targets.announce([search = search_](const std::string& each) { return search.asks_for(each); });
    targets.reconcile(search_);
  }
  // Searches and lets time pass until the condition holds.
  bool work_until(const std::function<bool()>& is_done) {
    const SteadyTime end = real_clock().steady() + 100s;
    for (; !is_done() && real_clock().steady() < end; std::this_thread::sleep_for(1ms)) {
      targets.reconcile(search_);
      clock.advance(500ms);
    }
    return is_done();
  }
  std::string read_until(std::string_view last) {
    work_until([&] { return gate->lines().contains(last); });
    return gate->lines();
  }

 private:
  Executor executor_{2};
  SeriesStore store_;
  outgoing::SourceRoute route_;
  FileSearch search_;
  StopSource stop_;
  std::thread reader_;

 public:
  ManualClock clock;
  const std::shared_ptr<Gate> gate = std::make_shared<Gate>();
  const StoredPositions stored;
  TailedTargets targets;
};

}  // namespace alloy::file_tail::in_table

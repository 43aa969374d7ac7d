// Measures how much one writer accepts from one thread and from two. Two threads should reach
// nearly twice as much on two cores. Virtual cores may not allow that, so each case is also
// measured with a writer for each thread. items_per_second is samples, or bytes of lines, per
// second.
#include <array>
#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include <benchmark/benchmark.h>
#include <fmt/format.h>

#include "base/mutex.h"
#include "components/loki/write/outbox.h"
#include "components/prometheus/remote_write/outbox.h"
#include "queue/reader.h"

namespace {

using namespace alloy;

constexpr int threads_max = 2;

// A log in a folder of its own, whose records an endpoint takes at once.
class LogFolder {
 public:
  LogFolder() {
    if (::mkdtemp(path_.data()) == nullptr) std::abort();
    auto opened = queue::Log::open({.folder = path_});
    if (!opened) std::abort();
    log_ = *opened;
    reader_ = log_->reader("endpoint");
  }
  ~LogFolder() {
    reader_.reset();
    log_.reset();
    std::filesystem::remove_all(path_);
  }
  const std::shared_ptr<queue::Log>& log() const { return log_; }
  // Unless another thread does it already.
  void drain() {
    if (!mutex_.try_lock()) return;
    const MutexLock lock(mutex_, std::adopt_lock);
    while (const auto record = *reader_->next()) reader_->acknowledge(record->header.sequence);
  }

 private:
  std::string path_ = std::filesystem::temp_directory_path() / "alloy-one-writer-XXXXXX";
  std::shared_ptr<queue::Log> log_;
  Mutex mutex_;
  std::shared_ptr<queue::Reader> reader_ GUARDED_BY(mutex_);
};

// Chunks of lines of a few files for each thread.
struct Lines {
  SeriesStore store;
  LogFolder folder;
  loki::write::Outbox outbox{
      {.log = folder.log(), .store = store, .clock = real_clock(), .logger = {}},
      {.batch_bytes = 1 << 20, .batch_wait = 1h}};
  std::vector<SeriesRef> series;
  std::vector<std::string> texts;
  std::vector<std::vector<LogEntry>> chunks[threads_max];
  size_t chunk_bytes = 0;

  Lines() {
    constexpr int chunks_of_thread = 64;
    constexpr int lines_of_chunk = 256;
    texts.reserve(size_t{threads_max} * chunks_of_thread * lines_of_chunk);
    uint64_t random = 7;
    for (int thread = 0; thread < threads_max; ++thread) {
      for (int chunk = 0; chunk < chunks_of_thread; ++chunk) {
        const std::string file = fmt::format("/var/log/{}-{}.log", thread, chunk % 4);
        series.push_back(store.intern(std::vector<Label>{{"filename", file}, {"job", "bench"}}));
        auto& entries = chunks[thread].emplace_back();
        for (int i = 0; i < lines_of_chunk; ++i) {
          random = random * 6364136223846793005 + 1442695040888963407;
          texts.push_back(fmt::format(
              "2026-11-20T10:{:02}:{:02}.{:06}Z level=info caller=server.go:{} msg=\"request "
              "done\" "
              "method=GET path=/api/v1/orders/{} status=200 duration={}us trace={:016x} "
              "user_agent=\"Mozilla/5.0 (X11; Linux x86_64)\" remote=10.0.{}.{}:{}",
              i % 60, chunk % 60, random % 1'000'000, random >> 8 & 1023, random >> 20 & 0xffff,
              random >> 30 & 0xffff, random, chunk, i, random >> 48));
          entries.push_back({.labels = series.back().get(),
                             .timestamp_ns = 1'795'500'000'000'000'000 + i,
                             .line = texts.back()});
          if (thread + chunk == 0) chunk_bytes += texts.back().size();
        }
      }
    }
  }
};

enum class Writers : unsigned char { one, one_each };

// The writers of a case. The first thread makes them before the others begin to measure.
template <class Data>
class Case {
 public:
  template <class... Arguments>
  Case(const benchmark::State& state, Writers writers, const Arguments&... arguments)
      : thread_(state.thread_index()), own_(writers == Writers::one ? 0 : thread_) {
    if (thread_ != 0) return;
    for (int i = 0; i < (writers == Writers::one ? 1 : state.threads()); ++i)
      all_[i] = std::make_unique<Data>(arguments...);
  }
  ~Case() {
    if (thread_ == 0) all_ = {};
  }
  Case(const Case&) = delete;
  Case& operator=(const Case&) = delete;

  // Only valid within the loop that is measured.
  Data* operator->() const { return all_[own_].get(); }

 private:
  static inline std::array<std::unique_ptr<Data>, threads_max> all_;
  const int thread_;
  const int own_;
};

void with_threads(benchmark::internal::Benchmark* benchmark) {
  benchmark->ThreadRange(1, threads_max)->Iterations(5000)->UseRealTime();
}

void logs(benchmark::State& state, Writers writers) {
  const Case<Lines> lines(state, writers);
  size_t next = 0;
  size_t bytes = 0;
  for (auto _ : state) {
    const auto& chunks = lines->chunks[state.thread_index()];
    lines->outbox.receive({.entries = chunks[next++ % chunks.size()]});
    lines->folder.drain();
    bytes += lines->chunk_bytes;
  }
  state.SetItemsProcessed(static_cast<int64_t>(bytes));
}
BENCHMARK_CAPTURE(logs, one, Writers::one)->Apply(with_threads);
BENCHMARK_CAPTURE(logs, one_each, Writers::one_each)->Apply(with_threads);

// Scrapes of some targets for each thread, again and again.
struct Samples {
  static constexpr int targets_of_thread = 50;
  static constexpr int series_of_target = 2000;

  explicit Samples(wire::RemoteWriteProtocol protocol)
      : outbox({.log = folder.log(), .store = store, .clock = real_clock(), .logger = {}},
               {.protocol = protocol, .batch_deadline = 1h}) {
    for (int target = 0; target < threads_max * targets_of_thread; ++target) {
      auto& samples = targets.emplace_back();
      for (int i = 0; i < series_of_target; ++i) {
        const std::string name = fmt::format("stage_{}_requests_total", i / 100);
        const std::string pod = fmt::format("checkout-{:08x}-{}", target * 7919, i % 17);
        const std::string route = fmt::format("/api/v1/orders/{}", i % 100 / 17);
        const std::string instance = fmt::format("10.0.0.{}:9100", target);
        series.push_back(store.intern(std::vector<Label>{{"__name__", name},
                                                         {"cluster", "prod-eu-west-1-a"},
                                                         {"instance", instance},
                                                         {"job", "bench"},
                                                         {"method", "GET"},
                                                         {"namespace", "team-1-prod"},
                                                         {"pod", pod},
                                                         {"route", route},
                                                         {"status_code", "200"}}));
        samples.push_back({series.back().get(), 1'795'500'000'000, i * 7919.0});
      }
    }
    // After three scrapes, nothing is new.
    for (int round = 0; round < 4; ++round)
      for (auto& batch : targets) send(batch);
  }

  void send(std::vector<Sample>& batch) {
    for (Sample& sample : batch) {
      sample.timestamp_ms += 10'000;
      sample.value += 3;
    }
    outbox.receive({.samples = batch, .source = &batch});
    folder.drain();
  }

  SeriesStore store;
  LogFolder folder;
  prometheus::remote_write::Outbox outbox;
  std::vector<SeriesRef> series;
  std::vector<std::vector<Sample>> targets;
};

void samples(benchmark::State& state, Writers writers, wire::RemoteWriteProtocol protocol) {
  const Case<Samples> data(state, writers, protocol);
  const auto first = static_cast<size_t>(state.thread_index()) * Samples::targets_of_thread;
  size_t next = 0;
  for (auto _ : state) data->send(data->targets[first + next++ % Samples::targets_of_thread]);
  state.SetItemsProcessed(state.iterations() * Samples::series_of_target);
}
using enum wire::RemoteWriteProtocol;
BENCHMARK_CAPTURE(samples, v1_one, Writers::one, v1)->Apply(with_threads);
BENCHMARK_CAPTURE(samples, v1_one_each, Writers::one_each, v1)->Apply(with_threads);
BENCHMARK_CAPTURE(samples, v2_one, Writers::one, v2)->Apply(with_threads);
BENCHMARK_CAPTURE(samples, v2_one_each, Writers::one_each, v2)->Apply(with_threads);

}  // namespace

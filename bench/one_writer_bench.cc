// Measures how much one writer accepts from one thread and from two. Two threads should reach
// nearly twice as much on two cores. items_per_second is samples, or bytes of lines, per second.
#include <filesystem>
#include <mutex>
#include <string>
#include <vector>

#include <benchmark/benchmark.h>
#include <fmt/format.h>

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
    std::filesystem::remove_all(path_);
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
    const std::unique_lock lock(mutex_, std::try_to_lock);
    if (!lock.owns_lock()) return;
    while (const auto record = *reader_->next()) reader_->acknowledge(record->header.sequence);
  }

 private:
  const std::string path_ = std::filesystem::temp_directory_path() / "alloy-one-writer-bench";
  std::shared_ptr<queue::Log> log_;
  std::mutex mutex_;
  std::shared_ptr<queue::Reader> reader_;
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

template <class Data>
Data*& shared_data() {
  static Data* data = nullptr;
  return data;
}

void logs(benchmark::State& state) {
  Lines*& lines = shared_data<Lines>();
  if (state.thread_index() == 0) lines = new Lines;
  size_t next = 0;
  size_t bytes = 0;
  for (auto _ : state) {
    const auto& chunks = lines->chunks[state.thread_index()];
    lines->outbox.receive({.entries = chunks[next++ % chunks.size()]});
    lines->folder.drain();
    bytes += lines->chunk_bytes;
  }
  state.SetItemsProcessed(static_cast<int64_t>(bytes));
  if (state.thread_index() == 0) delete std::exchange(lines, nullptr);
}
BENCHMARK(logs)->ThreadRange(1, threads_max)->UseRealTime();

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
  }

  SeriesStore store;
  LogFolder folder;
  prometheus::remote_write::Outbox outbox;
  std::vector<SeriesRef> series;
  std::vector<std::vector<Sample>> targets;
};

void samples(benchmark::State& state, wire::RemoteWriteProtocol protocol, size_t lanes) {
  Samples*& data = shared_data<Samples>();
  if (state.thread_index() == 0) data = new Samples(protocol);
  size_t next = 0;
  for (auto _ : state) {
    const size_t target = next++ % Samples::targets_of_thread * threads_max +
                          static_cast<size_t>(state.thread_index());
    auto& batch = data->targets[target];
    for (Sample& sample : batch) {
      sample.timestamp_ms += 10'000;
      sample.value += 3;
    }
    // The lanes come when the series are known, as they do when an endpoint falls behind.
    if (next == Samples::targets_of_thread + 1 && state.thread_index() == 0)
      data->outbox.set_lanes(lanes);
    data->outbox.receive({.samples = batch, .source = &batch});
    data->folder.drain();
  }
  state.SetItemsProcessed(state.iterations() * Samples::series_of_target);
  if (state.thread_index() == 0) delete std::exchange(data, nullptr);
}
BENCHMARK_CAPTURE(samples, v1, wire::RemoteWriteProtocol::v1, 1)
    ->ThreadRange(1, threads_max)
    ->UseRealTime();
BENCHMARK_CAPTURE(samples, v1_lanes, wire::RemoteWriteProtocol::v1, 4)
    ->ThreadRange(1, threads_max)
    ->UseRealTime();
BENCHMARK_CAPTURE(samples, v2, wire::RemoteWriteProtocol::v2, 1)
    ->ThreadRange(1, threads_max)
    ->UseRealTime();

}  // namespace

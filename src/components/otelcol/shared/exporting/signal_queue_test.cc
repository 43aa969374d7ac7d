// Tests when a request is sent, when it gets to the disk, and when its sender goes on.
#include "components/otelcol/shared/exporting/signal_queue.h"

#include <filesystem>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/executor.h"
#include "base/mutex.h"
#include "base/testing/wait_until.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/shared/batches/batch_file.h"
#include "components/otelcol/shared/testing/test_consumer.h"

namespace alloy::otelcol {
namespace {

// Takes requests once it is open, or refuses them.
class GatedBackend final : public RequestSender {
 public:
  Task<std::optional<Refusal>> send(ExportRequest request, StopToken stop) override {
    ++arrived;
    while (!is_open) {
      if (co_await real_clock().sleep(1ms, stop) == Wake::stopped) {
        co_return Refusal{.message = "stopped", .retry_after = std::nullopt};
      }
    }
    if (is_away) co_return Refusal{.message = "away", .retry_after = std::nullopt};
    const MutexLock lock(mutex_);
    taken_.emplace_back(request.encoded);
    has_own_memory =
        otelcol::has_own_memory({.encoded = request.encoded, .memory = request.memory});
    co_return std::nullopt;
  }
  std::vector<std::string> taken() const {
    const MutexLock lock(mutex_);
    return taken_;
  }

  std::atomic<bool> is_open = true;
  std::atomic<bool> is_away = false;
  std::atomic<int> arrived = 0;
  std::atomic<bool> has_own_memory = false;  // Whether the last request could be shared.

 private:
  mutable Mutex mutex_;
  std::vector<std::string> taken_ GUARDED_BY(mutex_);
};

// Takes the first three items of each request, and never the rest.
class HalfBackend final : public RequestSender {
 public:
  Task<std::optional<Refusal>> send(ExportRequest request, StopToken) override {
    if (*request.parts_sent == 0) request.is_done_with_part(3, std::nullopt);
    co_return Refusal{.message = "away", .retry_after = std::nullopt};
  }
};

// Refuses some requests in a way that looks temporary, until it is told to take them.
class PickyBackend final : public RequestSender {
 public:
  Task<std::optional<Refusal>> send(ExportRequest request, StopToken) override {
    if (is_picky && request.encoded.starts_with("bad")) {
      co_return Refusal{.message = "forbidden", .retry_after = std::nullopt};
    }
    const MutexLock lock(mutex_);
    taken_ += request.encoded;
    co_return std::nullopt;
  }
  std::string taken() const {
    const MutexLock lock(mutex_);
    return taken_;
  }

  std::atomic<bool> is_picky = true;

 private:
  mutable Mutex mutex_;
  std::string taken_ GUARDED_BY(mutex_);
};

// Ends each request itself, as proxies do that are shutting down.
class CancellingBackend final : public RequestSender {
 public:
  Task<std::optional<Refusal>> send(ExportRequest, StopToken) override {
    co_return Refusal{
        .code = StatusCode::cancelled, .message = "cancelled", .retry_after = std::nullopt};
  }
};

struct CountingObserver final : SendingObserver {
  void sent(otlp::Signal, size_t items) override { sent_items += items; }
  void failed(otlp::Signal, size_t items, const Refusal&) override { failed_items += items; }
  std::atomic<size_t> sent_items = 0;
  std::atomic<size_t> failed_items = 0;
};

struct QueueFolder {
  QueueFolder() {
    char name[] = "/tmp/signal_queue.XXXXXX";
    path = mkdtemp(name);
  }
  ~QueueFolder() { std::filesystem::remove_all(path); }
  std::string path;
};

class QueueFixture {
 public:
  explicit QueueFixture(std::optional<QueueBatchArguments> batch = std::nullopt)
      : batch_(std::move(batch)) {
    start();
  }
  ~QueueFixture() { stop(); }

  void start() {
    queue = std::make_unique<SignalQueue>(
        SignalQueue::Options{.signal = otlp::Signal::logs,
                             .place = {folder.path, "logs"},
                             .context = {"exporter", clock, {}, executor.any()},
                             .observer = observer,
                             .claim_folder = [](const StorageHandler& storage) {
                               return storage.folder() + "/exporter.d";
                             }});
    queue->configure(
        {.queue = {.batch = batch_, .storage = storage}, .retry = {}, .sender = backend});
    stop_ = StopSource();
    tasks_.spawn(queue->run(stop_.get_token()));
  }
  void stop() {
    if (!queue) return;
    stop_.request_stop();
    std::atomic<bool> has_ended = false;
    // An exporter that stops gives up after a while.
    std::thread time([&] {
      while (!has_ended) {
        clock.advance(1s);
        std::this_thread::sleep_for(1ms);
      }
    });
    executor.run(tasks_.join());
    has_ended = true;
    time.join();
    queue.reset();
  }
  // Returns a flag that tells when the sender may go on.
  std::shared_ptr<std::atomic<bool>> send(std::string_view text) {
    auto is_settled = std::make_shared<std::atomic<bool>>(false);
    const auto taken = queue->take(
        {.signal = otlp::Signal::logs,
         .encoded = text,
         .items = 1,
         .delivery = Delivery::create([is_settled](Delivery::Outcome) { *is_settled = true; })});
    REQUIRE(taken);
    return is_settled;
  }
  uint64_t bytes_on_disk() const {
    uint64_t bytes = 0;
    for (const auto& file : std::filesystem::recursive_directory_iterator(folder.path + "/logs")) {
      const auto kind = file.path().extension();
      if (kind == ".segment" || kind == ".batch") bytes += file.file_size();
    }
    return bytes;
  }
  // Lets time pass meanwhile: much more than any request should take.
  bool eventually(const std::function<bool()>& condition) {
    return wait_until([&] {
      clock.advance(1s);
      return condition();
    });
  }
  void pass(Duration time) {
    const SteadyTime end = clock.steady() + time;
    eventually([&] { return clock.steady() >= end; });
  }

  QueueFolder folder;
  ManualClock clock;
  Executor executor{2};
  CountingObserver observer;
  std::shared_ptr<GatedBackend> backend = std::make_shared<GatedBackend>();
  std::unique_ptr<SignalQueue> queue;
  StorageHandlerPointer storage;  // Counts from the next start on.

 private:
  const std::optional<QueueBatchArguments> batch_;
  StopSource stop_;
  TaskGroup tasks_{executor.any()};
};

}  // namespace

TEST_CASE("a request that the backend takes in time never reaches the disk") {
  QueueFixture f;
  f.backend->is_open = false;
  const auto is_settled = f.send("one");
  REQUIRE(wait_until([&] { return f.backend->arrived == 1; }));
  CHECK_FALSE(*is_settled);
  f.backend->is_open = true;
  REQUIRE(wait_until([&] { return is_settled->load(); }));
  CHECK(f.backend->taken() == std::vector<std::string>{"one"});
  CHECK(f.bytes_on_disk() == 0);
}

TEST_CASE("what a component between the source and the exporter has changed is copied") {
  QueueFixture f;
  f.backend->is_open = false;
  std::string changed = "changed";
  std::atomic<bool> is_settled = false;
  REQUIRE(
      f.queue->take({.signal = otlp::Signal::logs,
                     .encoded = changed,
                     .items = 1,
                     .delivery = Delivery::create([&](Delivery::Outcome) { is_settled = true; }),
                     .is_stored = true,
                     .memory = std::make_shared<std::string>("original")}));
  changed = "another";  // The component uses its memory again.
  f.backend->is_open = true;
  REQUIRE(wait_until([&] { return is_settled.load(); }));
  CHECK(f.backend->taken() == std::vector<std::string>{"changed"});
}

TEST_CASE("what a backend took of a request that is given up doesn't count as lost") {
  QueueFixture f;
  f.queue->configure({.queue = {.enabled = false},
                      .retry = {.enabled = false},
                      .sender = std::make_shared<HalfBackend>()});
  REQUIRE(f.queue->take({.signal = otlp::Signal::logs, .encoded = "x", .items = 5}));
  REQUIRE(wait_until([&] { return f.observer.failed_items > 0; }));
  CHECK(f.observer.failed_items == 2);
  CHECK(f.observer.sent_items == 3);
}

TEST_CASE("what is given up doesn't stay in the queue, also if the backend calls it cancelled") {
  QueueFixture f;
  f.queue->configure(
      {.queue = {}, .retry = {.enabled = false}, .sender = std::make_shared<CancellingBackend>()});
  const auto is_settled = f.send("one");
  REQUIRE(wait_until([&] { return is_settled->load() && f.queue->is_empty(); }));
  CHECK(f.observer.failed_items == 1);
  f.stop();
  f.start();
  CHECK(f.queue->is_empty());
}

TEST_CASE("a slow backend doesn't hold up the sender, and gets each request once") {
  QueueFixture f;
  f.backend->is_open = false;
  const auto first = f.send("one");
  REQUIRE(wait_until([&] {
    f.clock.advance(5ms);
    return first->load();
  }));
  CHECK(f.bytes_on_disk() > 0);
  CHECK(f.backend->taken().empty());
  // Those that follow don't wait at all.
  CHECK(*f.send("two"));
  f.backend->is_open = true;
  REQUIRE(wait_until([&] { return f.queue->is_empty(); }));
  auto taken = f.backend->taken();
  std::ranges::sort(taken);
  CHECK(taken == std::vector<std::string>{"one", "two"});
}

TEST_CASE("a request that was stored is sent from memory while nothing else waits") {
  QueueFixture f;
  f.backend->is_open = false;
  // Nobody waits for this one, so it goes to the disk first.
  REQUIRE(f.queue->take({.signal = otlp::Signal::logs, .encoded = "one", .items = 1}));
  CHECK(f.bytes_on_disk() > 0);
  for (const auto& file : std::filesystem::recursive_directory_iterator(f.folder.path + "/logs"))
    if (file.path().extension() == ".segment") std::filesystem::resize_file(file.path(), 0);
  f.backend->is_open = true;
  REQUIRE(wait_until([&] { return f.queue->is_empty(); }));
  CHECK(f.backend->taken() == std::vector<std::string>{"one"});
}

TEST_CASE("what a backend never answered is sent by the next run") {
  QueueFixture f;
  f.backend->is_open = false;
  const auto is_settled = f.send("one");
  REQUIRE(wait_until([&] { return f.backend->arrived == 1; }));
  f.stop();
  CHECK(*is_settled);  // It is on disk.
  f.backend->is_open = true;
  f.start();
  REQUIRE(wait_until([&] { return f.queue->is_empty(); }));
  CHECK(f.backend->taken() == std::vector<std::string>{"one"});
}

TEST_CASE("requests that the backend never takes don't hold up the others, and are given up") {
  QueueFixture f;
  const auto backend = std::make_shared<PickyBackend>();
  f.queue->configure({.queue = {}, .retry = {}, .sender = backend});
  for (int i = 0; i < 25; ++i) f.send(fmt::format("bad {}", i));
  for (int i = 0; i < 100 && f.observer.failed_items < 25; ++i) {
    const std::string good = fmt::format("good {};", i);
    f.send(good);
    REQUIRE(f.eventually([&] { return backend->taken().contains(good); }));
    f.pass(10s);
  }
  CHECK(f.observer.failed_items == 25);
}

TEST_CASE("an outage loses nothing, and each request arrives once") {
  std::optional<QueueBatchArguments> batch;
  SUBCASE("request by request") {}
  SUBCASE("in batches") {
    batch = QueueBatchArguments{.flush_timeout = 1s, .min_size = 1, .max_size = 0};
  }
  QueueFixture f(batch);
  const auto backend = std::make_shared<PickyBackend>();
  f.queue->configure({.queue = {.batch = batch}, .retry = {}, .sender = backend});
  for (int i = 0; i < 30; ++i) {
    f.send(fmt::format("bad {:02};", i));
    f.pass(30s);
  }
  CHECK(backend->taken().empty());
  backend->is_picky = false;
  REQUIRE(f.eventually([&] { return f.queue->is_empty(); }));
  CHECK(f.observer.failed_items == 0);
  const std::string taken = backend->taken();
  CHECK(taken.size() == 30 * std::string_view("bad 00;").size());
  for (int i = 0; i < 30; ++i) CHECK(taken.contains(fmt::format("bad {:02};", i)));
}

TEST_CASE("who sends one request at a time gets them in order, also after an outage") {
  QueueFixture f;
  f.backend->is_away = true;
  f.queue->configure({.queue = {.num_consumers = 1}, .retry = {}, .sender = f.backend});
  for (const char* text : {"one", "two", "three"}) f.send(text);
  f.pass(2min);
  f.backend->is_away = false;
  REQUIRE(f.eventually([&] { return f.queue->is_empty(); }));
  CHECK(f.backend->taken() == std::vector<std::string>{"one", "two", "three"});
}

TEST_CASE("a batch that waits for its next attempt takes as much room as its requests") {
  const QueueBatchArguments pairs{.flush_timeout = 1h, .min_size = 2};
  QueueFixture f(pairs);
  f.backend->is_away = true;
  f.queue->configure(
      {.queue = {.queue_size = 4, .batch = pairs}, .retry = {}, .sender = f.backend});
  for (const char* text : {"1", "2", "3", "4"}) f.send(text);
  f.pass(2min);
  CHECK_FALSE(f.queue->take({.signal = otlp::Signal::logs, .encoded = "5", .items = 1}));
  f.backend->is_away = false;
  REQUIRE(f.eventually([&] { return f.queue->is_empty(); }));
  CHECK(f.queue->take({.signal = otlp::Signal::logs, .encoded = "5", .items = 1}));
}

TEST_CASE("what waits for its next attempt when the exporter stops is sent by the next run") {
  QueueFixture f(QueueBatchArguments{.flush_timeout = 1h, .min_size = 2});
  f.backend->is_away = true;
  for (int i = 0; i < 40; ++i) CHECK(*f.send(fmt::format("{:02} ", i)));
  f.pass(1min);
  f.stop();
  f.backend->is_away = false;
  f.start();
  REQUIRE(wait_until([&] { return f.queue->is_empty(); }));
  std::string all;
  for (const std::string& request : f.backend->taken()) all += request;
  CHECK(all.size() == 120);
  for (int i = 0; i < 40; ++i) CHECK(all.contains(fmt::format("{:02} ", i)));
}

TEST_CASE("requests that make a batch are stored, and sent together") {
  QueueFixture f(QueueBatchArguments{.flush_timeout = 1h, .min_size = 3, .sizer = "items"});
  CHECK(*f.send("one"));
  CHECK(*f.send("two"));
  CHECK(f.bytes_on_disk() > 0);
  f.stop();  // What waits is sent at the end.
  CHECK(f.backend->taken() == std::vector<std::string>{"onetwo"});
  f.start();
  CHECK(*f.send("three"));
  CHECK(*f.send("four"));
  CHECK(*f.send("five"));
  REQUIRE(wait_until([&] { return f.queue->is_empty(); }));
  CHECK(f.backend->taken() == std::vector<std::string>{"onetwo", "threefourfive"});
}

TEST_CASE("a batch that a killed process was gathering is sent by the next one") {
  const QueueBatchArguments batch{.flush_timeout = 1h, .min_size = 3, .sizer = "items"};
  QueueFixture killed(batch);
  const std::string one = encode_log("one");
  const std::string two = encode_log("two");
  CHECK(*killed.send(one));
  CHECK(*killed.send(two));
  QueueFixture next(batch);
  next.stop();
  std::filesystem::remove_all(next.folder.path);
  // What the disk has at this moment.
  std::filesystem::copy(killed.folder.path, next.folder.path,
                        std::filesystem::copy_options::recursive);
  next.start();
  next.stop();
  CHECK(next.backend->taken() == std::vector<std::string>{one + two});
}

TEST_CASE("a full batch reaches the next component in the memory in which it was gathered") {
  QueueFixture f(QueueBatchArguments{.flush_timeout = 1h, .min_size = 2, .sizer = "items"});
  CHECK(*f.send("one"));
  CHECK(*f.send("two"));
  REQUIRE(wait_until([&] { return f.queue->is_empty(); }));
  CHECK(f.backend->taken() == std::vector<std::string>{"onetwo"});
  CHECK(f.backend->has_own_memory);
}

TEST_CASE("batches that a backend doesn't take are sent by the next run") {
  QueueFixture f(QueueBatchArguments{.flush_timeout = 1h, .min_size = 2, .sizer = "items"});
  f.backend->is_open = false;
  CHECK(*f.send("one"));
  CHECK(*f.send("two"));
  REQUIRE(wait_until([&] { return f.backend->arrived == 1; }));
  f.stop();
  f.backend->is_open = true;
  f.start();
  f.stop();
  CHECK(f.backend->taken() == std::vector<std::string>{"onetwo"});
}

TEST_CASE("what waits in the component's own folder is sent although there is a storage now") {
  QueueFixture f;
  f.backend->is_open = false;
  f.send("one");
  REQUIRE(wait_until([&] { return f.backend->arrived == 1; }));
  f.stop();
  f.backend->is_open = true;
  f.storage = std::make_shared<StorageHandler>(f.folder.path + "/storage");
  f.start();
  REQUIRE(wait_until([&] { return f.queue->is_empty(); }));
  CHECK(f.backend->taken() == std::vector<std::string>{"one"});
  CHECK(std::filesystem::exists(f.folder.path + "/storage/exporter.d"));
  CHECK_FALSE(std::filesystem::exists(f.folder.path + "/logs"));
}

TEST_CASE("what waits in a storage is sent although the configuration names none any more") {
  QueueFixture f;
  f.stop();
  f.backend->is_away = true;
  f.storage = std::make_shared<StorageHandler>(f.folder.path + "/storage");
  f.start();
  f.send("one");
  f.stop();
  f.backend->is_away = false;
  f.storage = nullptr;
  f.start();
  REQUIRE(wait_until([&] { return f.queue->is_empty(); }));
  CHECK(f.backend->taken() == std::vector<std::string>{"one"});
  CHECK(std::filesystem::is_empty(f.folder.path + "/storage"));
}

TEST_CASE("a batch of an earlier run is sent as it was made") {
  QueueFixture f(QueueBatchArguments{.flush_timeout = 1h, .min_size = 3, .sizer = "items"});
  f.backend->is_open = false;
  CHECK(*f.send("one"));
  f.stop();
  f.backend->is_open = true;
  f.start();
  REQUIRE(wait_until([&] { return f.queue->is_empty(); }));
  CHECK(*f.send("two"));
  CHECK(*f.send("three"));
  f.stop();
  CHECK(f.backend->taken() == std::vector<std::string>{"one", "twothree"});
}

}  // namespace alloy::otelcol

// Tests what a sending queue has on its disk after stops, kills, damage and loss of power, and
// whose data it joins.

#include <filesystem>

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/executor.h"
#include "base/testing/large_test.h"
#include "base/testing/wait_until.h"
#include "component/testing/component_harness.h"
#include "components/otelcol/shared/exporting/piecewise_sender.h"
#include "components/otelcol/shared/exporting/queue_room.h"
#include "components/otelcol/shared/exporting/signal_queue.h"
#include "components/otelcol/shared/testing/test_consumer.h"
#include "queue/memory_file_system.h"

namespace alloy::otelcol {
namespace {

// Notes each request as "<tenant>/<subject>:<texts>", where a text is what stands in brackets.
class NotingBackend final : public RequestSender {
 public:
  Task<std::optional<Refusal>> send(ExportRequest request, StopToken stop) override {
    ++attempts;
    while (is_holding && !stop.stop_requested()) co_await real_clock().sleep(1ms, stop);
    if (is_away || request.encoded.contains("[poison]") || notes().size() >= requests_max)
      co_return Refusal{.message = "away"};
    if (request.encoded.size() > bytes_max)
      co_return Refusal{.message = "too large", .is_permanent = true, .is_too_large = true};
    std::string note;
    if (const auto* const client = request.client)
      note = client->find("tenant")->front() + "/" + client->authenticated.at(0).second + ":";
    const std::string_view all = request.encoded;
    for (size_t at = all.find("[["); at != std::string::npos; at = all.find("[[", at + 2))
      note += all.substr(at + 2, all.find(']', at) - at - 2);
    const MutexLock lock(mutex_);
    notes_.push_back(std::move(note));
    co_return std::nullopt;
  }
  otlp::ClientKeys client_keys() const override { return {{"tenant"}, {"subject"}}; }
  std::vector<std::string> notes() const {
    const MutexLock lock(mutex_);
    return notes_;
  }

  std::atomic<bool> is_away = false;
  std::atomic<bool> is_holding = false;  // Requests get their answer when this ends.
  std::atomic<int> attempts = 0;
  size_t bytes_max = SIZE_MAX;
  size_t requests_max = SIZE_MAX;  // It is away once it has taken so many.

 private:
  mutable Mutex mutex_;
  std::vector<std::string> notes_ GUARDED_BY(mutex_);
};

using Notes = std::vector<std::string>;

SignalQueue::Output output_to(std::string name, std::shared_ptr<NotingBackend> backend,
                              std::string_view address) {
  return {std::move(name), std::move(backend), [address](otlp::Signal) {
            return outgoing::OutputIdentity{{.address = std::string(address)}};
          }};
}

// One life of a queue, on the files that an earlier one has left.
struct QueueLife final : SendingObserver {
  // By default, it keeps nothing that is refused.
  explicit QueueLife(queue::MemoryFileSystem left = {}, unsigned threads = 2,
                     std::string storage = "/dev/null")
      : files(std::move(left)), stored({.path = std::move(storage)}, clock), executor(threads) {}
  ~QueueLife() override { stop(); }

  void start() {
    queue = std::make_unique<SignalQueue>(
        SignalQueue::Options{.signal = otlp::Signal::logs,
                             .place = {"data/otelcol.exporter.a", "logs"},
                             .context = {.component_id = "exporter",
                                         .clock = clock,
                                         .logger = {},
                                         .executor = executor.any(),
                                         .stored = &stored,
                                         .files = &files},
                             .observer = *this});
    queue->configure(settings);
    tasks.spawn(queue->run(over.get_token()));
  }
  void stop() {
    over.request_stop();
    executor.run(tasks.join());
  }
  Result<> offer(const std::string& encoded, std::string tenant = {}) {
    std::shared_ptr<otlp::ClientContext> client;
    if (!tenant.empty()) {
      client = std::make_shared<otlp::ClientContext>();
      client->metadata = {{"authorization", {"password"}}, {"tenant", {tenant}}};
      client->authenticated = {{"raw", "password"}, {"subject", "user-" + tenant}};
    }
    return queue->take({.signal = otlp::Signal::logs,
                        .encoded = encoded,
                        .items = otlp::count_items(otlp::Signal::logs, encoded),
                        .delivery = Delivery::create([this](Delivery::Outcome outcome) {
                          if (outcome == Delivery::Outcome::delivered) ++acknowledged;
                        }),
                        .client = client});
  }
  // Returns when it is acknowledged.
  void send(std::string_view text, std::string tenant = {}) {
    const int before = acknowledged;
    REQUIRE(offer(encode_log(fmt::format("[[{}]", text)), std::move(tenant)));
    REQUIRE(wait_until([&] {
      clock.advance(10ms);
      return acknowledged > before;
    }));
  }
  void finish() {
    REQUIRE(wait_until([&] {
      clock.advance(1s);
      return queue->is_empty();
    }));
  }
  void failed(otlp::Signal, size_t items, const Refusal&) override { lost += items; }
  void accepted(otlp::Signal, size_t items) override { taken_in += items; }

  std::atomic<size_t> taken_in = 0;
  queue::MemoryFileSystem files;
  std::shared_ptr<NotingBackend> backend = std::make_shared<NotingBackend>();
  SignalQueue::Settings settings{.queue = {.num_consumers = 1}, .retry = {}, .sender = backend};
  std::atomic<int> acknowledged = 0;
  std::atomic<size_t> lost = 0;
  ManualClock clock;
  outgoing::StoredData stored;
  Executor executor;
  std::unique_ptr<SignalQueue> queue;
  StopSource over;
  TaskGroup tasks{executor.any()};
};

}  // namespace

TEST_CASE("only requests of the same sender are joined, and only what is used of it is stored") {
  QueueLife first;
  first.settings.queue.batch = {.flush_timeout = 1h, .min_size = 2};
  first.backend->is_away = true;
  first.start();
  first.send("1", "a");
  first.send("2", "b");
  first.send("3", "a");
  QueueLife second(first.files.snapshot());
  for (const auto& [path, content] : second.files.contents) CHECK(!content->contains("password"));
  second.start();
  second.finish();
  CHECK(second.backend->notes() == Notes{"a/user-a:13", "b/user-b:2"});
}

TEST_CASE("with fsync, all that was acknowledged survives a loss of power") {
  using Names = queue::MemoryFileSystem::Names;
  QueueLife first;
  SUBCASE("request by request") {}
  SUBCASE("in batches") { first.settings.queue.batch = {.flush_timeout = 1h, .min_size = 3}; }
  first.stored.add_sync_demand();
  first.backend->is_away = true;
  first.start();
  std::string expected;
  for (int i = 0; i < 7; ++i) {
    // The file of a batch has to grow for these.
    first.send(fmt::format("{}]{}", i, std::string(40'000, 'x')));
    expected += std::to_string(i);
    for (const Names names : {Names::synced, Names::present}) {
      QueueLife second(first.files.after_power_loss(names));
      second.start();
      second.finish();
      std::string arrived;  // A loss of power may repeat something.
      for (const std::string& note : second.backend->notes())
        for (const char c : note)
          if (!arrived.contains(c)) arrived += c;
      std::ranges::sort(arrived);
      CHECK(arrived == expected);
      CHECK(second.lost == 0);
    }
  }
}

TEST_CASE("with fsync, batches that were under way keep their order through a loss of power" *
          large_test()) {
  QueueLife first;
  first.settings.queue = {.num_consumers = 100, .batch = QueueBatchArguments{.min_size = 1}};
  first.stored.add_sync_demand();
  first.backend->is_holding = true;
  first.start();
  Notes expected;
  for (int i = 0; i < 60; ++i) first.send(expected.emplace_back(std::to_string(i)));
  QueueLife second(first.files.after_power_loss(queue::MemoryFileSystem::Names::synced));
  first.backend->is_holding = false;
  second.start();
  second.finish();
  Notes arrived = second.backend->notes();
  arrived.resize(expected.size());  // Copies may follow.
  CHECK(arrived == expected);
}

TEST_CASE("after a clean stop, what had arrived behind a failing request isn't sent again") {
  QueueLife first;
  first.settings.queue = {.num_consumers = 10};
  first.start();
  first.send("[poison");
  for (int i = 0; i < 20; ++i) REQUIRE(first.queue->take({otlp::Signal::logs, encode_log("x"), 1}));
  REQUIRE(wait_until([&] { return first.backend->notes().size() == 20; }));
  first.stop();
  QueueLife second(first.files.snapshot());
  second.settings.retry.enabled = false;
  second.start();
  second.finish();
  CHECK(second.backend->attempts == 1);
}

TEST_CASE("no request begins so late in a stop that it would be cut off and sent again") {
  QueueLife first({}, /*threads=*/1);
  first.settings.queue.batch = QueueBatchArguments{.flush_timeout = 1h, .min_size = 100};
  first.backend->is_holding = true;
  first.start();
  for (const char* tenant : {"a", "b"}) first.send("1", tenant);
  first.over.request_stop();
  REQUIRE(wait_until([&] { return first.backend->attempts == 1; }));
  // The only thread has begun the drain when it has run this.
  first.executor.run([] -> Task<> { co_await real_clock().sleep(1ms, {}); }());
  first.clock.advance(4s);
  first.backend->is_holding = false;
  first.stop();
  CHECK(first.backend->notes() == Notes{"a/user-a:1"});
  QueueLife second(first.files.snapshot());
  second.start();
  second.finish();
  CHECK(second.backend->notes() == Notes{"b/user-b:1"});
}

TEST_CASE("each output has its own position, and a renamed one keeps it") {
  QueueLife first;
  const auto dead = std::make_shared<NotingBackend>();
  dead->is_away = true;
  first.settings.sender = nullptr;
  first.settings.outputs = {output_to("working", first.backend, "a"), output_to("dead", dead, "b")};
  first.start();
  for (const char* text : {"1", "2"}) first.send(text);
  REQUIRE(wait_until([&] { return first.backend->notes().size() == 2; }));
  first.stop();
  QueueLife second(first.files.snapshot());
  const auto renamed = std::make_shared<NotingBackend>();
  second.settings.sender = nullptr;
  second.settings.outputs = {output_to("renamed", renamed, "b"),
                             output_to("working", second.backend, "a")};
  second.start();
  second.finish();
  CHECK(second.backend->notes().empty());
  CHECK(renamed->notes() == Notes{"1", "2"});
}

TEST_CASE("a backlog that has only the names of inputs goes on to the writers behind them") {
  const auto outputs_to = [](QueueLife& life, const outgoing::OutputIdentity& identity) {
    life.settings.sender = nullptr;
    life.settings.outputs = {{"on", life.backend, [identity](otlp::Signal) { return identity; }}};
  };
  outgoing::OutputIdentity inputs = {{.name = "otelcol.exporter.loki.a.input"}};
  SUBCASE("one") {}
  SUBCASE("two") { inputs.push_back({.name = "otelcol.exporter.loki.b.input"}); }
  QueueLife first;
  first.backend->is_away = true;
  outputs_to(first, inputs);
  first.start();
  first.send("1");
  first.stop();
  QueueLife second(first.files.snapshot());
  for (outgoing::DestinationIdentity& each : inputs) {
    each.add_url("http://loki");
    each.add_tenant("shop");
  }
  outputs_to(second, inputs);
  second.start();
  second.finish();
  CHECK(second.backend->notes() == Notes{"1"});
}

TEST_CASE("a reload between the pieces of a request repeats none of them") {
  // Each item is a piece, and the backend is away when it has taken `pieces_max` of them.
  struct ItemWriter final : PieceWriter {
    Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) override {
      (void)budget.take(1000 * piece.items);
      backend->is_away = backend->notes().size() >= pieces_max;
      return backend->send(piece, stop);
    }
    std::shared_ptr<NotingBackend> backend;
    size_t pieces_max = 0;
  };
  QueueLife life;
  const auto allow_pieces = [&](size_t pieces_max) {
    const auto writer = std::make_shared<ItemWriter>();
    writer->backend = life.backend;
    writer->pieces_max = pieces_max;
    life.settings.sender =
        std::make_shared<PiecewiseSender>(writer, OutputLimits{.piece_bytes = 1500});
  };
  allow_pieces(1);
  life.start();
  REQUIRE(life.offer(encode_log("[[1]") + encode_log("[[2]")));
  REQUIRE(wait_until([&] { return life.backend->attempts >= 2; }));
  allow_pieces(SIZE_MAX);
  life.queue->configure(life.settings);
  life.finish();
  CHECK(life.backend->notes() == Notes{"1", "2"});
}

TEST_CASE("what is under way to an output when it is renamed isn't sent again") {
  QueueLife life;
  life.backend->is_holding = true;
  life.settings.sender = nullptr;
  life.settings.outputs = {output_to("former", life.backend, "a")};
  life.start();
  for (const char* text : {"1", "2"}) life.send(text);
  REQUIRE(wait_until([&] { return life.backend->attempts == 1; }));
  const auto renamed = std::make_shared<NotingBackend>();
  life.settings.outputs = {output_to("renamed", renamed, "a")};
  life.queue->configure(life.settings);
  life.backend->is_holding = false;
  life.finish();
  CHECK(life.backend->notes() == Notes{"1"});
  CHECK(renamed->notes() == Notes{"2"});
}

TEST_CASE("without a queue, what its source sends again is counted once, and not as lost") {
  QueueLife life;
  life.settings.queue.enabled = life.settings.retry.enabled = false;
  life.start();
  for (int attempt = 0; attempt < 3; ++attempt) {
    life.backend->is_away = attempt < 2;
    // The first is as a batch processor's, and the others are as those of tail sampling.
    const DeliveryPointer delivery = Delivery::create([](Delivery::Outcome) {});
    if (attempt > 0) delivery->follow_branches({});
    REQUIRE(life.queue->take({.signal = otlp::Signal::logs,
                              .encoded = encode_log("x"),
                              .items = 1,
                              .delivery = delivery,
                              .is_stored = attempt == 0}));
    life.finish();
  }
  life.stop();
  CHECK(life.taken_in == 1);
  CHECK(life.lost == 0);
}

TEST_CASE("a request that is too large for the backend arrives in halves, in order") {
  QueueLife life;
  life.backend->bytes_max = 2500;
  life.start();
  std::string encoded;
  for (int i = 0; i < 8; ++i)
    encoded += encode_log(fmt::format("[[{}]{}", i, std::string(i == 5 ? 3000 : 1000, 'x')));
  REQUIRE(life.offer(encoded));
  life.finish();
  CHECK(life.backend->notes() == Notes{"01", "23", "4", "67"});
  CHECK(life.lost == 1);
}

TEST_CASE("the next start only sends the half of a request that hasn't arrived") {
  std::string storage = std::filesystem::temp_directory_path() / "alloy-halves-XXXXXX";
  REQUIRE(::mkdtemp(storage.data()) != nullptr);
  QueueLife first({}, 2, storage);
  first.backend->bytes_max = 2500;
  first.backend->requests_max = 1;
  first.start();
  std::string encoded;
  for (int i = 0; i < 4; ++i) encoded += encode_log(fmt::format("[[{}]{:1000}", i, ""));
  REQUIRE(first.offer(encoded));
  REQUIRE(wait_until([&] { return first.backend->attempts >= 3; }));
  first.stop();
  QueueLife second(first.files.snapshot(), 2, storage);
  second.start();
  second.finish();
  CHECK(first.backend->notes() == Notes{"01"});
  CHECK(second.backend->notes() == Notes{"23"});
  std::filesystem::remove_all(storage);
}

TEST_CASE("what is damaged in a sending queue is counted") {
  QueueLife first;
  first.backend->is_away = true;
  first.start();
  for (const char* text : {"[[1]", "[[2]", "[[3]"})
    REQUIRE(first.queue->take({otlp::Signal::logs, encode_log(text), 1}));
  first.stop();
  QueueLife second(first.files.snapshot());
  for (const auto& [path, content] : second.files.contents)
    if (const size_t at = content->find("[[2]"); at != std::string::npos) (*content)[at] = '!';
  second.start();
  second.finish();
  second.stop();
  CHECK(second.backend->notes() == Notes{"1", "3"});
  CHECK(second.lost == 1);
}

TEST_CASE("a request that is too large for one record is stored in parts") {
  const std::string item = encode_log(std::string(1 << 20, 'x'));
  std::string encoded;
  while (encoded.size() <= queue_part_bytes_max) encoded += item;
  const otlp::Batch batch{otlp::Signal::logs, encoded, encoded.size() / item.size()};
  const auto cut = cut_for_queue(batch, nullptr);
  REQUIRE(cut);
  std::vector<size_t> sizes;
  otlp::for_each_piece(batch.signal, encoded, *cut, [&](const otlp::Part& part) {
    sizes.push_back(part.encoded.size());
    return true;
  });
  REQUIRE(sizes.size() == 2);
  CHECK(sizes[0] + sizes[1] == encoded.size());
}

TEST_CASE("the backlog of one tenant never goes to the next, and waits for its return") {
  QueueLife life;
  life.backend->is_away = true;
  life.settings.destination = {.address = "backend", .tenant = "a"};
  life.start();
  life.send("1");
  const auto other = std::make_shared<NotingBackend>();
  life.queue->configure({.queue = {},
                         .retry = {},
                         .sender = other,
                         .destination = {.address = "backend", .tenant = "b"}});
  life.send("2");
  life.finish();
  CHECK(other->notes() == Notes{"2"});
  life.backend->is_away = false;
  life.queue->configure(life.settings);
  life.finish();
  CHECK(life.backend->notes() == Notes{"1"});
}

TEST_CASE("a request that waits for room stays with its tenant") {
  QueueLife life;
  life.backend->is_away = true;
  life.settings.destination = {.address = "backend", .tenant = "a"};
  life.settings.queue.queue_size = 1;
  life.settings.queue.block_on_overflow = true;
  life.start();
  life.send("1");
  REQUIRE(life.offer(encode_log("[[2]"), {}));
  const auto other = std::make_shared<NotingBackend>();
  life.queue->configure({.queue = {},
                         .retry = {},
                         .sender = other,
                         .destination = {.address = "backend", .tenant = "b"}});
  life.send("3");
  life.finish();
  CHECK(other->notes() == Notes{"3"});
  life.backend->is_away = false;
  life.queue->configure(life.settings);
  life.finish();
  Notes notes = life.backend->notes();
  std::ranges::sort(notes);
  CHECK(notes == Notes{"1", "2"});
}

TEST_CASE("a sending queue that has its share of the disk refuses, and deletes nothing") {
  QueueLife life;
  life.files.bytes_max = uint64_t{100} << 20;
  life.backend->is_away = true;
  life.start();
  const std::string request = encode_log("[[x]" + std::string(4 << 20, 'x'));
  size_t taken = 0;
  while (taken < 25 && life.queue->take({otlp::Signal::logs, request, 1})) ++taken;
  CHECK(taken < 25);
  life.backend->is_away = false;
  life.finish();
  CHECK(life.backend->notes().size() == taken);
  CHECK(life.lost == 0);
}

TEST_CASE("a queue that can't free the room of sent data tries that again only after a pause") {
  QueueLife life;
  life.settings.retry.initial_interval = life.settings.retry.max_interval = 1h;
  life.start();
  const std::string large = encode_log("[[x]" + std::string(1 << 20, 'x'));
  REQUIRE(life.offer(encode_log("[[poison]"), "a"));
  REQUIRE(wait_until([&] { return life.backend->attempts == 1; }));
  for (int i = 0; i < 12; ++i) REQUIRE(life.queue->take({otlp::Signal::logs, large, 1}));
  REQUIRE(wait_until([&] { return life.backend->notes().size() == 12; }));
  life.files.bytes_max = life.files.used() + (uint64_t{4} << 20);
  life.files.fail_reads = true;
  life.clock.advance(1s);
  CHECK_FALSE(life.offer(encode_log("[[y]")));
  life.files.fail_reads = false;
  CHECK_FALSE(life.offer(encode_log("[[y]")));
  life.clock.advance(30s);
  CHECK(life.offer(encode_log("[[y]")));
}

}  // namespace alloy::otelcol

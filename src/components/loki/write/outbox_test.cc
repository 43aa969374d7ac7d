// Tests how batches get into the queue.
#include "components/loki/write/outbox.h"

#include <filesystem>
#include <thread>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <snappy.h>

#include "base/testing/large_test.h"
#include "queue/memory_file_system.h"
#include "queue/reader.h"
#include "wire/loki_push_reader.h"

namespace alloy::loki::write {
namespace {

struct Fixture {
  queue::MemoryFileSystem files;
  SeriesStore store;
  ManualClock clock;
  MetricRegistry registry;
  EncodingSettings settings;
  queue::LogLimits limits;
  std::shared_ptr<queue::Log> log;
  std::shared_ptr<Outbox> outbox;
  std::shared_ptr<EndpointMetrics> metrics =
      std::make_shared<EndpointMetrics>(registry, clock, "host");

  void open() {
    log = *queue::Log::open({.folder = "q", .limits = limits, .files = &files, .clock = &clock});
    queue::recover_open_batches(*log, files, {}, finish_open_request);
    log->add_reader("e");
    outbox = std::make_shared<Outbox>(
        Outbox::Options{.log = log, .store = store, .clock = clock, .files = &files}, settings);
    outbox->set_members({{"e", metrics}});
  }
  // Ends the objects as kill -9 would, without finishing anything.
  void die() {
    outbox.reset();
    log.reset();
    open();
  }

  struct Line {
    std::vector<Label> labels;
    std::string text;
  };
  void receive(const std::vector<Line>& lines, DeliveryPointer delivery = nullptr) {
    if (!outbox) open();
    std::vector<SeriesRef> held;
    std::vector<LogEntry> entries;
    for (const Line& line : lines) {
      held.push_back(store.intern(line.labels));
      entries.push_back({.labels = held.back().get(),
                         .timestamp_ns = std::ssize(entries) + 1,
                         .line = line.text});
    }
    outbox->receive({.entries = entries, .delivery = std::move(delivery)});
  }

  // "tenant {labels} line line; ..." for each request that has been sealed.
  std::vector<std::string> requests() {
    std::vector<std::string> result;
    const auto reader = log->reader("e");
    while (true) {
      const auto record = reader->next();
      REQUIRE(record);
      if (!*record) return result;
      result.push_back(describe((*record)->payload));
      reader->acknowledge((*record)->header.sequence);
    }
  }
  static std::string describe(std::string_view payload) {
    const Envelope record = open_envelope(payload);
    std::string body;
    REQUIRE(snappy::Uncompress(record.request.data(), record.request.size(), &body));
    wire::LokiPushRequest request;
    REQUIRE(request.read_protobuf(std::move(body)));
    std::vector<std::string> streams;
    for (const auto& stream : request.streams()) {
      std::string text = alloy::describe(stream.labels);
      for (size_t i = stream.begin; i < stream.end; ++i)
        text += fmt::format(" {}", request.entries().entries()[i].line);
      streams.push_back(text);
    }
    std::ranges::sort(streams);
    return fmt::format("{}{}{}", record.tenant, record.tenant.empty() ? "" : " ",
                       fmt::join(streams, "; "));
  }
  double dropped(const std::string& reason) {
    MetricFamilies families;
    registry.collect(families);
    for (const MetricSample& sample : families["loki_write_dropped_entries_total"].samples) {
      for (const auto& [name, value] : sample.labels)
        if (name == "reason" && value == reason) return sample.value;
    }
    return -1;
  }
};

using Requests = std::vector<std::string>;
const std::vector<Label> a = {{"s", "a"}};
const std::vector<Label> b = {{"s", "b"}};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "entries of a stream stand together, in order, however they came") {
  receive({{a, "1"}, {b, "2"}, {a, "3"}});
  receive({{b, "4"}});
  receive({{a, "5"}, {b, "6"}});
  outbox->seal();
  CHECK(requests() == Requests{R"({s="a"} 1 3 5; {s="b"} 2 4 6)"});
}

TEST_CASE_FIXTURE(Fixture, "a request takes entries up to its size, and any single one") {
  settings.batch_bytes = 5;
  receive({{a, "12"}, {a, "345"}, {a, "6"}, {a, "too long by far"}, {a, "7"}});
  outbox->seal();
  CHECK(requests() == Requests{R"({s="a"} 12 345)", R"({s="a"} 6)", R"({s="a"} too long by far)",
                               R"({s="a"} 7)"});
}

TEST_CASE_FIXTURE(Fixture, "an entry that is larger than the file of a request gets one") {
  const std::string large(5 << 20, 'x');
  receive({{a, "before"}, {a, large}, {a, "after"}});
  outbox->seal();
  const auto all = requests();
  REQUIRE(all.size() == 3);
  CHECK(all[1].size() == large.size() + std::string_view(R"({s="a"} )").size());
  CHECK(all[2] == R"({s="a"} after)");
}

TEST_CASE_FIXTURE(Fixture, "each tenant has requests of its own") {
  settings.tenant_id = "default";
  receive({{{{"__tenant_id__", "x"}, {"s", "a"}}, "1"}, {a, "2"}});
  outbox->seal();
  CHECK(requests() == Requests{R"(default {s="a"} 2)", R"(x {s="a"} 1)"});
}

TEST_CASE_FIXTURE(Fixture, "entries of a tenant that no header can name are dropped and counted") {
  const auto of = [](std::string_view tenant) {
    return std::vector<Label>{{"__tenant_id__", tenant}, {"s", "a"}};
  };
  receive({{of("a\nb"), "1"}, {of("a b"), "2"}, {of(std::string(2000, 'x')), "3"}, {a, "4"}});
  outbox->seal();
  CHECK(requests() == Requests{R"({s="a"} 4)", R"(a b {s="a"} 2)"});
  CHECK(dropped("invalid_tenant") == 2);
}

TEST_CASE_FIXTURE(Fixture,
                  "label sets that are new with each entry are soon forgotten" * large_test()) {
  constexpr int batches = 100;
  constexpr int batch_size = 1000;
  for (int batch = 0; batch < batches; ++batch) {
    std::vector<std::string> ids;
    for (int i = 0; i < batch_size; ++i) ids.push_back(fmt::format("{}-{}", batch, i));
    std::vector<Line> lines{{a, "always"}};
    for (const std::string& id : ids) lines.push_back({{{"request", id}}, id});
    receive(lines);
    CHECK(outbox->label_sets() < 35'000);
  }
  outbox->seal();
  size_t bytes = 0;
  for (const std::string& request : requests()) bytes += request.size();
  CHECK(bytes > size_t{batches} * batch_size * std::string_view(R"({request="0-0"} 0-0)").size());
}

TEST_CASE_FIXTURE(Fixture, "many tenants share the files of a few requests" * large_test()) {
  std::vector<std::string> names;
  for (int i = 0; i < 1000; ++i) names.push_back(fmt::format("{:03}", i));
  std::vector<Line> lines;
  for (const std::string& name : names)
    lines.push_back({{{"__tenant_id__", name}, {"s", "a"}}, "x"});
  receive(lines);
  CHECK(files.list("q")->size() < 300);
  outbox->seal();
  const auto all = requests();
  CHECK(std::set(all.begin(), all.end()).size() == names.size());
  CHECK(all.front() == R"(000 {s="a"} x)");
}

TEST_CASE_FIXTURE(Fixture, "tenants beyond the limit are dropped and counted, until others went") {
  std::vector<std::string> names;
  for (size_t i = 0; i <= Streams::tenants_max; ++i) names.push_back(std::to_string(i));
  Streams streams(store, settings);
  const auto refusal = [&](const std::string& name) {
    const std::vector<Label> labels = {{"__tenant_id__", name}, {"s", "a"}};
    return streams.find(*store.intern(labels)).refusal;
  };
  for (size_t i = 0; i < Streams::tenants_max; ++i) REQUIRE(refusal(names[i]).empty());
  CHECK(refusal(names.back()) == "too_many_tenants");
  CHECK(refusal(names.front()).empty());
  streams.sweep();
  CHECK(refusal(names.back()) == "too_many_tenants");
  CHECK(refusal(names.front()).empty());
  streams.sweep();
  CHECK(refusal(names.back()).empty());
}

TEST_CASE_FIXTURE(Fixture, "labels that differ only in what is not sent are one stream") {
  settings.external_labels = {{"cluster", "c"}, {"s", "external"}};
  settings.streams_max = 1;
  receive({{{{"__path__", "1"}, {"s", "a"}}, "1"}, {{{"__path__", "2"}, {"s", "a"}}, "2"}});
  outbox->seal();
  CHECK(requests() == Requests{R"({cluster="c", s="a"} 1 2)"});
}

TEST_CASE_FIXTURE(Fixture, "streams beyond the limit are dropped and counted") {
  settings.streams_max = 1;
  receive({{a, "1"}, {b, "2"}, {a, "3"}, {b, "4"}});
  outbox->seal();
  CHECK(requests() == Requests{R"({s="a"} 1 3)"});
  CHECK(dropped("stream_limited") == 2);
  // The next request has room again.
  receive({{b, "5"}});
  outbox->seal();
  CHECK(requests() == Requests{R"({s="b"} 5)"});
}

TEST_CASE_FIXTURE(Fixture, "what was taken in survives the process, and nothing twice") {
  settings.batch_bytes = 6;
  receive({{a, "1"}, {b, "2"}});
  SUBCASE("with a request that is open") { die(); }
  SUBCASE("with one that was sealed too") {
    receive({{a, "sealed"}});
    die();
    CHECK(requests() == Requests{R"({s="a"} 1; {s="b"} 2)", R"({s="a"} sealed)"});
    return;
  }
  SUBCASE("twice in a row") {
    die();
    die();
  }
  CHECK(requests() == Requests{R"({s="a"} 1; {s="b"} 2)"});
}

TEST_CASE_FIXTURE(Fixture, "with lanes, a stream stays in one of them") {
  settings.lanes = 3;
  std::vector<std::string> names;
  for (int i = 0; i < 10; ++i) names.push_back(std::to_string(i));
  std::vector<Line> lines;
  for (size_t i = 0; i < 30; ++i) lines.push_back({{{"s", names[i % 10]}}, "x"});
  receive(lines);
  outbox->seal();
  const auto all = requests();
  CHECK(all.size() > 1);
  std::string together = fmt::format("{}", fmt::join(all, "\n"));
  for (int i = 0; i < 10; ++i) CHECK(together.contains(fmt::format("{{s=\"{}\"}} x x x", i)));
}

TEST_CASE_FIXTURE(Fixture, "a backlog is spread over lanes, and everyday load is not") {
  settings.batch_bytes = 10;
  std::vector<std::string> names;
  for (int i = 0; i < 200; ++i) names.push_back(std::to_string(i));
  std::vector<Line> lines;
  for (const std::string& name : names) lines.push_back({{{"s", name}}, "x"});
  for (int i = 0; i < 10; ++i) receive(lines);
  const auto lanes_of_last = [&] {
    outbox->seal();
    const auto reader = log->reader("e");
    size_t lanes = 0;
    while (const auto record = reader->next().value_or(std::nullopt)) {
      lanes = record->header.info.lanes;
      reader->acknowledge(record->header.sequence);
    }
    return lanes;
  };
  CHECK(lanes_of_last() == LaneChoice::lanes_max);
  clock.advance(1min);
  receive({lines.front()});
  CHECK(lanes_of_last() == 1);
}

TEST_CASE_FIXTURE(Fixture, "lanes get equally many streams, until forgotten ones may come back") {
  settings.batch_bytes = 10;
  std::vector<std::string> names;
  for (int i = 0; i < 160; ++i) names.push_back(std::to_string(i));
  std::vector<Line> lines;
  for (const std::string& name : names) lines.push_back({{{"s", name}}, "x"});
  receive(lines);
  const auto reader = log->reader("e");
  const auto new_requests = [&] {
    outbox->seal();
    std::vector<queue::RecordInfo> infos;
    while (const auto record = *reader->next()) infos.push_back(record->header.info);
    return infos;
  };
  for (int i = 0; i < 10; ++i) receive(lines);
  new_requests();
  receive(lines);
  const auto before = new_requests();
  REQUIRE(before.size() == LaneChoice::lanes_max);
  for (const queue::RecordInfo& info : before) CHECK(info.counts[entries_count] == 10);
  outbox->give_back();
  receive({lines.front()});
  CHECK(new_requests().at(0).kind != before.front().kind);
}

TEST_CASE_FIXTURE(Fixture, "streams that come side by side are whole and in order") {
  constexpr int threads = 4;
  constexpr int lines = 3000;
  std::string folder = "/tmp/loki_outbox_test_XXXXXX";
  REQUIRE(mkdtemp(folder.data()));
  log = *queue::Log::open({.folder = folder});
  log->add_reader("e");
  settings.batch_bytes = 2000;
  outbox = std::make_shared<Outbox>(
      Outbox::Options{.log = log, .store = store, .clock = clock, .logger = {}}, settings);
  const auto send = [&](const std::string& name) {
    const std::vector<Label> labels = {{"s", name}};
    const SeriesRef series = store.intern(labels);
    for (int i = 0; i < lines; ++i) {
      const std::string line = std::to_string(i);
      const LogEntry entry{.labels = series.get(), .timestamp_ns = i + 1, .line = line};
      outbox->receive({.entries = {&entry, 1}});
    }
  };
  std::vector<std::jthread> senders;
  for (int i = 0; i < threads; ++i) senders.emplace_back(send, std::to_string(i));
  senders.clear();
  outbox->seal();
  std::map<std::string, std::string> streams;
  for (const std::string& request : requests()) {
    for (std::string_view rest = request; !rest.empty();) {
      const std::string_view stream = rest.substr(0, rest.find("; "));
      rest.remove_prefix(std::min(rest.size(), stream.size() + 2));
      const size_t labels_end = stream.find(' ');
      streams[std::string(stream.substr(0, labels_end))] += stream.substr(labels_end);
    }
  }
  std::string all;
  for (int i = 0; i < lines; ++i) all += fmt::format(" {}", i);
  CHECK(streams.size() == threads);
  for (const auto& [labels, text] : streams) CHECK(text == all);
  std::filesystem::remove_all(folder);
}

TEST_CASE_FIXTURE(Fixture, "a delivery is settled at once when the disk has the entries") {
  bool settled = false;
  receive({{a, "1"}}, Delivery::create([&](Delivery::Outcome) { settled = true; }));
  CHECK(settled);
}

TEST_CASE_FIXTURE(Fixture, "a delivery is kept as long as only memory has the entries") {
  open();
  files.fail_opens = true;
  bool settled = false;
  receive({{a, "1"}}, Delivery::create([&](Delivery::Outcome) { settled = true; }));
  CHECK_FALSE(settled);
  files.fail_opens = false;
  outbox->seal();
  CHECK(settled);
  CHECK(requests() == Requests{R"({s="a"} 1)"});
}

TEST_CASE_FIXTURE(Fixture, "a delivery is kept until the disk has room for the request") {
  std::optional<Delivery::Outcome> outcome;
  const auto note = [&](Delivery::Outcome settled) { outcome = settled; };
  open();
  files.bytes_max = files.used();
  SUBCASE("in a request of its own") {}
  SUBCASE("with requests that were full meanwhile") { settings.batch_bytes = 1; }
  outbox = std::make_shared<Outbox>(
      Outbox::Options{.log = log, .store = store, .clock = clock, .files = &files}, settings);
  outbox->set_members({{"e", metrics}});
  receive({{a, "1"}, {a, "2"}}, Delivery::create(note));
  outbox->seal();
  CHECK_FALSE(outcome);
  SUBCASE("and fails when the process ends first") {
    outbox.reset();
    log.reset();
    CHECK(outcome == Delivery::Outcome::failed);
  }
  SUBCASE("and is settled when it has") {
    files.bytes_max = UINT64_MAX;
    log->tidy();
    CHECK(outcome == Delivery::Outcome::delivered);
  }
  SUBCASE("or it was sent") {
    (void)requests();
    CHECK(outcome == Delivery::Outcome::delivered);
  }
  // The remaining batches are settled now, while their records still exist.
  outbox.reset();
  log.reset();
}

TEST_CASE_FIXTURE(Fixture, "what was acknowledged before the disk was full survives the process") {
  receive({{a, "1"}});
  files.bytes_max = files.used();
  outbox->seal();
  die();
  CHECK(requests() == Requests{R"({s="a"} 1)"});
}

TEST_CASE_FIXTURE(Fixture, "a disk with room for records but for no more files is enough") {
  receive({{a, "1"}});
  files.bytes_max = files.used() + 10'000;
  outbox->seal();
  receive({{a, "2"}});
  die();
  CHECK(requests() == Requests{R"({s="a"} 1)", R"({s="a"} 2)"});
}

TEST_CASE_FIXTURE(Fixture, "while the disk is full, the queue is full when its memory is") {
  limits.memory_bytes_max = 1000;
  open();
  files.bytes_max = files.used();
  receive({{a, "1"}});
  outbox->seal();
  CHECK_FALSE(outbox->is_full());
  std::string noise;
  for (int i = 0; i < 100; ++i) noise += std::to_string(i * i * 7919);
  receive({{a, noise}});
  outbox->seal();
  CHECK(outbox->is_full());
  CHECK(requests().size() == 2);
  CHECK_FALSE(outbox->is_full());
}

TEST_CASE_FIXTURE(Fixture, "a queue over its capacity is full") {
  settings.capacity_bytes = 100;
  open();
  CHECK_FALSE(outbox->is_full());
  std::string noise;
  for (int i = 0; i < 100; ++i) noise += std::to_string(i * i * 7919);
  receive({{a, noise}});
  outbox->seal();
  CHECK(outbox->is_full());
  (void)requests();
  CHECK_FALSE(outbox->is_full());
}

TEST_CASE_FIXTURE(Fixture, "a full queue of an endpoint that asked for it drops what comes") {
  settings.capacity_bytes = 1;
  settings.drops_for = "e";
  receive({{a, "1"}});
  outbox->seal();
  receive({{a, "2"}});
  outbox->seal();
  CHECK(requests() == Requests{R"({s="a"} 1)"});
  CHECK(dropped("queue_is_full") == 1);
}

TEST_CASE_FIXTURE(Fixture,
                  "labels of what a full queue drops are soon forgotten, too" * large_test()) {
  settings.capacity_bytes = 1;
  settings.drops_for = "e";
  receive({{a, "1"}});
  outbox->seal();
  for (int batch = 0; batch < 50; ++batch) {
    std::vector<std::string> ids;
    for (int i = 0; i < 1000; ++i) ids.push_back(fmt::format("{}-{}", batch, i));
    std::vector<Line> lines;
    for (const std::string& id : ids) lines.push_back({{{"request", id}}, id});
    receive(lines);
  }
  CHECK(dropped("queue_is_full") == 50'000);
  CHECK(outbox->label_sets() < 35'000);
}

TEST_CASE_FIXTURE(Fixture, "a request has a stream once, also if that was forgotten meanwhile") {
  std::vector<std::string> ids;
  for (int i = 0; i < 10'000; ++i) ids.push_back(std::to_string(i));
  std::vector<Line> lines{{a, "1"}};
  for (const std::string& id : ids) lines.push_back({{{"t", id}}, "x"});
  settings.streams_max = lines.size();
  receive(lines);
  REQUIRE(outbox->label_sets() == 0);
  receive({{b, "too many"}, {a, "2"}, {{{"t", "9999"}}, "y"}});
  outbox->seal();
  const Requests all = requests();
  REQUIRE(all.size() == 1);
  CHECK(all[0].starts_with(R"({s="a"} 1 2; {t="0"} x;)"));
  CHECK(all[0].ends_with(R"({t="9998"} x; {t="9999"} x y)"));
  CHECK(dropped("stream_limited") == 1);
}

}  // namespace alloy::loki::write

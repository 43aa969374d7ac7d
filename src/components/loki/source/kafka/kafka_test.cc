// Tests what loki.source.kafka does without a broker.
#include <doctest/doctest.h>

#include "component/testing/component_harness.h"
#include "components/loki/shared/kafka/entry_gatherer.h"
#include "components/loki/shared/testing/test_collector.h"
#include "signals/series.h"

namespace alloy {

extern const ComponentType loki_source_kafka;

namespace {

Task<> deliver_gathered(loki::kafka::EntryGatherer* gatherer, std::optional<Result<>>* result,
                        StopSource stop) {
  *result = co_await gatherer->deliver(stop.get_token());
  stop.request_stop();
}

// The delivery fails if it goes on until the stop.
Task<> revoke_while_delivering(loki::kafka::EntryGatherer* gatherer,
                               std::shared_ptr<loki::Forwarder> forwarder, AnyExecutor strand,
                               std::optional<Result<>>* result) {
  StopSource stop;
  TaskGroup tasks(strand, TaskGroup::Strands::shared);
  tasks.spawn(loki::Forwarder::run(forwarder, stop.get_token()));
  tasks.spawn(deliver_gathered(gatherer, result, stop));
  while (gatherer->items() > 0) co_await sleep_for(1ms, {});
  gatherer->end({"t", 0});
  co_await sleep_for(100s, stop.get_token());
  stop.request_stop();
  co_await tasks.join();
}

}  // namespace

TEST_CASE("lines that wait for room are left to the next owner of their partition") {
  SeriesStore store;
  ComponentHarness source(loki_source_kafka);
  source.services().add(store);
  const Options options = source.make_options();
  const auto collector = std::make_shared<loki::TestCollector>(store);
  collector->refuse(1'000'000);
  const auto forwarder = loki::Forwarder::create(options);
  forwarder->route().set_receivers({collector}, outgoing::no_targets);
  loki::kafka::EntryGatherer gatherer(options, forwarder,
                                      std::make_shared<loki::kafka::SourceSettings>(
                                          loki::kafka::SourceSettings{.labels = {{"job", "j"}}}));
  gatherer.begin({"t", 0}, "member");
  REQUIRE(gatherer.add({.topic = "t", .value = "waiting"}));
  gatherer.begin({"t", 1}, "member");
  REQUIRE(gatherer.add({.topic = "t", .partition = 1, .value = "given back earlier"}));
  gatherer.forget({"t", 1});
  gatherer.end({"t", 1});
  std::optional<Result<>> result;
  source.executor().run(boost::asio::co_spawn(
      options.strand, revoke_while_delivering(&gatherer, forwarder, options.strand, &result),
      boost::asio::use_awaitable));
  CHECK(result.value().has_value());
  CHECK(collector->lines().empty());
}

TEST_CASE("kafka settings that can't work are refused with what is wrong") {
  SeriesStore store;
  ComponentHarness source(loki_source_kafka);
  source.services().add(store);
  const auto refusal = [&](const std::string& more) {
    const auto updated =
        source.update("brokers = [\"127.0.0.1:1\"]\ntopics = [\"t\"]\nforward_to = []\n" + more);
    return updated ? std::string() : std::string(updated.error().message());
  };
  CHECK(refusal("version = \"two\"").contains("invalid version `two`"));
  CHECK(refusal("authentication { type = \"magic\" }")
            .contains("unsupported authentication type magic"));
  CHECK(refusal("assignor = \"alphabet\"")
            .contains("unrecognized consumer group partition assignor: alphabet"));
}

}  // namespace alloy

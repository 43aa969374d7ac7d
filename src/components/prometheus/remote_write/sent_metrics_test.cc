#include "components/prometheus/remote_write/sent_metrics.h"

#include <doctest/doctest.h>

#include "components/prometheus/shared/testing/sample_text.h"

namespace alloy::prometheus::remote_write {
namespace {

struct Fixture : ClusterCalls {
  Cluster::Subscription serve(std::string, Take take) override {
    ask = std::move(take);
    return {};
  }
  Task<Result<>> send(std::string, std::string, std::string) override { co_return Result<>(); }
  void note(std::string_view name, double value = 1) {
    const SeriesRef series = sample_text::series_named(store, name);
    const Sample sample{series.get(), 1000, value};
    sent.note({&sample, 1});
  }

  Take ask;
  SeriesStore store;
  bool may_tell = true;
  SentMetrics sent{store, *this, [this] { return may_tell; }};
};

}  // namespace

TEST_CASE_FIXTURE(Fixture,
                  "a node confirms the selectors that match a job and metric it has sent") {
  note("ended,job=shop", stale_marker());
  CHECK_FALSE(ask(""));
  note("load,job=shop,pod=a");
  note("queue,job=mail");
  for (const char* match : {"", "load", R"({__name__=~"q.*",job="mail"})", R"(load{pod="b"})"})
    CHECK_MESSAGE(ask(match).has_value(), match);
  for (const char* match : {"ended", R"(load{job="mail"})", R"({job="new"})", "{"})
    CHECK_MESSAGE(!ask(match), match);
}

TEST_CASE_FIXTURE(Fixture, "a node whose pages need a password doesn't tell its metrics") {
  note("load,job=shop");
  may_tell = false;
  CHECK_FALSE(ask(""));
  CHECK_FALSE(ask("load"));
}

}  // namespace alloy::prometheus::remote_write

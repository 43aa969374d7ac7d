// The way of a sample from the body of a scrape to a remote write request in the queue.
#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "bench/stages/log_folder.h"
#include "bench/stages/stage.h"
#include "components/prometheus/remote_write/outbox.h"
#include "components/prometheus/scrape/ingest.h"
#include "signals/relabel_cache.h"

namespace {

using namespace alloy;
using prometheus::scrape::Ingest;
using prometheus::scrape::IngestCounts;
using prometheus::scrape::IngestScratch;

constexpr int targets = 5;
constexpr int series_of_target = 2000;
constexpr size_t samples_count = size_t{targets} * series_of_target;
constexpr int pods = 34;
constexpr int64_t first_time_ms = 1'795'500'000'000;

// Families one after another, and in each the pods of the target again and again: ten labels and
// 240 bytes per sample.
std::string make_body(int target) {
  std::string body;
  for (int i = 0; i < series_of_target; ++i) {
    const int family = i / 200;
    const int pod = i % pods;
    if (i % 200 == 0) body += fmt::format("# TYPE stage_{}_requests_total counter\n", family);
    body += fmt::format(
        "stage_{}_requests_total{{cluster=\"prod-eu-west-1-a\",namespace=\"team-{}-prod\","
        "pod=\"checkout-{:08x}-{:05}\",node=\"ip-10-0-{}-{}.internal\",method=\"GET\","
        "route=\"/api/v1/orders/{}\",status_code=\"200\",service=\"checkout-{}\","
        "version=\"v1.{}.0\"}} {}00001\n",
        family, pod % 7, target * 7919 + 13, pod, target, pod, i % 200 / pods, pod, pod,
        1 + i * 7919 % 3000);
  }
  return body;
}

struct Target {
  std::string body;
  std::unique_ptr<Ingest> ingest;
  std::vector<Sample> samples;  // Of the first scrape.
};

void scrape(Target& target, int64_t time_ms, IngestScratch& scratch) {
  IngestCounts counts;
  scratch.clear();
  if (!target.ingest->read(target.body, wire::TextFormat::prometheus, time_ms, scratch, counts)) {
    std::abort();
  }
}

std::vector<Target> make_targets(SeriesStore& store) {
  std::vector<Target> all;
  IngestScratch scratch;
  for (int i = 0; i < targets; ++i) {
    const std::string instance = fmt::format("10.0.0.{}:9100", i);
    Target& target = all.emplace_back();
    target.body = make_body(i);
    target.ingest =
        std::make_unique<Ingest>(store, LabelSet({{"instance", instance}, {"job", "stages"}}));
    target.ingest->configure({});
    scrape(target, first_time_ms, scratch);
    target.samples = scratch.samples;
  }
  return all;
}

void measure_relabelling(SeriesStore& store, const std::vector<Target>& all) {
  std::vector<RelabelRule> rules(1);
  rules[0].source_labels = {"namespace"};
  rules[0].regex = RegularExpression::known("team-(.*)-prod");
  rules[0].target_label = "team";
  const auto compiled = std::make_shared<const RelabelRules>(std::move(rules));
  RelabelCache cache(store, {});
  const auto relabel = [&] {
    for (const Target& target : all) {
      for (const Sample& sample : target.samples) (void)cache.find(*sample.series);
    }
  };
  bench::stage("relabel new series", samples_count, [&] {
    cache.reset(compiled);
    relabel();
  });
  bench::stage("relabel known series", samples_count, relabel);
}

enum class Source : unsigned char { known, none };

// All that prometheus.remote_write does with a batch until its sender takes the request.
void measure_remote_write(std::string_view name, SeriesStore& store, std::vector<Target>& all,
                          wire::RemoteWriteProtocol protocol, Source source) {
  bench::LogFolder folder;
  prometheus::remote_write::Outbox outbox(
      {.log = folder.log(), .store = store, .clock = real_clock(), .logger = {}},
      {.protocol = protocol, .batch_deadline = 1h});
  bench::stage(std::string(name), samples_count, [&] {
    for (Target& target : all) {
      for (Sample& sample : target.samples) {
        sample.timestamp_ms += 10'000;
        sample.value += 1;
      }
      outbox.receive(
          {.samples = target.samples, .source = source == Source::known ? &target : nullptr});
    }
    folder.drain();
  });
}

}  // namespace

int main() {
  SeriesStore store;
  std::vector<Target> all = make_targets(store);
  IngestScratch scratch;
  int64_t time_ms = first_time_ms;
  bench::stage("scrape: known series", samples_count, [&] {
    time_ms += 10'000;
    for (Target& target : all) scrape(target, time_ms, scratch);
  });
  bench::stage("scrape: new series", series_of_target, [&] {
    Ingest ingest(store, LabelSet({{"instance", "new"}, {"job", "stages"}}));
    ingest.configure({});
    IngestCounts counts;
    scratch.clear();
    if (!ingest.read(all[0].body, wire::TextFormat::prometheus, time_ms, scratch, counts)) {
      std::abort();
    }
    ingest.release();
  });
  measure_relabelling(store, all);
  using Protocol = wire::RemoteWriteProtocol;
  measure_remote_write("remote write 1.0", store, all, Protocol::v1, Source::known);
  measure_remote_write("remote write 2.0", store, all, Protocol::v2, Source::known);
  measure_remote_write("remote write 1.0, order unknown", store, all, Protocol::v1, Source::none);
  measure_remote_write("remote write 2.0, order unknown", store, all, Protocol::v2, Source::none);
  for (Target& target : all) target.ingest->release();
}

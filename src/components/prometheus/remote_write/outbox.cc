#include "components/prometheus/remote_write/outbox.h"

#include <algorithm>
#include <bit>
#include <random>

#include "components/prometheus/remote_write/snappy_writer.h"

namespace alloy::prometheus::remote_write {
namespace {

// A run of series is at most one of so many parts of a request, which may stay so much smaller than
// it could be. Longer runs repeat more of themselves, and need less from the request.
constexpr size_t run_share = 4;
// Shorter ones are not worth it.
constexpr size_t run_size_min = 16;
constexpr size_t run_size_max = 500;
// Lanes get series in stretches of slots, and enough of them for about equal shares.
constexpr size_t stretches_per_lane = 64;
constexpr size_t stretch_max = 2048;
// More than there are threads that write at the same time.
constexpr size_t encoded_runs_kept = 16;

size_t run_size(const EncodingSettings& settings) {
  return std::min(run_size_max, settings.samples_max / run_share);
}

size_t capacity_for(size_t samples_max) {
  return std::clamp<size_t>(samples_max * 512, 64 << 10, 16 << 20);
}

}  // namespace

class Outbox::Lane final : public outgoing::OpenRequest {
 public:
  Lane(queue::OpenBatch::Options options, const EncodingSettings& settings, LabelPool& pool)
      : OpenRequest(std::move(options)),
        writer(make_request_writer(settings.protocol, pool)),
        runs(run_size(settings)),
        settings_(settings) {}

  size_t items() const { return info_.counts[0] + info_.counts[1] + info_.counts[2]; }
  // These items of one time were written.
  void count(const queue::Counts& written, int64_t timestamp_ms) {
    for (size_t kind = 0; kind < written.size(); ++kind) {
      info_.counts[kind] += static_cast<uint32_t>(written[kind]);
    }
    info_.time_min = std::min(info_.time_min, timestamp_ms);
    info_.time_max = std::max(info_.time_max, timestamp_ms);
  }
  // Returns the required size of the file for the refused item.
  size_t bytes_wanted() const { return 2 * writer->bytes_wanted() + envelope_; }

  const std::unique_ptr<RequestWriter> writer;
  SeriesRuns runs;
  std::vector<Sample> samples;  // The samples of the current batch, which are written as runs.
  // The metadata of each sample; empty if none is known.
  std::vector<const FamilyMetadata*> metadata;

 private:
  void start() override {
    info_.format = settings_.protocol == Protocol::v2 ? format_v2 : format_v1;
    if (settings_.tenants) {
      info_.format |= format_has_tenant;
      envelope_ = outgoing::write_envelope(tenant(), batch_.bytes());
    }
    writer->start(batch_.bytes().subspan(envelope_));
  }
  size_t flush() override {
    const size_t used = envelope_ + writer->flush();
    info_.unpacked_bytes = writer->unpacked();
    return used;
  }
  outgoing::Pack finish() override {
    return [protocol = settings_.protocol, envelope = envelope_](
               std::span<char> bytes, const queue::RecordInfo& info,
               outgoing::PackingSpace& space) -> std::string_view {
      const std::string_view request =
          finish_request(protocol, bytes.subspan(envelope), bytes.size() - envelope,
                         info.unpacked_bytes, space.packed);
      if (envelope == 0) return request;
      return space.merged.assign(bytes.data(), envelope).append(request);
    };
  }

  const EncodingSettings& settings_;
  size_t envelope_ = 0;  // The size of the header with the tenant.
};

Outbox::Outbox(Options options, EncodingSettings settings)
    : outgoing::Outbox({.log = std::move(options.log),
                        .clock = options.clock,
                        .logger = std::move(options.logger),
                        .files = options.files,
                        .capacity = capacity_for(settings.samples_max),
                        .wait_max = settings.batch_deadline,
                        .generation = std::random_device()()}),
      store_(options.store),
      settings_(std::move(settings)),
      transforms_(!settings_.external_labels.empty() ||
                  (settings_.relabel_rules && !settings_.relabel_rules->empty())),
      runs_(run_size(settings_)),
      encoded_runs_(encoded_runs_kept, options.clock),
      cache_(options.store) {
  std::vector<Label> extra;
  for (const auto& [name, value] : settings_.external_labels) extra.push_back({name, value});
  cache_.reset(settings_.relabel_rules, LabelSet(std::move(extra)), RelabelCache::Unlabelled::kept);
  if (settings_.tenants) tenants_.emplace(store_, *settings_.tenants);
}

Outbox::~Outbox() = default;

std::unique_ptr<outgoing::OpenRequest> Outbox::make_request(queue::OpenBatch::Options options) {
  return std::make_unique<Lane>(std::move(options), settings_, store_.pool());
}

// The series to write, and for whom; null: it is dropped, and counted.
const Series* Outbox::transform(const Series& series, size_t kind,
                                const outgoing::TenantPointer*& tenant) {
  tenant = &nobody_;
  const Series* result = transforms_ ? cache_.find(series) : &series;
  if (result == nullptr) {
    ++dropped_.by_relabelling[kind];
    return nullptr;
  }
  if (!tenants_) return result;
  const auto found = tenants_->find(*result);
  if (!found) {
    ++dropped_.by_tenant[kind];
    return nullptr;
  }
  tenant = found->tenant;
  return found->series;
}

Outbox::Lane& Outbox::lane_of(const Series& series, const outgoing::TenantPointer& tenant) {
  return static_cast<Lane&>(find(tenant, series.slot() >> stretch_bits_));
}

// Series with neighbouring slots are mostly from one target. If they share a lane, fewer requests
// need the texts of their labels. The order of a series is only kept while it stays in its lane, so
// the stretches change together with the number of lanes, and never by themselves.
void Outbox::adapt_to_lanes() {
  const size_t series = runs_.clear();  // Each of several lanes has runs of its own.
  if (std::exchange(lanes_known_, lane_count()) == 1) series_known_ = series;
  has_one_lane_.store(lanes_known_ == 1, std::memory_order_relaxed);
  const size_t stretch = series_known_ / (lanes_known_ * stretches_per_lane);
  stretch_bits_ =
      static_cast<size_t>(std::bit_width(std::clamp<size_t>(stretch, 1, stretch_max))) - 1;
}

// Adds one item; a request that is full (or can't take it any more) is finished first.
template <class Item>
bool Outbox::write(size_t kind, const Item& item, const Series& series,
                   const outgoing::TenantPointer& tenant, const Extras& extras) {
  Lane& lane = lane_of(series, tenant);
  if (!lane.writer->add(item, series, extras)) {
    seal(lane);
    if (!lane.writer->add(item, series, extras)) {
      enlarge(lane, lane.bytes_wanted());
      if (!lane.writer->add(item, series, extras)) return false;
    }
  }
  queue::Counts written = {};
  written[kind] = 1;
  written[exemplars_count] += extras.exemplars.size();
  count(lane, written, item.timestamp_ms);
  return true;
}

void Outbox::count(Lane& lane, const queue::Counts& written, int64_t timestamp_ms) {
  note(lane);
  lane.count(written, timestamp_ms);
  if (written[samples_count] + written[histograms_count] > 0) {
    newest_timestamp_ms_ = std::max(newest_timestamp_ms_, timestamp_ms);
  }
  if (lane.items() >= settings_.samples_max) seal(lane);
}

// Samples of a source, divided into runs, and the encoded form of the known ones.
struct Outbox::Encoded {
  std::shared_ptr<SourceRuns> source;
  std::unique_lock<std::mutex> lock;  // On the source.
  scrape::BufferPool<EncodedRuns>::Lease runs;
  Labels labels;             // Whether the samples have been relabelled.
  std::vector<Sample> sent;  // The relabelled samples of a run.
};

// Tells whether the source probably sends the same series again, and nothing else with them.
bool Outbox::has_runs(const MetricBatch& batch) const {
  const bool has_attachments =
      settings_.protocol == Protocol::v2 &&
      (!batch.created.empty() || (settings_.send_exemplars && !batch.exemplars.empty()));
  return batch.source != nullptr && !batch.samples.empty() && !has_attachments && !tenants_ &&
         run_size(settings_) >= run_size_min;
}

Outbox::Encoded Outbox::encode(SeriesRuns& runs, const void* source,
                               std::span<const Sample> samples, Labels labels) {
  const std::shared_ptr<SourceRuns> found = runs.find(source, samples.size());
  Encoded encoded{found, std::unique_lock(found->mutex()), encoded_runs_.borrow(), labels, {}};
  encoded.runs->clear();
  found->begin();
  while (!samples.empty()) {
    SeriesRun& run = found->next(samples);
    if (!encode_run(run, samples.first(run.size()), encoded)) encoded.runs->add_unencoded();
    samples = samples.subspan(run.size());
  }
  return encoded;
}

bool Outbox::encode_run(SeriesRun& run, std::span<const Sample> samples, Encoded& encoded) {
  if (encoded.labels == Labels::as_received) {
    // The rules have been applied to these series before.
    if (run.sent.size() != run.size()) return false;
    encoded.sent.clear();
    for (size_t i = 0; i < samples.size(); ++i) {
      const Series* series = run.sent.at(i);
      if (series == nullptr) continue;
      encoded.sent.push_back({series, samples[i].timestamp_ms, samples[i].value});
    }
    const bool is_described = !run.families.empty();
    if (encoded.sent.empty() || (is_described && encoded.sent.size() < run.size())) return false;
    samples = encoded.sent;
  }
  return remote_write::encode_run(settings_.protocol, store_.pool(), run, samples, *encoded.runs);
}

void Outbox::receive(const MetricBatch& batch) {
  // Several threads can do this at the same time, so as much as possible is done here.
  std::optional<Encoded> encoded;
  if (has_one_lane_.load(std::memory_order_relaxed) && has_runs(batch)) {
    const Labels labels = transforms_ ? Labels::as_received : Labels::as_sent;
    encoded.emplace(encode(runs_, batch.source, batch.samples, labels));
  }
  take(nullptr, [&] {
    if (settings_.protocol == Protocol::v2) {
      metadata_.learn(batch.metadata);
      extras_.begin(batch, metadata_,
                    settings_.send_exemplars ? BatchExtras::Exemplars::attached
                                             : BatchExtras::Exemplars::ignored);
    }
    if (lane_count() != lanes_known_) adapt_to_lanes();
    add_samples(batch, encoded ? &*encoded : nullptr);
    add_histograms(batch);
    add_exemplars(batch);
    if (tenants_) tenants_->sweep(false);
    if (transforms_) cache_.sweep(false);
  });
}

void Outbox::add_samples(const MetricBatch& batch, Encoded* encoded) {
  const bool is_described = !metadata_.empty();
  if (encoded != nullptr && lane_count() == 1) {
    Lane& lane = lane_of(*batch.samples.front().series, nobody_);
    if (is_described) {
      for (const Sample& sample : batch.samples) {
        lane.metadata.push_back(metadata_.find(*sample.series));
      }
    }
    write_runs(lane, *encoded, batch.samples);
    return;
  }
  const bool as_runs = has_runs(batch);
  // Series lie all over the memory: fetched some samples ahead.
  constexpr size_t ahead = 8;
  for (size_t i = 0; i < batch.samples.size(); ++i) {
    const Sample& sample = batch.samples[i];
    if (i + ahead < batch.samples.size()) {
      const auto* next = reinterpret_cast<const char*>(batch.samples[i + ahead].series);
      __builtin_prefetch(next);
      __builtin_prefetch(next + 64);
    }
    const outgoing::TenantPointer* tenant = nullptr;
    const Series* series = transform(*sample.series, samples_count, tenant);
    if (series == nullptr) continue;
    if (as_runs) {
      Lane& lane = lane_of(*series, *tenant);
      lane.samples.push_back({series, sample.timestamp_ms, sample.value});
      if (is_described) lane.metadata.push_back(metadata_.find(*sample.series));
    } else {
      write(samples_count, sample, *series, *tenant,
            extras_.find(*sample.series, sample.timestamp_ms));
    }
    if (!is_stale_marker(sample.value)) continue;
    if (tenants_) tenants_->forget(transforms_ ? *cache_.find(*sample.series) : *sample.series);
    if (transforms_) cache_.forget(*sample.series);
  }
  if (!as_runs) return;
  for (const auto& request : open_requests()) {
    auto& lane = static_cast<Lane&>(*request);
    if (lane.samples.empty()) continue;
    Encoded runs = encode(lane.runs, batch.source, lane.samples, Labels::as_sent);
    write_runs(lane, runs, lane.samples);
    lane.samples.clear();
  }
}

// Known runs are joined with the request, the series of the others written one by one.
void Outbox::write_runs(Lane& lane, Encoded& encoded, std::span<const Sample> samples) {
  size_t begin = 0;
  for (size_t i = 0; i < encoded.source->count(); ++i) {
    SeriesRun& run = encoded.source->at(i);
    std::span<const FamilyMetadata* const> metadata = lane.metadata;
    if (!metadata.empty()) metadata = metadata.subspan(begin, run.size());
    const auto now = samples.subspan(begin, run.size());
    if (!run.describe(metadata) || !write_run(lane, run, encoded.runs->at(i))) {
      write_each(run, now, metadata, encoded.labels);
    }
    begin += run.size();
    if (encoded.labels == Labels::as_sent) continue;
    for (const Sample& sample : now) {
      if (!is_stale_marker(sample.value)) continue;
      cache_.forget(*sample.series);
      // The run won't come again, and its packed form names labels that may end now.
      run.sent = {};
      run.unpack();
    }
  }
  lane.metadata.clear();
}

void Outbox::write_each(SeriesRun& run, std::span<const Sample> samples,
                        std::span<const FamilyMetadata* const> metadata, Labels labels) {
  SentSeries sent(store_);
  for (size_t i = 0; i < samples.size(); ++i) {
    const Sample& sample = samples[i];
    const Series* series = sample.series;
    if (labels == Labels::as_received) {
      const outgoing::TenantPointer* tenant = nullptr;
      series = transform(*sample.series, samples_count, tenant);
      sent.add(series);
    }
    if (series == nullptr) continue;
    write(samples_count, sample, *series, nobody_,
          {.metadata = metadata.empty() ? nullptr : metadata[i]});
  }
  run.sent = std::move(sent);
}

bool Outbox::write_run(Lane& lane, const SeriesRun& run, const EncodedRun& encoded) {
  if (encoded.bytes.empty()) return false;
  if (lane.items() + encoded.samples > settings_.samples_max) seal(lane);
  if (!lane.writer->add(run, encoded)) return false;
  dropped_.by_relabelling[samples_count] += run.size() - encoded.samples;
  queue::Counts written = {};
  lane.count(written, encoded.time_min_ms);
  written[samples_count] = encoded.samples;
  count(lane, written, encoded.time_max_ms);
  return true;
}

void Outbox::add_histograms(const MetricBatch& batch) {
  if (!settings_.send_native_histograms) return;
  for (const HistogramSample& sample : batch.histograms) {
    const outgoing::TenantPointer* tenant = nullptr;
    const Series* series = transform(*sample.series, histograms_count, tenant);
    if (series == nullptr) continue;
    if (settings_.protocol == Protocol::v1 && sample.histogram->uses_custom_buckets()) {
      ++dropped_.custom_bucket_histograms;
    } else {
      write(histograms_count, sample, *series, *tenant,
            extras_.find(*sample.series, sample.timestamp_ms));
    }
  }
}

void Outbox::add_exemplars(const MetricBatch& batch) {
  if (!settings_.send_exemplars || batch.exemplars.empty()) return;
  const auto add = [&](const Exemplar& exemplar) {
    const outgoing::TenantPointer* tenant = nullptr;
    const Series* series = transform(*exemplar.series, exemplars_count, tenant);
    if (series != nullptr) write(exemplars_count, exemplar, *series, *tenant, {});
  };
  if (settings_.protocol == Protocol::v2) {
    for (const Exemplar* exemplar : extras_.left_over()) add(*exemplar);
  } else {
    for (const Exemplar& exemplar : batch.exemplars) add(exemplar);
  }
}

void Outbox::sweep() {
  runs_.sweep();
  encoded_runs_.tidy();
  for (const auto& request : open_requests()) static_cast<Lane&>(*request).runs.sweep();
  if (transforms_) cache_.sweep(true);
  if (tenants_) tenants_->sweep(true);
}

Outbox::Dropped Outbox::dropped() const {
  const std::lock_guard lock(mutex());
  return dropped_;
}

int64_t Outbox::newest_timestamp_ms() const {
  const std::lock_guard lock(mutex());
  return newest_timestamp_ms_;
}

bool finish_open_request(std::span<const char> bytes, queue::RecordInfo& info,
                         std::string& payload) {
  const std::string_view left(bytes.data(), bytes.size());
  std::string block(open_envelope(left, info).request);
  const Protocol protocol = protocol_of(info);
  if (protocol == Protocol::v1 && block.size() < SnappyWriter::preamble_bytes) return false;
  std::string scratch;
  const std::string_view request =
      finish_request(protocol, block, block.size(), info.unpacked_bytes, scratch);
  if (count_items(request, protocol) != info.total()) return false;
  payload.assign(left.substr(0, left.size() - block.size()));
  payload += request;
  return true;
}

}  // namespace alloy::prometheus::remote_write

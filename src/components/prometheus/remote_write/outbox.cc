#include "components/prometheus/remote_write/outbox.h"

#include <algorithm>
#include <set>

#include "components/prometheus/remote_write/encoding/snappy_writer.h"
#include "signals/batch_target.h"
#include "signals/metrics/series_grouping.h"

namespace alloy::prometheus::remote_write {
namespace {

// A pre-encoded sequence of series fills at most 1/run_share of a request, which may thus stay that
// far below its limit. Longer ones compress better on their own, and need less from the request.
constexpr size_t run_share = 4;
// Shorter runs of series aren't worth encoding in advance.
constexpr size_t run_size_min = 16;
constexpr size_t run_size_max = 500;
// The pool keeps more buffers than there are threads that write at the same time.
constexpr size_t encoded_runs_kept = 16;

size_t run_size(const EncodingSettings& settings) {
  return std::min(run_size_max, settings.samples_max / run_share);
}

size_t capacity_for(size_t samples_max) {
  return std::clamp<size_t>(samples_max * 512, 64 << 10, 16 << 20);
}

// The series of a classic histogram or a summary have the family's name with a suffix.
std::string_view family_of(std::string_view name, FamilyType type, bool has_suffix) {
  const bool has_parts = type == FamilyType::histogram || type == FamilyType::gauge_histogram ||
                         type == FamilyType::summary;
  return has_parts && has_suffix ? name.substr(0, name.rfind('_')) : name;
}

const Series* first_series_of(const MetricBatch& batch) {
  return !batch.samples.empty()      ? batch.samples.front().series
         : !batch.histograms.empty() ? batch.histograms.front().series
         : !batch.exemplars.empty()  ? batch.exemplars.front().series
                                     : nullptr;
}

uint64_t sender_of(const Series& series, const SeriesStore& store) {
  const Label labels[] = {{"instance", store.label(series, "instance")},
                          {"job", store.label(series, "job")}};
  return stable_hash(labels);
}

// Backends accept or refuse a request as a whole. Mimir and Cortex assume that all its series are
// from the first one's replica, and Prometheus refuses it for one out-of-order sample. So only
// batches with the same origin share a request, and totals don't depend on other senders.
uint64_t origin_of(const MetricBatch& batch, const SeriesStore& store,
                   const ReplicaLabels& replicas) {
  constexpr uint64_t no_replica = 0;
  constexpr uint64_t aggregation = 1;
  if (current_batch_facts().is_aggregated) return aggregation;
  // Staleness markers of gauges that a new rule replaces may race with another process's samples.
  const uint64_t markers = current_batch_facts().has_new_rules ? 2 : 0;
  const Series* const first = first_series_of(batch);
  if (first == nullptr) return no_replica;
  const auto& [default_label, operator_label] = usual_replica_labels;
  for (const std::string_view name :
       {std::string_view(replicas.replica), default_label, operator_label}) {
    const Label replica{name, store.label(*first, name)};
    if (replica.value.empty()) continue;
    const Label sender[] = {{"cluster", store.label(*first, replicas.cluster)}, replica};
    return stable_hash(sender) + markers;
  }
  return no_replica + markers;
}

}  // namespace

class Outbox::Lane final : public outgoing::OpenRequest {
 public:
  Lane(queue::OpenBatch::Options options, const EncodingSettings& settings, LabelPool& pool)
      : OpenRequest(std::move(options)),
        writer(make_request_writer(settings.protocol, pool)),
        settings_(settings) {}

  size_t items() const { return info_.counts[0] + info_.counts[1] + info_.counts[2]; }
  // Counts written items that share one timestamp.
  void count(const queue::Counts& written, int64_t timestamp_ms) {
    for (size_t kind = 0; kind < written.size(); ++kind) {
      info_.counts[kind] += static_cast<uint32_t>(written[kind]);
    }
    info_.time_min = std::min(info_.time_min, timestamp_ms);
    info_.time_max = std::max(info_.time_max, timestamp_ms);
  }
  // Returns the required size of the file for the refused item.
  size_t bytes_wanted() const { return 2 * writer->bytes_wanted() + envelope_; }
  // Adds a family's metadata. Each request repeats it, so it may fill only half of a request.
  void describe(std::string_view family, const FamilyMetadata& metadata) {
    const size_t bytes = family.size() + metadata.help.size() + metadata.unit.size();
    if (described_bytes_ + bytes > capacity_for(settings_.samples_max) / 2 ||
        described_.contains(family))
      return;
    described_.emplace(family);
    described_bytes_ += bytes;
    writer->add_family(family, metadata);
  }

  const std::unique_ptr<RequestWriter> writer;
  uint64_t origin = 0;

 private:
  void start() override {
    info_.format = settings_.protocol == Protocol::v2 ? format_v2 : format_v1;
    if (settings_.tenants) {
      info_.format |= format_has_tenant;
      envelope_ = outgoing::write_envelope(tenant(), batch_.bytes());
    }
    writer->start(batch_.bytes().subspan(envelope_));
    described_.clear();
    described_bytes_ = 0;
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
  size_t envelope_ = 0;                           // The size of the header with the tenant.
  std::set<std::string, std::less<>> described_;  // The families with metadata in this request.
  size_t described_bytes_ = 0;
};

Outbox::Outbox(Options options, EncodingSettings settings)
    : outgoing::Outbox({.log = std::move(options.log),
                        .clock = options.clock,
                        .logger = std::move(options.logger),
                        .files = options.files,
                        .capacity = capacity_for(settings.samples_max),
                        .wait_max = settings.batch_deadline}),
      store_(options.store),
      settings_(std::move(settings)),
      transforms_(!settings_.external_labels.empty() ||
                  (settings_.relabel_rules && !settings_.relabel_rules->empty())),
      encoded_runs_(encoded_runs_kept, options.clock),
      series_runs_(run_size(settings_)),
      cache_(options.store, {.when_short = RelabelCache::WhenShort::forget}) {
  std::vector<Label> extra;
  for (const auto& [name, value] : settings_.external_labels) extra.push_back({name, value});
  cache_.reset(settings_.relabel_rules, LabelSet(std::move(extra)), RelabelCache::Unlabelled::kept);
  if (settings_.tenants) tenants_.emplace(store_, *settings_.tenants);
}

Outbox::~Outbox() = default;

std::unique_ptr<outgoing::OpenRequest> Outbox::make_request(queue::OpenBatch::Options options) {
  return std::make_unique<Lane>(std::move(options), settings_, store_.pool());
}

// Each series is written before the next is relabelled, so a batch needs no room for all results.
const Series* Outbox::relabel(const Series& series) {
  if (!transforms_) return &series;
  if (cache_.has_much_passing()) release_results();
  return cache_.find(series);
}

void Outbox::release_results() {
  for (const SeriesRef& result : cache_.end_batch().passing)
    if (tenants_) tenants_->forget(*result);
  if (tenants_) tenants_->sweep(false);
  cache_.sweep(false);
}

// Returns the series to write, and sets its tenant. Counts a dropped one and returns null.
const Series* Outbox::transform(const Series& series, size_t kind,
                                const outgoing::TenantPointer*& tenant) {
  tenant = &nobody_;
  const Series* result = relabel(series);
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

// One open request per tenant is enough, because the sender detects requests with a common series.
Outbox::Lane& Outbox::lane_of(const outgoing::TenantPointer& tenant) {
  auto& lane = static_cast<Lane&>(find(tenant, 0));
  if (std::exchange(lane.origin, origin_) != origin_ && lane.items() > 0) seal(lane);
  return lane;
}

// Adds one item; a request that is full (or can't take it any more) is finished first.
template <class Item>
bool Outbox::write(size_t kind, const Item& item, const Series& series,
                   const outgoing::TenantPointer& tenant, const Extras& extras) {
  Lane& lane = lane_of(tenant);
  if (!lane.writer->add(item, series, extras)) {
    seal(lane);
    if (!lane.writer->add(item, series, extras)) {
      enlarge(lane, lane.bytes_wanted());
      if (!lane.writer->add(item, series, extras)) return false;
    }
  }
  if (settings_.send_metadata && extras.metadata != nullptr) {
    const bool has_suffix = kind == samples_count && store_.label(series, "quantile").empty();
    lane.describe(
        family_of(store_.label(series, metric_name_label), extras.metadata->type, has_suffix),
        *extras.metadata);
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

// The groups of consecutive series in a source's samples, and the cached encoding of known ones.
struct Outbox::Encoded {
  SourceRuns& source;
  scrape::BufferPool<EncodedRuns>::Lease runs;
  std::vector<Sample> sent = {};  // Relabelled samples of one group of series.
};

// Tells whether the source probably sends the same series again, and nothing else with them.
bool Outbox::has_runs(const MetricBatch& batch) const {
  const bool has_attachments =
      settings_.send_metadata ||
      (settings_.protocol == Protocol::v2 &&
       (!batch.created.empty() || (settings_.send_exemplars && !batch.exemplars.empty())));
  return batch.source != nullptr && !batch.samples.empty() && !has_attachments &&
         !settings_.tenants && run_size(settings_) >= run_size_min;
}

Outbox::Encoded Outbox::encode(const MetricBatch& batch, SourceRuns& source) {
  Encoded encoded{source, encoded_runs_.borrow()};
  encoded.runs->clear();
  source.begin();
  for (std::span<const Sample> samples = batch.samples; !samples.empty();) {
    SeriesRun& run = source.next(samples);
    if (!encode_run(run, samples.first(run.size()), encoded)) encoded.runs->add_unencoded();
    samples = samples.subspan(run.size());
  }
  return encoded;
}

bool Outbox::encode_run(SeriesRun& run, std::span<const Sample> samples, Encoded& encoded) {
  if (transforms_) {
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
  if (!has_runs(batch)) return write_batch(batch, nullptr);
  // Several threads can encode at once, so as much as possible is done before write_batch().
  const auto source = series_runs_.find(batch.source);
  const MutexLock lock(source->mutex);
  Encoded encoded = encode(batch, source->runs);
  write_batch(batch, &encoded);
}

// `encoded` holds the batch's pre-encoded sequences of series, or is null if there are none.
void Outbox::write_batch(const MetricBatch& batch, Encoded* encoded) {
  take(batch.delivery, [&] {
    mutex_.assume_held();
    origin_ = origin_of(batch, store_, settings_.replicas);
    if (const Series* first = settings_.keeps_senders_apart ? first_series_of(batch) : nullptr)
      origin_ += turns_.origin_of(sender_of(*first, store_), *log(), clock().steady());
    if (const bool is_v2 = settings_.protocol == Protocol::v2; is_v2 || settings_.send_metadata) {
      metadata_.learn(batch.metadata);
      extras_.begin(batch, metadata_,
                    is_v2 && settings_.send_exemplars ? BatchExtras::Exemplars::attached
                                                      : BatchExtras::Exemplars::ignored);
    }
    if (encoded != nullptr) {
      write_runs(batch.samples, *encoded);
    } else {
      add_samples(batch);
    }
    add_histograms(batch);
    add_exemplars(batch);
    release_results();
  });
}

// Items keep their order, unless the outbox is crowded: then they are grouped by tenant.
template <class Item, class Add>
void Outbox::add_each(std::span<const Item> items, Add add) {
  // Series lie all over the memory, so they are fetched some items ahead.
  constexpr size_t ahead = 8;
  for (; !items.empty() && !(tenants_ && is_crowded()); items = items.subspan(1)) {
    if (ahead < items.size()) {
      const auto* next = reinterpret_cast<const char*>(items[ahead].series);
      __builtin_prefetch(next);
      __builtin_prefetch(next + 64);
    }
    add(items.front());
  }
  std::vector<std::pair<const outgoing::Tenant*, const Item*>> rest;
  for (const Item& item : items) {
    const Series* const series = relabel(*item.series);
    const auto found = series != nullptr ? tenants_->find(*series) : std::nullopt;
    rest.emplace_back(found ? found->tenant->get() : nullptr, &item);
  }
  std::ranges::sort(rest);
  for (const auto& [tenant, item] : rest) add(*item);
}

void Outbox::add_samples(const MetricBatch& batch) {
  add_each(batch.samples, [this](const Sample& sample) {
    mutex_.assume_held();
    const outgoing::TenantPointer* tenant = nullptr;
    const Series* series = transform(*sample.series, samples_count, tenant);
    if (series == nullptr) return;
    write(samples_count, sample, *series, *tenant,
          extras_.find(*sample.series, sample.timestamp_ms));
    if (!is_stale_marker(sample.value)) return;
    if (tenants_) tenants_->forget(transforms_ ? *cache_.find(*sample.series) : *sample.series);
    if (transforms_) cache_.forget(*sample.series);
  });
}

void Outbox::write_runs(std::span<const Sample> samples, Encoded& encoded) {
  for (size_t i = 0; i < encoded.source.count(); ++i) {
    SeriesRun& run = encoded.source.at(i);
    write_run(run, samples.first(run.size()), encoded.runs->at(i));
    samples = samples.subspan(run.size());
  }
}

// Adds a known run to the request as a whole. Other runs are written series by series.
void Outbox::write_run(SeriesRun& run, std::span<const Sample> samples, const EncodedRun& encoded) {
  run_metadata_.clear();
  if (!metadata_.empty()) {
    for (const Sample& sample : samples) run_metadata_.push_back(metadata_.find(*sample.series));
  }
  Lane& lane = lane_of(nobody_);
  if (!run.describe(run_metadata_) || !join(lane, run, encoded)) write_each(run, samples);
  if (!metadata_.empty()) run.metadata_owner = metadata_.owner();
  if (!transforms_) return;
  for (const Sample& sample : samples) {
    if (!is_stale_marker(sample.value)) continue;
    cache_.forget(*sample.series);
    // This run of series won't recur, and its packed form refers to labels that may now be freed.
    run.sent = {};
    run.unpack();
  }
}

void Outbox::write_each(SeriesRun& run, std::span<const Sample> samples) {
  SentSeries sent(store_);
  bool keeps_results = transforms_;  // The cache couldn't free large results that a run keeps.
  for (size_t i = 0; i < samples.size(); ++i) {
    const Sample& sample = samples[i];
    const outgoing::TenantPointer* tenant = nullptr;
    const Series* series = transform(*sample.series, samples_count, tenant);
    keeps_results = keeps_results && !cache_.is_large(*sample.series);
    if (keeps_results) sent.add(series);
    if (series == nullptr) continue;
    write(samples_count, sample, *series, nobody_,
          {.metadata = run_metadata_.empty() ? nullptr : run_metadata_[i]});
  }
  run.sent = keeps_results ? std::move(sent) : SentSeries();
  if (transforms_ && !keeps_results) run.unpack();
}

// Appends an encoded run to the lane's request. If it returns false, nothing was written.
bool Outbox::join(Lane& lane, const SeriesRun& run, const EncodedRun& encoded) {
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
  add_each(batch.histograms, [this](const HistogramSample& sample) {
    mutex_.assume_held();
    const outgoing::TenantPointer* tenant = nullptr;
    const Series* series = transform(*sample.series, histograms_count, tenant);
    if (series == nullptr) return;
    if (settings_.protocol == Protocol::v1 && !settings_.send_custom_buckets &&
        sample.histogram->uses_custom_buckets()) {
      ++dropped_.custom_bucket_histograms;
    } else {
      write(histograms_count, sample, *series, *tenant,
            extras_.find(*sample.series, sample.timestamp_ms));
    }
  });
}

void Outbox::add_exemplars(const MetricBatch& batch) {
  if (!settings_.send_exemplars || batch.exemplars.empty()) return;
  const auto add = [&](const Exemplar& exemplar) {
    mutex_.assume_held();
    const outgoing::TenantPointer* tenant = nullptr;
    const Series* series = transform(*exemplar.series, exemplars_count, tenant);
    if (series != nullptr) write(exemplars_count, exemplar, *series, *tenant, {});
  };
  if (settings_.protocol == Protocol::v2) {
    for (const Exemplar* exemplar : extras_.left_over()) add(*exemplar);
  } else {
    add_each(batch.exemplars, add);
  }
}

void Outbox::sweep() {
  series_runs_.sweep();
  encoded_runs_.tidy();
  if (transforms_) cache_.sweep(true);
  if (tenants_) tenants_->sweep(true);
}

Outbox::Dropped Outbox::dropped() const {
  const MutexLock lock(mutex_);
  return dropped_;
}

int64_t Outbox::newest_timestamp_ms() const {
  const MutexLock lock(mutex_);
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

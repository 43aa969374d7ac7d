// Writes the samples for endpoints with equal encoding settings into requests.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "components/prometheus/remote_write/encoding/batch_extras.h"
#include "components/prometheus/remote_write/encoding/encoding_settings.h"
#include "components/prometheus/remote_write/encoding/request_reader.h"
#include "components/prometheus/remote_write/encoding/series_runs.h"
#include "components/prometheus/remote_write/sender_turns.h"
#include "components/prometheus/remote_write/tenant_table.h"
#include "components/prometheus/scrape/buffer_pool.h"
#include "components/shared/outgoing/outbox.h"
#include "signals/metrics/metric_batch.h"
#include "signals/relabel_cache.h"

namespace alloy::prometheus::remote_write {

class Outbox final : public outgoing::Outbox {
 public:
  struct Options {
    std::shared_ptr<queue::Log> log;
    SeriesStore& store;
    Clock& clock;
    Logger logger;
    queue::FileSystem* files = &queue::real_file_system();
  };
  // Counts data that never became part of a request.
  struct Dropped {
    queue::Counts by_relabelling = {};
    uint64_t custom_bucket_histograms = 0;  // Remote write 1.0 can't carry custom buckets.
    queue::Counts by_tenant = {};           // Series without a valid tenant.
  };

  Outbox(Options options, EncodingSettings settings);
  ~Outbox() override;

  // Stores the batch so that it survives a crash of the process. It is thread-safe.
  void receive(const MetricBatch& batch);

  Dropped dropped() const;
  int64_t newest_timestamp_ms() const;
  const EncodingSettings& settings() const { return settings_; }

 private:
  class Lane;

  std::unique_ptr<outgoing::OpenRequest> make_request(queue::OpenBatch::Options options) override;
  void sweep() override REQUIRES(mutex_);
  const Series* transform(const Series& series, size_t kind, const outgoing::TenantPointer*& tenant)
      REQUIRES(mutex_);
  const Series* relabel(const Series& series) REQUIRES(mutex_);
  void release_results() REQUIRES(mutex_);
  Lane& lane_of(const outgoing::TenantPointer& tenant) REQUIRES(mutex_);
  template <class Item>
  bool write(size_t kind, const Item& item, const Series& series,
             const outgoing::TenantPointer& tenant, const Extras& extras) REQUIRES(mutex_);
  void count(Lane& lane, const queue::Counts& written, int64_t timestamp_ms) REQUIRES(mutex_);
  struct Encoded;
  bool has_runs(const MetricBatch& batch) const;
  Encoded encode(const MetricBatch& batch, SourceRuns& source);
  bool encode_run(SeriesRun& run, std::span<const Sample> samples, Encoded& encoded);
  void write_batch(const MetricBatch& batch, Encoded* encoded);
  template <class Item, class Add>
  void add_each(std::span<const Item> items, Add add) REQUIRES(mutex_);
  void add_samples(const MetricBatch& batch) REQUIRES(mutex_);
  void write_runs(std::span<const Sample> samples, Encoded& encoded) REQUIRES(mutex_);
  void write_run(SeriesRun& run, std::span<const Sample> samples, const EncodedRun& encoded)
      REQUIRES(mutex_);
  bool join(Lane& lane, const SeriesRun& run, const EncodedRun& encoded) REQUIRES(mutex_);
  void write_each(SeriesRun& run, std::span<const Sample> samples) REQUIRES(mutex_);
  void add_histograms(const MetricBatch& batch) REQUIRES(mutex_);
  void add_exemplars(const MetricBatch& batch) REQUIRES(mutex_);

  SeriesStore& store_;
  const EncodingSettings settings_;
  const bool transforms_;
  const outgoing::TenantPointer nobody_ = std::make_shared<outgoing::Tenant>();
  scrape::BufferPool<EncodedRuns> encoded_runs_;
  SeriesRuns series_runs_;

  RelabelCache cache_ GUARDED_BY(mutex_);
  // The next two members are only used if metadata is sent.
  MetadataTable metadata_ GUARDED_BY(mutex_);
  BatchExtras extras_ GUARDED_BY(mutex_);
  // The metadata for each sample of a run; the list may be empty.
  std::vector<const FamilyMetadata*> run_metadata_ GUARDED_BY(mutex_);
  std::optional<TenantTable> tenants_ GUARDED_BY(mutex_);
  uint64_t origin_ GUARDED_BY(mutex_) = 0;  // The origin of the current batch.
  SenderTurns turns_ GUARDED_BY(mutex_);
  Dropped dropped_ GUARDED_BY(mutex_);
  int64_t newest_timestamp_ms_ GUARDED_BY(mutex_) = 0;
};

// Makes a record of a request that an earlier process left open.
bool finish_open_request(std::span<const char> bytes, queue::RecordInfo& info,
                         std::string& payload);

}  // namespace alloy::prometheus::remote_write

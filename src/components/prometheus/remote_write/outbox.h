// Writes the samples for endpoints with equal encoding settings into requests.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "components/prometheus/remote_write/batch_extras.h"
#include "components/prometheus/remote_write/encoding_settings.h"
#include "components/prometheus/remote_write/request_reader.h"
#include "components/prometheus/remote_write/tenant_table.h"
#include "components/prometheus/scrape/buffer_pool.h"
#include "components/shared/outgoing/outbox.h"
#include "signals/metric_batch.h"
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
    uint64_t custom_bucket_histograms = 0;  // Protocol 1.0 doesn't support these.
    queue::Counts by_tenant = {};           // Series without a valid tenant.
  };

  Outbox(Options options, EncodingSettings settings);
  ~Outbox() override;

  // From any thread. When it returns, the batch survives the process.
  void receive(const MetricBatch& batch);

  Dropped dropped() const;
  int64_t newest_timestamp_ms() const;
  const EncodingSettings& settings() const { return settings_; }

 private:
  class Lane;

  std::unique_ptr<outgoing::OpenRequest> make_request(queue::OpenBatch::Options options) override;
  void sweep() override;
  const Series* transform(const Series& series, size_t kind,
                          const outgoing::TenantPointer*& tenant);
  Lane& lane_of(const Series& series, const outgoing::TenantPointer& tenant);
  void adapt_to_lanes();
  template <class Item>
  bool write(size_t kind, const Item& item, const Series& series,
             const outgoing::TenantPointer& tenant, const Extras& extras);
  void count(Lane& lane, const queue::Counts& written, int64_t timestamp_ms);
  struct Encoded;
  bool has_runs(const MetricBatch& batch) const;
  enum class Labels : unsigned char { as_received, as_sent };
  Encoded encode(SeriesRuns& runs, const void* source, std::span<const Sample> samples,
                 Labels labels);
  bool encode_run(SeriesRun& run, std::span<const Sample> samples, Encoded& encoded);
  void add_samples(const MetricBatch& batch, Encoded* encoded);
  void write_runs(Lane& lane, Encoded& encoded, std::span<const Sample> samples);
  bool write_run(Lane& lane, const SeriesRun& run, const EncodedRun& encoded);
  void write_each(SeriesRun& run, std::span<const Sample> samples,
                  std::span<const FamilyMetadata* const> metadata, Labels labels);
  void add_histograms(const MetricBatch& batch);
  void add_exemplars(const MetricBatch& batch);

  SeriesStore& store_;
  const EncodingSettings settings_;
  const bool transforms_;
  const outgoing::TenantPointer nobody_ = std::make_shared<outgoing::Tenant>();
  SeriesRuns runs_;  // Of samples that are encoded before the lock is taken.
  scrape::BufferPool<EncodedRuns> encoded_runs_;
  std::atomic<bool> has_one_lane_ = true;
  // Guarded by the mutex, as the following.
  size_t lanes_known_ = 1;
  size_t series_known_ = 0;  // About how many there were when there last was one lane.
  size_t stretch_bits_ = 0;  // Slots that differ only in so many bits share a lane.
  RelabelCache cache_;
  MetadataTable metadata_;  // Only of protocol 2.0, as the following.
  BatchExtras extras_;
  std::optional<TenantTable> tenants_;
  Dropped dropped_;
  int64_t newest_timestamp_ms_ = 0;
};

// Makes a record of a request that an earlier process left open.
bool finish_open_request(std::span<const char> bytes, queue::RecordInfo& info,
                         std::string& payload);

}  // namespace alloy::prometheus::remote_write

// Writes items into a request. There is one class for each protocol.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "components/prometheus/remote_write/encoding/encoded_runs.h"
#include "components/prometheus/remote_write/encoding/series_runs.h"
#include "signals/metrics/metric_batch.h"
#include "wire/remote_write.h"

namespace alloy::prometheus::remote_write {

using Protocol = wire::RemoteWriteProtocol;

// The field number of the families' metadata in a 1.0 request, whose series are in field 1.
inline constexpr uint32_t metadata_1_field = 3;

// Additional data for a sample or histogram in protocol 2.0. Protocol 1.0 doesn't have it.
struct Extras {
  int64_t created_ms = 0;                    // The start time; 0 if it is unknown.
  const FamilyMetadata* metadata = nullptr;  // It is null if the metadata is unknown.
  std::span<const Exemplar* const> exemplars;
};

class RequestWriter {
 public:
  virtual ~RequestWriter() = default;

  // Begins a request in this block.
  virtual void start(std::span<char> block) = 0;

  // Each overload adds one TimeSeries, or returns false and writes none if the block is full. Items
  // name their series from before relabelling; `series` is the one to write.
  virtual bool add(const Sample& sample, const Series& series, const Extras& extras) = 0;
  virtual bool add(const HistogramSample& sample, const Series& series, const Extras& extras) = 0;
  virtual bool add(const Exemplar& exemplar, const Series& series, const Extras& extras) = 0;

  // Adds all samples of a run that encode_run() has encoded. If it returns false, nothing was
  // written, and the samples have to be added one by one.
  virtual bool add(const SeriesRun& run, const EncodedRun& encoded) = 0;

  // Adds the metadata of a family if the block has room. Protocol 2.0 has it in each series.
  virtual void add_family(std::string_view /*family*/, const FamilyMetadata&) {}

  // Completes the request in the block and returns its size.
  virtual size_t flush() = 0;
  // The size of the request before compression.
  virtual uint32_t unpacked() const = 0;
  // Returns the required size of the block for the refused item.
  virtual size_t bytes_wanted() const = 0;
};

// Encodes the samples of a run for any request of this protocol. A run that comes for the second
// time is packed first. Returns false if the samples have to be added one by one. Only the source's
// lock is needed.
bool encode_run(Protocol protocol, LabelPool& pool, SeriesRun& run, std::span<const Sample> samples,
                EncodedRuns& runs);

// Returns the compressed request, which lies in the block or in `scratch`. `used` is the result of
// flush(), and `unpacked` the uncompressed size.
std::string_view finish_request(Protocol protocol, std::span<char> block, size_t used,
                                uint32_t unpacked, std::string& scratch);

// The writer holds references to labels of this pool for as long as a request is open.
std::unique_ptr<RequestWriter> make_request_writer(Protocol protocol, LabelPool& pool);

}  // namespace alloy::prometheus::remote_write

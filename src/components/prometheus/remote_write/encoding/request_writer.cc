#include "components/prometheus/remote_write/encoding/request_writer.h"

#include "components/prometheus/remote_write/encoding/batch_writer.h"
#include "components/prometheus/remote_write/encoding/batch_writer_2.h"
#include "components/prometheus/remote_write/encoding/request_parts.h"

namespace alloy::prometheus::remote_write {

std::unique_ptr<RequestWriter> make_request_writer(Protocol protocol, LabelPool& pool) {
  if (protocol == Protocol::v2) return std::make_unique<BatchWriter2>(pool);
  return std::make_unique<BatchWriter>(pool);
}

bool encode_run(Protocol protocol, LabelPool& pool, SeriesRun& run, std::span<const Sample> samples,
                EncodedRuns& runs) {
  if (protocol == Protocol::v2) return BatchWriter2::encode(pool, run, samples, runs);
  return BatchWriter::encode(pool, run, samples, runs);
}

std::string_view finish_request(Protocol protocol, std::span<char> block, size_t used,
                                uint32_t unpacked, std::string& scratch) {
  // Requests of 1.0 are written in their compressed form.
  if (protocol == Protocol::v1) return SnappyWriter::finish(block, used, unpacked);
  return join_parts(block.first(used), unpacked, scratch);
}

}  // namespace alloy::prometheus::remote_write

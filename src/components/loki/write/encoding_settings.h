// Everything about an endpoint that changes what its queue holds. Endpoints with equal settings
// share one queue: a batch is encoded and compressed once for all of them.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/duration.h"

namespace alloy::loki::write {

struct EncodingSettings {
  std::map<std::string, std::string> external_labels;
  std::string tenant_id;         // The tenant of streams that have none.
  size_t batch_bytes = 1 << 20;  // The limit for a request's lines and metadata.
  Duration batch_wait = 1s;      // A request that is not full is sent after this time.
  size_t streams_max = 0;        // Streams per request; 0 means no limit.
  size_t lanes = 0;              // The number of independent requests; 0 leaves it to LaneChoice.
  // The maximum size of the compressed data in the queue; 0 means the queue's share of the disk.
  uint64_t capacity_bytes = 0;
  // If this isn't empty, a full queue drops new entries instead of holding up their source. Such an
  // endpoint has its own queue, and this names the endpoint.
  std::string drops_for;

  // The same number for equal settings, also in the next run of the program.
  uint64_t hash() const;
};

}  // namespace alloy::loki::write

// The additional data of a batch for requests that keep it with the samples (protocol 2.0): start
// timestamps, exemplars and metadata.
#pragma once

#include <vector>

#include "components/prometheus/remote_write/encoding/request_writer.h"
#include "components/prometheus/remote_write/metadata_table.h"

namespace alloy::prometheus::remote_write {

class BatchExtras {
 public:
  enum class Exemplars : unsigned char { ignored, attached };

  // Switches to another batch, which must stay alive while it is used.
  void begin(const MetricBatch& batch, MetadataTable& metadata, Exemplars exemplars);

  // Returns the extra data of a sample or histogram, valid until the next call. An exemplar goes
  // with the first sample of its series.
  const Extras& find(const Series& series, int64_t timestamp_ms) {
    if (is_plain_) [[likely]]
      return extras_;
    return look_up(series, timestamp_ms);
  }
  // Tells whether the batch has more than the metadata of series.
  bool has_attachments() const { return !created_.empty() || !exemplars_.empty(); }
  // Returns the exemplars that weren't attached to any sample or histogram.
  std::vector<const Exemplar*> left_over() const;

 private:
  struct Attachment {
    const Exemplar* exemplar;
    bool is_attached = false;
  };
  const Extras& look_up(const Series& series, int64_t timestamp_ms);

  bool is_plain_ = true;
  MetadataTable* metadata_ = nullptr;
  std::vector<const CreatedTimestamp*> created_;  // Sorted by series and time.
  std::vector<Attachment> exemplars_;             // Sorted by series.
  std::vector<const Exemplar*> found_;
  Extras extras_;
};

}  // namespace alloy::prometheus::remote_write

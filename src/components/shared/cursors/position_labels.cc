#include "components/shared/cursors/position_labels.h"

#include "wire/loki_push_reader.h"

namespace alloy {

std::optional<LabelSet> labels_of_position(const PositionKey& key) {
  if (key.labels == "{}") return LabelSet();
  LogBatchBuilder texts;
  std::vector<Label> labels;
  if (!wire::parse_stream_labels(key.labels, texts, labels) || describe(labels) != key.labels)
    return std::nullopt;
  return LabelSet::from_sorted(labels);
}

}  // namespace alloy

// Lists of metrics as compressed requests that are small enough for Datadog.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/exporter/datadog/payload.h"

namespace alloy::otelcol::exporter_datadog {

struct PayloadForm {
  std::string_view path;
  std::string_view content_type;
  // A body is the opening, the items with separators between them, and the closing.
  std::string_view opening;
  std::string_view separator;
  std::string_view closing;
  size_t bytes_max;         // The size limit of an uncompressed body.
  size_t packed_bytes_max;  // The size limit of a compressed body.
};

class PayloadPacker {
 public:
  PayloadPacker(const PayloadForm& form, OutputBudget& budget) : form_(form), budget_(budget) {}

  void add(std::string_view item);
  std::vector<Payload> take();

 private:
  void close();
  // Packs the items from `first` up to `last`, in halves if they are too large for one request.
  void pack(size_t first, size_t last);

  const PayloadForm form_;
  OutputBudget& budget_;
  std::string items_;         // The encoded items, each followed by a separator.
  std::vector<size_t> ends_;  // The end offset of each item.
  std::vector<Payload> payloads_;
};

}  // namespace alloy::otelcol::exporter_datadog

// Writes the documents of Elasticsearch's mapping modes.
#pragma once

#include <string>

#include "components/otelcol/shared/bulk/bulk_sender.h"

namespace alloy::otelcol::exporter_elasticsearch {

// A document's index. The other fields are only set for a data stream, which documents name.
struct Destination {
  std::string index;
  std::string type = {};
  std::string dataset = {};
  std::string name_space = {};
};

// The mode "otel" keeps the structure of OTLP.
std::string otel_document(const ItemOrigin& origin, const otlp::LogRecord& record,
                          const Destination& destination);
std::string otel_document(const ItemOrigin& origin, const otlp::Span& span,
                          const Destination& destination);
std::string otel_document(const ItemOrigin& origin, const otlp::Span& span,
                          const otlp::SpanEvent& event, const Destination& destination);

// The modes "none" and "raw" have flat fields. In "none", the names of attributes and events begin
// with "Attributes." and "Events.".
enum class Prefixes : unsigned char { with, without };
std::string flat_document(const ItemOrigin& origin, const otlp::LogRecord& record,
                          const Destination& destination, Prefixes prefixes, OutputBudget& budget);
std::string flat_document(const ItemOrigin& origin, const otlp::Span& span,
                          const Destination& destination, Prefixes prefixes, OutputBudget& budget);

}  // namespace alloy::otelcol::exporter_elasticsearch

// Sends metrics of any content through otelcol.exporter.prometheus_endpoint. A scraper must be able
// to read the whole page in each format, because one bad line would cost it all the others. The
// first byte chooses the naming.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string>
#include <vector>

#include "components/otelcol/exporter/prometheus_endpoint/page.h"
#include "components/otelcol/exporter/prometheus_endpoint/served_series.h"
#include "signals/otlp/batch.h"
#include "wire/exposition.h"
#include "wire/protobuf_exposition.h"

namespace alloy::served_page_fuzz {
namespace {

using namespace otelcol::exporter_prometheus_endpoint;
using wire::TextFormat;

void check_page(ServedSeries& served, TextFormat format, bool escapes_names) {
  const PageStyle style{.is_protobuf = format == TextFormat::protobuf,
                        .is_open_metrics = format == TextFormat::open_metrics,
                        .has_timestamps = true,
                        .escapes_names = escapes_names};
  Page pieces(served, style);
  std::string page = pieces.next_piece();
  while (!pieces.is_done()) page += pieces.next_piece();
  if (format == TextFormat::prometheus) wire::ExpositionParser::with_last_newline(page);
  if (format == TextFormat::protobuf) {
    std::string text;
    std::vector<wire::NativeLine> natives;
    if (!wire::write_as_text(page, wire::NativeHistograms::alone, text, natives)) std::abort();
    page = std::move(text);
  }
  using Entry = wire::ExpositionParser::Entry;
  wire::ExpositionParser parser(page, format);
  for (Entry entry = parser.next(); entry != Entry::end; entry = parser.next())
    if (entry == Entry::failed) std::abort();
}

void run(uint8_t choice, std::string encoded) {
  if (!otlp::check_and_repair(otlp::Signal::metrics, encoded)) return;
  const Naming naming{.adds_suffixes = (choice & 1) != 0, .keeps_characters = (choice & 2) != 0};
  ManualClock clock;
  ServedSeries served(clock, {}, nullptr);
  ServedSeries::Dropped dropped;
  served.set_expiration(1min);
  auto read = read_points({.signal = otlp::Signal::metrics, .encoded = encoded},
                          {.naming = naming, .has_resource_labels = (choice & 4) != 0},
                          otlp::RequestBudget(encoded.size()),
                          [&](ReadMetric piece) { served.add(std::move(piece), dropped); });
  if (!read) return;
  served.add(std::move(read->target_info), dropped);
  for (const auto format : {TextFormat::prometheus, TextFormat::open_metrics, TextFormat::protobuf})
    for (const bool escapes_names : {true, false}) check_page(served, format, escapes_names);
}

}  // namespace
}  // namespace alloy::served_page_fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size > 0) alloy::served_page_fuzz::run(data[0], std::string(data + 1, data + size));
  return 0;
}

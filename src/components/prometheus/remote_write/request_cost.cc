// Tells the page "Cost" which series a request has. The numbers of the fields are those of
// https://prometheus.io/docs/specs/prw/remote_write_spec/ and of its version 2.0.
#include "components/prometheus/remote_write/encoding/request_reader.h"
#include "components/prometheus/remote_write/endpoint_observer.h"
#include "services/cost/tally.h"

namespace alloy::prometheus::remote_write {
namespace {

void add_referenced_labels(std::string_view references, std::span<const std::string_view> symbols,
                           cost::Tally::Level& level) {
  for (ProtobufReader in(references); !in.at_end();) {
    const uint64_t name = in.varint();
    const uint64_t value = in.varint();
    if (std::max(name, value) < symbols.size()) level.add({symbols[name], symbols[value]});
  }
}

}  // namespace

void EndpointObserver::itemize(const queue::Record& record, cost::Tally& tally) const {
  const Envelope envelope = open_envelope(record.payload, record.header.info);
  const auto request = unpack(envelope.request);
  if (!request) return;
  tally.begin(cost::Signal::metrics, "prometheus", envelope.tenant);
  tally.note_read_labels(read_labels_);
  const bool is_v2 = protocol_of(record.header.info) == Protocol::v2;
  constexpr uint32_t labels_field = 1;
  constexpr uint32_t samples_field = 2;
  constexpr uint32_t symbols_field = 4;
  const uint32_t series_field = is_v2 ? 5 : 1;
  const uint32_t histograms_field = is_v2 ? 3 : 4;
  std::vector<std::string_view> symbols;
  for (ProtobufReader in(*request); is_v2 && in.next();)
    if (in.field() == symbols_field) symbols.push_back(in.bytes());
  cost::Part{*request}.divide(series_field, [&](const cost::Part& series) {
    cost::Tally::Level level(tally);
    cost::Sent sent{.items = 0, .bytes = series.bytes};
    for (ProtobufReader in(series.message); in.next();) {
      if (in.field() == labels_field && is_v2) add_referenced_labels(in.bytes(), symbols, level);
      if (in.field() == labels_field && !is_v2) level.add(cost::label_in(in.bytes()));
      if (in.field() != samples_field && in.field() != histograms_field) continue;
      const uint32_t value_field = in.field() == samples_field ? 1 : 3;
      const uint32_t time_field = in.field() == samples_field ? 2 : 15;
      ++sent.items;
      sent.time_ms = static_cast<int64_t>(cost::number_at(in.bytes(), time_field));
      if (cost::number_at(in.bytes(), value_field) == stale_marker_bits) sent.time_ms.reset();
    }
    tally.count(sent);
  });
}

}  // namespace alloy::prometheus::remote_write

// Tells the page "Cost" which series a request has. The numbers of the fields are those of
// https://prometheus.io/docs/specs/prw/remote_write_spec/ and of its version 2.0.
#include <algorithm>

#include "components/prometheus/remote_write/encoding/request_reader.h"
#include "components/prometheus/remote_write/endpoint_observer.h"
#include "services/cost/tally.h"

namespace alloy::prometheus::remote_write {
namespace {

constexpr uint32_t series_labels_field = 1;

struct SentSeries {
  cost::Sent sent;
  std::string_view labels;  // The message up to the end of its last label.
};

// A call for each field would take longer than reading it, so the reader is inlined.
[[gnu::flatten]] SentSeries read_sent_series(const cost::Part& series, uint32_t histograms_field) {
  constexpr uint32_t samples_field = 2;
  cost::Sent sent{.items = 0, .bytes = series.bytes};
  const char* labels_end = series.message.data();
  for (ProtobufReader in(series.message); in.next();) {
    if (in.field() == series_labels_field)
      labels_end = in.whole_field().data() + in.whole_field().size();
    if (in.field() != samples_field && in.field() != histograms_field) continue;
    const uint32_t value_field = in.field() == samples_field ? 1 : 3;
    const uint32_t time_field = in.field() == samples_field ? 2 : 15;
    ++sent.items;
    sent.time_ms = static_cast<int64_t>(cost::number_at(in.bytes(), time_field));
    if (cost::number_at(in.bytes(), value_field) == stale_marker_bits) sent.time_ms.reset();
  }
  return {sent, {series.message.data(), labels_end}};
}

void add_referenced_labels(std::string_view references, std::span<const std::string_view> symbols,
                           std::vector<Label>& labels) {
  for (ProtobufReader in(references); !in.at_end();) {
    const uint64_t name = in.varint();
    const uint64_t value = in.varint();
    if (std::max(name, value) < symbols.size()) labels.push_back({symbols[name], symbols[value]});
  }
}

}  // namespace

void EndpointObserver::itemize(const queue::Record& record, cost::Tally& tally) const {
  const Envelope envelope = open_envelope(record.payload, record.header.info);
  const auto request = unpack(envelope.request);
  if (!request) return;
  tally.begin(cost::Signal::metrics, "prometheus", envelope.tenant);
  const bool is_v2 = protocol_of(record.header.info) == Protocol::v2;
  constexpr uint32_t symbols_field = 4;
  const uint32_t series_field = is_v2 ? 5 : 1;
  const uint32_t histograms_field = is_v2 ? 3 : 4;
  std::vector<std::string_view> symbols;
  for (ProtobufReader in(*request); is_v2 && in.next();)
    if (in.field() == symbols_field) symbols.push_back(in.bytes());
  // Equal bytes only imply equal labels in remote write 1.0 without `replica_label`. In 2.0, symbol
  // numbers differ between requests.
  const bool repeats_labels = !is_v2 && replicas_ == ReplicaLabels();
  std::vector<Label> read;
  cost::Part{*request}.divide(series_field, [&](const cost::Part& series) {
    const auto [sent, labels] = read_sent_series(series, histograms_field);
    if (repeats_labels && tally.count_known(labels, sent)) return;
    read.clear();
    for (ProtobufReader in(labels); in.next();) {
      if (in.field() != series_labels_field) continue;
      is_v2 ? add_referenced_labels(in.bytes(), symbols, read)
            : read.push_back(cost::label_in(in.bytes()));
    }
    // Only the replica label's value is masked: a rule before the writer must know of the label.
    if (replicas_.is_replica(read))
      std::ranges::find(read, std::string_view(replicas_.replica), &Label::name)->value = "(any)";
    cost::Tally::Level level(tally);
    for (const Label& label : read) level.add(label);
    tally.count(sent);
  });
}

}  // namespace alloy::prometheus::remote_write

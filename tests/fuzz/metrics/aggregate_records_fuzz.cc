// Records of prometheus.aggregate from a damaged file or another node: whatever is accepted can be
// counted, sent and written again.
#include "components/prometheus/aggregate/cluster/copies.h"
#include "components/prometheus/aggregate/cluster/other_rules.h"
#include "components/prometheus/aggregate/results.h"
#include "services/cluster/same_ways.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  using namespace alloy::prometheus::aggregate;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)SeriesSelector::parse(text);
  if (const auto part = CopyPart::decode(text))
    ASSERT(CopyPart::decode(part->encode()).has_value());
  (void)confirm_ways(text, {}, {});
  OtherRules().follow({{"a", text}}, 1000);

  SeriesStore store;
  constexpr int64_t now_ms = 1'000'000;
  Table table(store, 0);
  const RuleArguments arguments{.match = "a", .by = std::vector<std::string>(), .quantiles = {0.5}};
  const auto rule = std::make_shared<const Rule>(Rule::create(arguments).value());
  table.set_rules({rule});
  (void)read_records(text, [&](const Record& record, std::string_view) {
    if (record.forgotten) table.note_forgotten(*record.forgotten);
    if (record.progress) table.adopt(record, now_ms, SIZE_MAX);
    for (const auto& [id, sample, histogram, gathering_id] : record.inputs) {
      InputNumber input = table.find_input(id);
      if (input == IdTable::none)
        input = table.add_input(id, table.find_or_add_group(record.labels), 0);
      table.offer_rule(table.group_of(input), record);
      if (!table.group_of(input).rule) table.match_rule(table.group_of(input), rule);
      table.gathering().set_id(input, gathering_id);
      table.count(input, sample, histogram ? &*histogram : nullptr, record.replica);
    }
  });
  for (const auto occasion : {Closings::Occasion::usual, Closings::Occasion::stop})
    const Results results(table, Closings(table, now_ms, occasion), now_ms);
  std::string written;
  table.write([](uint64_t) { return true; }, now_ms, written);
  (void)read_records(written, [](const Record&, std::string_view) {});
  return 0;
}

// A singleton that ends here leaves its gauges to the node that runs it next, as it would to the
// disk. Only that node knows its rules, and so which sums and which raw series need a staleness
// marker.
#include "base/protobuf.h"
#include "components/prometheus/aggregate/cluster/sharing.h"

namespace alloy::prometheus::aggregate {
namespace {

constexpr std::string_view bequest_suffix = "/gauges";
// The successor starts at about the same moment. All pauses together take 2.5 s.
constexpr Duration first_bequest_pause = 20ms;
constexpr Duration last_bequest_pause = 1280ms;
// It is a multiple of the size of a passed series.
constexpr size_t bequest_part_bytes = 4 << 20;
enum BequestField : uint8_t { gauge_records_field = 1, passed_series_field };

}  // namespace

struct Sharing::Bequest {
  Bequest(std::string_view records, std::string_view passed) {
    std::string part;
    const auto divided = read_records(records, [&](const Record&, std::string_view bytes) {
      part += bytes;
      if (part.size() >= bequest_part_bytes) add(gauge_records_field, std::exchange(part, {}));
    });
    if (divided && !part.empty()) add(gauge_records_field, part);
    for (size_t at = 0; at < passed.size(); at += bequest_part_bytes)
      add(passed_series_field, passed.substr(at, bequest_part_bytes));
  }
  void add(BequestField field, std::string_view bytes) {
    protobuf::append_bytes_field(messages.emplace_back(), field, bytes);
  }

  std::vector<std::string> messages;
  StopSource taken;
};

Task<bool> Sharing::bequeath_gauges() {
  if (mode_ != Mode::singleton || is_held_) co_return true;
  const auto view = cluster_.view();
  std::vector<std::string> others = view->ring.names();
  std::erase(others, view->self);
  if (others.empty()) co_return true;
  // No other node goes on with results that have the name of this one.
  if (!node_label_.empty()) co_return false;
  Bequest bequest(aggregator_.gauge_records(), aggregator_.passed_series());
  if (bequest.messages.empty()) co_return true;
  TaskGroup offering(component_.strand, TaskGroup::Strands::shared);
  for (const std::string& node : others) offering.spawn(offer_bequest(node, &bequest));
  co_await offering.join();
  co_return bequest.taken.stop_requested();
}

// An empty message finds out whether the node runs the singleton.
Task<> Sharing::offer_bequest(std::string node, Bequest* bequest) {
  const std::string id = component_.global_id() + std::string(bequest_suffix);
  for (Duration pause = first_bequest_pause; !co_await calls_.send(node, id, ""); pause *= 2) {
    if (pause > last_bequest_pause ||
        co_await component_.clock.sleep(pause, bequest->taken.get_token()) == Wake::stopped)
      co_return;
  }
  for (const std::string& message : bequest->messages)
    if (!co_await calls_.send(node, id, message)) co_return;
  bequest->taken.request_stop();
}

Cluster::Subscription Sharing::await_bequests() {
  return calls_.serve(component_.global_id() + std::string(bequest_suffix),
                      [this](std::string_view message) { return take_bequest(message); });
}

Result<> Sharing::take_bequest(std::string_view message) {
  if (const auto group = followed(); group && !cluster_.view()->runs_singletons(*group))
    return fail("the singletons run on another node");
  ProtobufReader in(message);
  while (in.next()) {
    if (in.field() == passed_series_field) aggregator_.restore_passed_series(in.bytes());
    if (in.field() != gauge_records_field) continue;
    TRY(read_records(in.bytes(), [](const Record&, std::string_view) {}));
    aggregator_.inherit_gauges(in.bytes());
  }
  if (in.is_broken()) return fail("the gauges are malformed", ErrorKind::invalid);
  return {};
}

}  // namespace alloy::prometheus::aggregate

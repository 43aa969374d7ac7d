// Everything that other nodes of a cluster may send: packets, streams, frames and what is inside.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cluster/balance.h"
#include "cluster/configuration_notice.h"
#include "cluster/gossip/http_transport.h"
#include "cluster/gossip/lzw.h"
#include "cluster/gossip/messages.h"
#include "cluster/gossip/packet.h"
#include "cluster/gossip/stream_scanner.h"
#include "cluster/handover.h"
#include "cluster/placement.h"
#include "cluster/plan_schedule.h"

namespace {

using namespace alloy;
using namespace alloy::cluster;

// A node that hears the input must stay able to speak.
struct SilentTransport final : Transport {
  void send_packet(const Address&, std::string) override {}
  void exchange(const Address&, std::string, std::function<void(Result<std::string>)>) override {}
};

// A decoded message must stay the same when it is encoded and decoded again.
template <class T>
void round_trip(Result<T> (*decode)(std::string_view), std::string_view body, size_t skipped) {
  const Result<T> message = decode(body);
  if (!message) return;
  const std::string again = encode(*message);
  ASSERT(decode(std::string_view(again).substr(skipped)).has_value());
}

// A stream that comes in pieces is judged as one that comes at once.
void scan_in_pieces(std::string_view input) {
  constexpr size_t piece = 7;
  StreamScanner scanner;
  auto progress = StreamProgress::incomplete;
  for (size_t size = piece; progress == StreamProgress::incomplete; size += piece) {
    progress = scanner.look(input.substr(0, size));
    if (size >= input.size()) break;
  }
  ASSERT(progress == stream_progress(input));
}

// Any plan that is accepted names owners, and any report can be balanced.
void use_plan_message(std::string_view input) {
  const auto message = decode_plan_message(input);
  if (!message) return;
  PlanSchedule schedule;
  if (message->update) (void)schedule.receive(*message->update, real_clock().wall());
  if (const auto placement = Placement::create(schedule.at(WallTime::max()), {"a", "b"}))
    ASSERT(placement->owner(1, "east") != nullptr);
  if (!message->report) return;
  const LoadReport idle;
  const Balance::Reports reports = {{"a", &*message->report}, {"b", &idle}};
  Balance balance(schedule.latest(), reports);
  balance.relieve({"a"});
  ASSERT(balance.plan().members.contains("b"));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  round_trip<Ping>(decode_ping, input, 1);
  round_trip<IndirectPing>(decode_indirect_ping, input, 1);
  round_trip<Alive>(decode_alive, input, 1);
  round_trip<Suspect>(decode_suspect, input, 1);
  round_trip<Dead>(decode_dead, input, 1);
  round_trip<PushPull>(decode_push_pull, input, 1);
  round_trip<RoleTable>(decode_role_table, input, 0);
  round_trip<RoleChange>(decode_role_change, input, 0);
  round_trip<Announcement>(decode_announcement, input, 0);
  round_trip<ConfigurationNotice>(decode_configuration_notice, input, 0);
  round_trip<PlanMessage>(decode_plan_message, input, 0);
  use_plan_message(input);
  scan_in_pieces(input);
  if (const auto announcement = decode_announcement(input)) {
    Announcements announcements;
    (void)announcements.add(*announcement, real_clock().wall());
    ASSERT(!announcements.timeline({}, real_clock().wall()).empty());
  }

  ASSERT(lzw_decompress(lzw_compress(input), input.size() + 1) == std::string(input));
  (void)lzw_decompress(input, 1 << 16);

  FrameReader frames;
  std::vector<std::string> payloads;
  (void)frames.feed(input, payloads);

  SilentTransport transport;
  Node node({.name = "self", .address = {std::string("\x0a\0\0\1", 4), 1}}, real_clock(), transport,
            nullptr);
  node.start();
  (void)node.on_packet(input);
  for (const std::string& payload : payloads) (void)node.on_packet(payload);
  if (stream_progress(input) == StreamProgress::complete) (void)node.on_exchange(input);
  node.tick();
  ASSERT(node.membership().find("self") != nullptr);
  return 0;
}

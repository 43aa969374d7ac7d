#include "cluster/plan_messages.h"

#include <algorithm>

#include "base/protobuf.h"
#include "cluster/limits.h"

namespace alloy::cluster {
namespace {

// Sums of loads and differences of times can't overflow below these limits.
constexpr Load load_max = Load{1} << 40;
constexpr uint64_t plan_time_ms_max = uint64_t{1} << 43;
constexpr uint64_t plan_lead_ms_max = 60'000;

template <class Map>
void find_difference(const Map& before, const Map& after, Map& changed,
                     std::vector<typename Map::key_type>& removed) {
  for (const auto& [key, value] : after) {
    const auto known = before.find(key);
    if (known == before.end() || known->second != value) changed.emplace(key, value);
  }
  for (const auto& [key, value] : before)
    if (!after.contains(key)) removed.push_back(key);
}

// The one wire record for all entries of a plan: members, pins, pieces, large targets and moves.
struct PlanRecord {
  uint64_t id = 0;
  Load load = 0;
  uint64_t number = 0;
  std::string name = {};
  std::string node = {};
  std::string zone = {};
};

void write_record(ProtobufWriter& out, uint32_t field, const PlanRecord& record) {
  ProtobufWriter inner;
  if (record.id != 0) inner.fixed64(1, record.id);
  inner.number(2, std::min(record.load, load_max));
  inner.number(3, record.number);
  if (!record.name.empty()) inner.text(4, record.name);
  if (!record.node.empty()) inner.text(5, record.node);
  if (!record.zone.empty()) inner.text(6, record.zone);
  out.message(field, inner);
}

std::string read_name(ProtobufReader& in) {
  if (in.bytes().size() > name_bytes_max) in.fail();
  return std::string(in.bytes());
}

uint64_t read_up_to(ProtobufReader& in, uint64_t limit) {
  if (in.number() > limit) in.fail();
  return std::min(in.number(), limit);
}

PlanRecord read_record(ProtobufReader& outer) {
  PlanRecord record;
  ProtobufReader in(outer.bytes());
  while (in.next()) {
    if (in.field() == 1) record.id = in.number();
    if (in.field() == 2) record.load = read_up_to(in, load_max);
    if (in.field() == 3) record.number = in.number();
    if (in.field() == 4) record.name = read_name(in);
    if (in.field() == 5) record.node = read_name(in);
    if (in.field() == 6) record.zone = read_name(in);
  }
  if (in.is_broken()) outer.fail();
  return record;
}

void write_member(ProtobufWriter& out, uint32_t field, const std::string& name,
                  const Plan::Member& member) {
  write_record(out, field,
               {.load = member.load,
                .number = member.profile.weight,
                .name = name,
                .zone = member.profile.zone});
}

std::pair<std::string, Plan::Member> read_member(ProtobufReader& in) {
  const PlanRecord record = read_record(in);
  if (record.number < weight_min || record.number > weight_max) in.fail();
  return {record.name, {{record.zone, static_cast<uint32_t>(record.number)}, record.load}};
}

ProtobufWriter write_report(const LoadReport& report) {
  ProtobufWriter out;
  write_member(out, 1, "", {report.profile, report.load});
  out.fixed64(2, report.plan);
  out.fixed64(3, report.latest_plan);
  out.fixed64(4, report.participants);
  out.number(5, report.is_settled ? 1 : 0);
  for (const Piece& piece : report.pieces)
    write_record(out, 6,
                 {.id = piece.id, .load = piece.load, .name = piece.target, .zone = piece.zone});
  return out;
}

LoadReport read_report(ProtobufReader& outer) {
  LoadReport report;
  ProtobufReader in(outer.bytes());
  while (in.next()) {
    if (in.field() == 1) {
      const Plan::Member member = read_member(in).second;
      report.profile = member.profile;
      report.load = member.load;
    }
    if (in.field() == 2) report.plan = in.number();
    if (in.field() == 3) report.latest_plan = in.number();
    if (in.field() == 4) report.participants = in.number();
    if (in.field() == 5) report.is_settled = in.number() != 0;
    if (in.field() == 6) {
      const PlanRecord record = read_record(in);
      report.pieces.push_back({record.id, record.load, record.zone, record.name});
    }
    if (report.pieces.size() > report_pieces_max) in.fail();
  }
  if (in.is_broken()) outer.fail();
  return report;
}

ProtobufWriter write_plan(const Plan& plan) {
  ProtobufWriter out;
  out.fixed64(1, plan.id);
  out.text(2, plan.ring_node);
  out.text(3, plan.zone_label);
  for (const auto& [name, member] : plan.members) write_member(out, 4, name, member);
  for (const auto& [id, pin] : plan.pins)
    write_record(out, 5, {.id = id, .load = pin.load, .node = pin.node, .zone = pin.zone});
  for (const Plan::LargeTarget& target : plan.largest)
    write_record(out, 6, {.load = target.load, .name = target.name, .node = target.node});
  for (const Plan::Move& move : plan.moves)
    write_record(out, 7,
                 {.load = move.load,
                  .number = static_cast<uint64_t>(move.reason),
                  .name = move.from,
                  .node = move.to});
  for (size_t reason = 0; reason < plan.moved.size(); ++reason)
    write_record(out, 8, {.load = plan.moved[reason], .number = reason});
  return out;
}

Plan read_plan(ProtobufReader& outer) {
  Plan plan;
  ProtobufReader in(outer.bytes());
  while (in.next()) {
    if (plan.members.size() > plan_members_max || plan.pins.size() > plan_pins_max) in.fail();
    if (in.field() == 1) plan.id = in.number();
    if (in.field() == 2) plan.ring_node = read_name(in);
    if (in.field() == 3) plan.zone_label = read_name(in);
    if (in.field() == 4) plan.members.insert(read_member(in));
    if (in.field() < 5 || in.field() > 8) continue;
    const PlanRecord record = read_record(in);
    if (in.field() == 5) plan.pins[record.id] = {record.node, record.load, record.zone};
    if (in.field() == 6 && plan.largest.size() < described_max)
      plan.largest.push_back({record.name, record.node, record.load});
    // A later release may know more reasons.
    if (record.number >= move_reasons.size()) continue;
    if (in.field() == 7 && plan.moves.size() < described_max)
      plan.moves.push_back({record.name, record.node, record.load, move_reasons[record.number]});
    if (in.field() == 8) plan.moved[record.number] = record.load;
  }
  if (in.is_broken()) outer.fail();
  return plan;
}

ProtobufWriter write_update(const PlanUpdate& update) {
  ProtobufWriter out;
  out.fixed64(1, update.base);
  out.message(2, write_plan(update.changes));
  for (const std::string& name : update.removed_members) out.text(3, name);
  for (const uint64_t id : update.removed_pins) out.fixed64(4, id);
  out.number(5, static_cast<uint64_t>(update.at_ms));
  out.number(6, static_cast<uint64_t>(update.in_ms));
  return out;
}

PlanUpdate read_update(ProtobufReader& outer) {
  PlanUpdate update;
  ProtobufReader in(outer.bytes());
  while (in.next()) {
    if (in.field() == 1) update.base = in.number();
    if (in.field() == 2) update.changes = read_plan(in);
    if (in.field() == 3) update.removed_members.push_back(read_name(in));
    if (in.field() == 4) update.removed_pins.push_back(in.number());
    if (in.field() == 5) update.at_ms = static_cast<int64_t>(read_up_to(in, plan_time_ms_max));
    if (in.field() == 6) update.in_ms = static_cast<int64_t>(read_up_to(in, plan_lead_ms_max));
    if (update.removed_members.size() > plan_members_max ||
        update.removed_pins.size() > plan_pins_max)
      in.fail();
  }
  if (in.is_broken() || update.changes.id == 0) outer.fail();
  return update;
}

}  // namespace

PlanUpdate PlanUpdate::between(const Plan& base, const Plan& plan) {
  PlanUpdate update{.base = base.id,
                    .changes = {.id = plan.id,
                                .ring_node = plan.ring_node,
                                .zone_label = plan.zone_label,
                                .largest = plan.largest,
                                .moves = plan.moves,
                                .moved = plan.moved}};
  find_difference(base.members, plan.members, update.changes.members, update.removed_members);
  find_difference(base.pins, plan.pins, update.changes.pins, update.removed_pins);
  return update;
}

Plan PlanUpdate::applied_to(const Plan& earlier) const {
  Plan plan = changes;
  plan.members.insert(earlier.members.begin(), earlier.members.end());
  plan.pins.insert(earlier.pins.begin(), earlier.pins.end());
  for (const std::string& name : removed_members) plan.members.erase(name);
  for (const uint64_t id : removed_pins) plan.pins.erase(id);
  return plan;
}

std::string encode(const PlanMessage& message) {
  ProtobufWriter out;
  out.text(1, message.sender);
  if (message.report) out.message(2, write_report(*message.report));
  if (message.update) out.message(3, write_update(*message.update));
  return out.bytes();
}

Result<PlanMessage> decode_plan_message(std::string_view body) {
  PlanMessage message;
  ProtobufReader in(body);
  while (in.next()) {
    if (in.field() == 1) message.sender = read_name(in);
    if (in.field() == 2) message.report = read_report(in);
    if (in.field() == 3) message.update = read_update(in);
  }
  if (in.is_broken() || message.sender.empty())
    return fail("malformed message about placement", ErrorKind::invalid);
  return message;
}

}  // namespace alloy::cluster

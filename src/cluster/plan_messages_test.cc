#include "cluster/plan_messages.h"

#include <doctest/doctest.h>

#include "cluster/limits.h"
#include "cluster/plan_schedule.h"

namespace alloy::cluster {
namespace {

Plan first_plan() {
  return {.id = 1,
          .zone_label = "zone",
          .members = {{"a", {{"east", 200}, 70}}, {"b", {{}, 30}}},
          .pins = {{0, {"a", 5}}, {7, {"b", 20, "east"}}},
          .largest = {{"job host:1", "b", 20}},
          .moves = {{"a", "b", 20, MoveReason::zone}},
          .moved = {0, 20}};
}

Plan second_plan() {
  Plan plan = first_plan();
  plan.id = 2;
  plan.members.erase("b");
  plan.pins.erase(0);
  plan.pins.at(7).node = "a";
  return plan;
}

PlanUpdate update_at(const Plan& base, const Plan& plan, WallTime at, Duration lead) {
  PlanUpdate update = PlanUpdate::between(base, plan);
  update.at_ms = to_unix_milliseconds(at);
  update.in_ms = lead / 1ms;
  return update;
}

TEST_CASE("reports and plans arrive as they were sent, and an update holds only what has changed") {
  const PlanMessage message{
      .sender = "a",
      .report =
          LoadReport{{"east", 50}, 1, 2, 3, true, 40, {{9, 10, "east", "job host:1"}, {8, 30}}},
      .update = update_at(first_plan(), second_plan(), WallTime(1h), 2s)};
  CHECK(decode_plan_message(encode(message)) == message);
  CHECK(message.update->changes.members.empty());
  CHECK(message.update->applied_to(first_plan()) == second_plan());
}

TEST_CASE("a message that is cut off, or has an impossible weight, is refused") {
  PlanMessage message{.sender = "a", .update = PlanUpdate::between({}, first_plan())};
  const std::string whole = encode(message);
  CHECK(decode_plan_message(whole)->update == message.update);
  CHECK_FALSE(decode_plan_message(whole.substr(0, whole.size() - 1)));
  message.update->changes.members.at("a").profile.weight = 0;
  CHECK_FALSE(decode_plan_message(encode(message)));
}

TEST_CASE("a plan takes effect at its moment, which may be postponed") {
  const WallTime now(1h);
  PlanSchedule schedule;
  CHECK_FALSE(schedule.receive(update_at(first_plan(), second_plan(), now, 0s), now));
  REQUIRE(schedule.receive(update_at({}, first_plan(), now + 2s, 2s), now + 100ms));
  CHECK(schedule.at(now + 1999ms)->id == 0);
  CHECK(*schedule.at(now + 2s) == first_plan());
  REQUIRE(schedule.receive(update_at(first_plan(), first_plan(), now + 4s, 3s), now + 1s));
  CHECK(schedule.at(now + 3s)->id == 0);
  CHECK(*schedule.at(now + 4s) == first_plan());
}

TEST_CASE("a plan that is too large is refused while it is read") {
  PlanMessage message{.sender = "a", .update = PlanUpdate::between({}, first_plan())};
  PlanUpdate& update = *message.update;
  SUBCASE("pins") {
    for (uint64_t id = 0; id <= plan_pins_max; ++id) update.changes.pins[id] = {};
  }
  SUBCASE("members") {
    for (size_t i = 0; i <= plan_members_max; ++i)
      update.changes.members[std::to_string(i)] = update.changes.members.at("a");
  }
  SUBCASE("removed pins") { update.removed_pins.resize(plan_pins_max + 1); }
  CHECK_FALSE(decode_plan_message(encode(message)));
}

}  // namespace
}  // namespace alloy::cluster

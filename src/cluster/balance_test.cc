#include "cluster/balance.h"

#include <doctest/doctest.h>

#include "cluster/load_report.h"

namespace alloy::cluster {
namespace {

// A node with targets of these sizes, and with so many groups of size 1.
LoadReport report_of(uint64_t first_id, const std::vector<Load>& targets, size_t groups) {
  LoadReport report;
  for (const Load load : targets) report.pieces.push_back({first_id++, load, "", "target"});
  for (size_t i = 0; i < groups; ++i) report.pieces.push_back({first_id++, 1});
  for (const Piece& piece : report.pieces) report.load += piece.load;
  return report;
}

Plan relieve_first(const LoadReport& a, const LoadReport& b, const LoadReport& c) {
  const Plan none;
  const Balance::Reports reports = {{"a", &a}, {"b", &b}, {"c", &c}};
  Balance balance(none, reports);
  balance.relieve({"a"});
  return balance.plan();
}

TEST_CASE("small targets make room for a large one that fits nowhere") {
  const Plan plan =
      relieve_first(report_of(100, {70, 70}, 0), report_of(200, {}, 80), report_of(300, {}, 80));
  CHECK(plan.pins.at(100).node != plan.pins.at(101).node);
  for (const auto& [name, member] : plan.members) CHECK(member.load <= 110);
}

TEST_CASE("a target that is larger than a share stays where it is, and gets the node for itself") {
  const Plan plan =
      relieve_first(report_of(100, {300}, 20), report_of(200, {}, 20), report_of(300, {}, 20));
  CHECK(plan.pins.at(100).node == "a");
  CHECK(plan.members.at("a").load == 300);
  CHECK(plan.largest.front() == Plan::LargeTarget{"target", "a", 300});
  CHECK(plan.moved[0] == 20);
}

TEST_CASE(
    "the large targets of a node that is gone are spread over the others without a new plan") {
  const auto plan = std::make_shared<const Plan>(
      Plan{.id = 1,
           .members = {{"a", {{}, 200}}, {"b", {{}, 200}}, {"c", {{}, 200}}},
           .pins = {{1, {"c", 100}}, {2, {"c", 100}}}});
  const auto placement = Placement::create(plan, {"a", "b", "unknown"});
  CHECK(std::set{*placement->owner(1, ""), *placement->owner(2, "")} ==
        std::set<std::string>{"a", "b"});
  CHECK(placement->fair_load("a") == 300);
  CHECK(Placement::create(plan, {"unknown"}) == nullptr);
}

TEST_CASE("a node gives away targets without a zone before those of its own zone") {
  LoadReport east = report_of(100, {50, 51}, 0);
  east.profile.zone = east.pieces[0].zone = "east";
  const Plan plan = relieve_first(east, report_of(200, {}, 50), report_of(300, {}, 50));
  CHECK(plan.pins.at(100).node == "a");
  CHECK(plan.pins.at(101).node != "a");
}

TEST_CASE("a large target that is down keeps its room, and a new one makes the report wait") {
  const auto plan = std::make_shared<const Plan>(
      Plan{.id = 1, .members = {{"a", {{}, 100}}}, .pins = {{1, {"a", 100}}}});
  const auto placement = Placement::create(plan, {"a"});
  const LoadReport report =
      make_load_report({{.key = 1}, {.key = 2, .load = 1}, {.key = 2, .load = 2}}, *placement, "a");
  CHECK(report.load == 103);
  CHECK(report.pieces.size() == 2);
  CHECK(report.is_settled);
  CHECK_FALSE(make_load_report({{.key = 3, .is_pending = true}}, *placement, "a").is_settled);
}

}  // namespace
}  // namespace alloy::cluster

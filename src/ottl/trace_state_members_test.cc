#include "ottl/trace_state_members.h"

#include <doctest/doctest.h>

namespace alloy::ottl {
namespace {

std::string with(std::string_view state, std::string_view key, std::string_view value) {
  auto members = TraceStateMembers::parse(state);
  if (!members) return "invalid state";
  return members->set(key, value) ? members->text() : "invalid member";
}

TEST_CASE(
    "ottl: a changed member of a trace state comes first, and an invalid one changes nothing") {
  CHECK(with("a=1, b=2 ,", "b", "3") == "b=3,a=1");
  CHECK(with("", "t1@sys", "x y") == "t1@sys=x y");
  CHECK(with("a=1", "a", "") == "invalid member");
  CHECK(with("a=1", "A", "1") == "invalid member");
  CHECK(with("a=1", "1a", "1") == "invalid member");
  CHECK(with("a=1", "a", "x,y") == "invalid member");
  CHECK(with("a=1", "a", "x ") == "invalid member");
  CHECK(with("a=1,a=2", "b", "1") == "invalid state");
  CHECK(with("a", "b", "1") == "invalid state");
}

TEST_CASE("ottl: a trace state has at most 32 members, and the last one makes room for another") {
  std::string state;
  for (int i = 0; i < 32; ++i) state += "k" + std::to_string(i) + "=1,";
  const std::string changed = with(state, "new", "1");
  CHECK(changed.starts_with("new=1,k0=1"));
  CHECK(changed.ends_with("k30=1"));
  CHECK(with(state, "k31", "2").ends_with("k30=1"));
  CHECK(with(state + "k32=1", "new", "1") == "invalid state");
}

}  // namespace
}  // namespace alloy::ottl

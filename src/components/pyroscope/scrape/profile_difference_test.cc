#include "components/pyroscope/scrape/profile_difference.h"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/protobuf.h"
#include "components/pyroscope/scrape/pprof_view.h"
#include "components/pyroscope/shared/stack_profile.h"
#include "net/http/body_codec.h"

namespace alloy::pyroscope::scrape {
namespace {

struct Stack {
  std::string function;
  std::vector<int64_t> values;
  std::string label = {};
};

std::string encode(const std::vector<Stack>& stacks) {
  StackProfile profile({{"contentions", "count"}, {"delay", "nanoseconds"}, {"inuse", "bytes"}},
                       {"contentions", "count"}, 1);
  for (const Stack& stack : stacks) {
    const StackProfile::SampleLabel label{"size", stack.label};
    profile.add({profile.locate({.function = stack.function, .line = 7})}, stack.values,
                std::span(&label, stack.label.empty() ? 0 : 1));
  }
  return profile.encode({}, {});
}

// "f 1 2 3; g ..." of a profile that is compressed.
std::string describe(const std::string& packed) {
  const auto unpacked = net::unpack_body("gzip", packed, 1 << 20);
  REQUIRE(unpacked);
  const auto view = PprofView::read(*unpacked);
  REQUIRE(view);
  std::string text;
  for (const PprofView::Sample& sample : view->samples) {
    REQUIRE(view->locations_of(sample).size() == 1);
    const auto functions = view->functions_of(view->locations.at(view->locations_of(sample)[0]));
    REQUIRE(functions.size() == 1);
    const auto& function = view->functions.at(functions[0]);
    text += fmt::format("{}{} {}", text.empty() ? "" : "; ", view->strings.at(function.strings[0]),
                        fmt::join(view->values_of(sample), " "));
  }
  return text;
}

std::string take(ProfileDifference& difference, const std::vector<Stack>& stacks) {
  const auto taken = difference.take(encode(stacks));
  REQUIRE(taken);
  return *taken ? describe(**taken) : "nothing";
}

}  // namespace

TEST_CASE("values that only grow become differences, others stay, the first profile is held back") {
  ProfileDifference difference;
  CHECK(take(difference, {{"f", {3, 30, 5}}, {"g", {1, 10, 0}}}) == "nothing");
  CHECK(take(difference, {{"f", {5, 70, 5}}, {"g", {1, 10, 0}}, {"h", {1, 1, 0}}}) ==
        "f 2 40 5; h 1 1 0");
  CHECK(take(difference, {{"f", {5, 70, 0}}, {"g", {1, 10, 0}}, {"h", {1, 1, 0}}}).empty());
}

TEST_CASE("after the program has started anew, its values are what it did since") {
  ProfileDifference difference;
  take(difference, {{"f", {100, 1000, 1}}});
  CHECK(take(difference, {{"f", {3, 30, 1}}}) == "f 3 30 1");
  CHECK(take(difference, {{"f", {5, 50, 1}}}) == "f 2 20 1");
}

TEST_CASE("one stack with other labels is another") {
  ProfileDifference difference;
  take(difference, {{"f", {1, 1, 0}, "10"}, {"f", {2, 2, 0}, "20"}});
  CHECK(take(difference, {{"f", {2, 2, 0}, "10"}, {"f", {9, 9, 0}, "20"}}) == "f 1 1 0; f 7 7 0");
}

TEST_CASE("a stack is recognised whatever its ids, and samples that are alike are added up") {
  const auto with_ids = [](uint64_t id, uint64_t value) {
    ProtobufWriter type, sample, line, location, function, profile;
    type.number(1, 1);
    type.number(2, 2);
    profile.message(1, type);
    sample.number(1, id);
    sample.number(2, value);
    profile.message(2, sample);
    profile.message(2, sample);
    line.number(1, id + 1);
    location.number(1, id);
    location.message(4, line);
    profile.message(4, location);
    function.number(1, id + 1);
    function.number(2, 3);
    profile.message(5, function);
    for (const std::string_view text : {"", "contentions", "count", "f"}) profile.text(6, text);
    return profile.bytes();
  };
  ProfileDifference difference;
  REQUIRE(difference.take(with_ids(1, 10)));
  CHECK(describe(difference.take(with_ids(uint64_t{1} << 60, 13)).value().value()) == "f 6");
}

TEST_CASE("what is no profile is refused") {
  ProfileDifference difference;
  CHECK_FALSE(difference.take("\x12\xff"));
  CHECK_FALSE(difference.take("\x1f\x8b rubbish"));
  ProtobufWriter many_types;
  for (int i = 0; i < 65; ++i) many_types.text(1, "");
  CHECK(difference.take(many_types.bytes()).error().message() ==
        "the profile has more than 64 sample types");
}

}  // namespace alloy::pyroscope::scrape

#include "components/shared/outgoing/storage/label_shift.h"

#include <doctest/doctest.h>

namespace alloy::outgoing {
namespace {

enum TestFeed : uint8_t { unknown_feed, red_feed, blue_feed, green_feed };

DestinationIdentity gateway_with(std::string_view token) {
  DestinationIdentity destination;
  destination.add_url("http://gateway");
  destination.add_secret(token);
  return destination;
}

// Each pair is the token and the feed of one label.
using Labelled = std::vector<std::pair<std::string, uint64_t>>;

// Returns the former tokens whose backlogs must not follow their labels.
std::string shifted_between(const Labelled& before, const Labelled& after) {
  std::vector<FedWriter> former;
  for (const auto& [token, feed] : before) former.push_back({{}, {gateway_with(token)}, feed});
  std::vector<FedWriter> writers;
  for (size_t i = 0; i < after.size(); ++i) {
    writers.push_back({i < former.size() ? former[i].present : OutputIdentity(),
                       {gateway_with(after[i].first)},
                       after[i].second});
  }
  const std::set<std::string> logins = find_shifted_logins(login_feeds_of(former), writers);
  std::string tokens;
  for (const auto& [token, feed] : before)
    if (logins.contains(login_of(gateway_with(token)))) tokens += token;
  return tokens;
}

const Labelled two_customers = {{"r1", red_feed}, {"b1", blue_feed}};

TEST_CASE("a customer who is put in front or removed shifts the labels behind") {
  CHECK(shifted_between(two_customers, {{"g2", green_feed}, {"r2", red_feed}, {"b2", blue_feed}}) ==
        "r1b1");
  CHECK(shifted_between(two_customers, {{"r2", red_feed}, {"g2", green_feed}, {"b2", blue_feed}}) ==
        "b1");
  CHECK(shifted_between(two_customers, {{"b2", blue_feed}}) == "r1");
}

TEST_CASE("an edited source and a renewed token are no shift") {
  for (const Labelled& after : {Labelled{{"r2", green_feed}, {"b2", blue_feed}},
                                Labelled{{"r2", blue_feed}, {"b2", blue_feed}},
                                Labelled{{"r2", unknown_feed}, {"b2", blue_feed}},
                                Labelled{{"r2", blue_feed}, {"b1", red_feed}}})
    CHECK(shifted_between(two_customers, after) == "");
}

TEST_CASE("a feed with two writers has only moved if both have") {
  const Labelled before = {{"r1", red_feed}, {"s1", red_feed}};
  CHECK(shifted_between(before, {{"r2", green_feed}, {"s2", red_feed}}) == "");
  CHECK(shifted_between(
            before, {{"g1", green_feed}, {"h1", green_feed}, {"r2", red_feed}, {"s2", red_feed}}) ==
        "r1s1");
}

}  // namespace
}  // namespace alloy::outgoing

// The parts of an answer agree with its total.
#include "services/cost/rows.h"

#include <doctest/doctest.h>

#include "services/cost/cluster_rows.h"
#include "services/cost/trial.h"
#include "text/json_document.h"

namespace alloy::cost {
namespace {

// Each series has ten labels, and all but the first have one more.
std::string list_of_node(uint64_t first, uint64_t end) {
  Rows rows{.times = {}, .sample_size = 64, .overflow = {.series = 1500}};
  for (const char& name : std::string_view("0123456789+")) rows.list.push_back({{&name, 1}});
  const auto add = [](Row& row, uint64_t series) {
    row.amount.series += 1;
    row.sample.add(series, {.series = 1});
  };
  for (uint64_t series = first; series < end; ++series) {
    add(rows.total, series);
    for (Row& row : rows.list)
      if (row.name != "+" || series != first) add(row, series);
  }
  pages::JsonWriter json;
  REQUIRE(write_rows(json.open('{'), std::move(rows), ""));
  return pages::json_answer(json.close('}')).body;
}

}  // namespace

TEST_CASE("no part of a cluster's cost has more series than its total") {
  for (uint64_t first = 0; first < 8000; first += 1000) {
    const NodeLists lists = {{"a", list_of_node(first, first + 2000)},
                             {"b", list_of_node(first + 500, first + 2500)}};
    const std::string body = add_up(lists, "", 1h).body;
    const auto document = JsonDocument::parse(body);
    const int64_t total = document->root()["total"]["series"].integer();
    CHECK(document->root()["overflow"]["series"].integer() <= total);
    for (const JsonNode& row : document->root()["list"]["items"].elements()) {
      const int64_t series = row["series"].integer();
      CHECK((row["name"].text() == "+" ? series <= total : series == total));
    }
  }
}

TEST_CASE("series that are no longer billed have no results in a saving") {
  Table items(1 << 20);
  const Label labels[] = {{family_label, "prometheus"}, {"__name__", "a"}, {"pod", "1"}};
  Table::Cursor cursor;
  items.add(labels, 1, {}, 0, cursor);
  NeededLabels needed({}, Signal::metrics);
  const Remedy remedy{Signal::metrics, parse_selector("a").value(),
                      Grouping{.by = {}, .without = std::vector<std::string>{"pod"}}};
  const auto saving =
      try_remedy({Signal::metrics, items, Table(0), {.now = 1500}}, remedy, {}, needed);
  CHECK(saving.value().before.series == 0);
  CHECK(saving.value().after.series == 0);
}

}  // namespace alloy::cost

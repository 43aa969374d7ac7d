// Adds up what a meter has counted by the values of a label, and writes that as JSON.
#pragma once

#include "services/cost/series_sample.h"
#include "services/cost/table.h"
#include "services/cost/usage.h"
#include "services/pages/api_answers.h"

namespace alloy::cost {

// The counts of one signal, valid during Meter::look().
struct Counted {
  Signal signal;
  const Table& items;
  const Table& attributes;
  Times times;
};

// An idle entry is only kept to show that something has shrunk.
inline bool is_idle(const Amount& amount) { return amount.series == 0 && amount.items == 0; }

struct Row {
  std::string_view name;  // Points into memory that the cost table owns.
  Amount amount = {};
  int64_t values = 0;
  SeriesSample sample = {};
};

struct Rows {
  Times times;
  size_t sample_size = 0;  // Series sampled for the total. Rows have smaller samples.
  Row total = {};
  Amount overflow = {};  // The part of the whole signal that has overflow_label.
  std::vector<Row> list = {};
};

// Returns a row for each value of the label `by`, or for each name of a label if that is empty.
Rows rows_of(const Counted& counted, const Matchers& matchers, std::string_view by,
             size_t sample_size = 0);

enum class Order : uint8_t { series, growth, values, bytes, items };
void sort_rows(std::vector<Row>& rows, Order order);

// Writes the members of an answer, with the order and the page that the URL's parameters ask for.
Result<> write_rows(pages::JsonWriter& json, Rows rows, std::string_view query);

}  // namespace alloy::cost

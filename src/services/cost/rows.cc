#include "services/cost/rows.h"

#include <algorithm>
#include <unordered_set>

#include <fmt/format.h>

#include "services/cost/remedy.h"

namespace alloy::cost {
namespace {

// Small rows matter less, and their samples together must fit into a message.
constexpr size_t sample_size_min = 32;

void write_row(pages::JsonWriter& json, const Row& row, size_t sample_size) {
  const Amount& amount = row.amount;
  json.open('{').key("name").text(row.name).key("series").raw(std::to_string(amount.series));
  json.key("growth").raw(std::to_string(amount.growth));
  json.key("values").raw(std::to_string(row.values)).key("bytes").number(amount.bytes_per_second);
  json.key("sent_items").raw(fmt::format("{:.0f}", amount.items));
  json.key("sent_bytes").raw(fmt::format("{:.0f}", amount.bytes));
  if (sample_size > 0)
    json.key("sample").text(row.sample.encode(std::max(sample_size, sample_size_min)));
  json.close('}');
}

uint64_t hash_of_all(std::span<const Label> labels) {
  uint64_t hash = 0;
  for (const Label& label : labels) hash += hash_of(label);
  return hash;
}

}  // namespace

Rows rows_of(const Counted& counted, const Matchers& matchers, std::string_view by,
             size_t sample_size) {
  // The attributes of metrics are their labels.
  if (by == attribute_label && counted.signal == Signal::metrics) by = {};
  Rows rows{counted.times, sample_size};
  std::unordered_map<std::string_view, size_t> places;
  const auto row_named = [&](std::string_view name) -> Row& {
    const auto [place, is_new] = places.try_emplace(name, rows.list.size());
    if (is_new) rows.list.push_back({name});
    return rows.list[place->second];
  };
  std::unordered_set<const char*> values;
  counted.items.visit(counted.times, [&](std::span<const Label> labels, const Amount& amount) {
    const bool is_overflow = !value_of(labels, overflow_label).empty();
    if (is_overflow) rows.overflow += amount;
    if ((is_idle(amount) && amount.growth == 0) || !accepts_all(matchers, labels))
      return has_time_for(1);
    const uint64_t hash = sample_size > 0 && !is_overflow ? hash_of_all(labels) : 0;
    const auto add_to = [&](Row& row) -> Row& {
      row.amount += amount;
      if (hash != 0) row.sample.add(hash, amount);
      return row;
    };
    add_to(rows.total);
    if (!by.empty() && by != attribute_label) add_to(row_named(value_in(labels, by)));
    if (!by.empty()) return true;
    for (const auto& [name, value] : labels) {
      if (is_about_sending(name)) continue;
      add_to(row_named(name)).values +=
          amount.series > 0 && values.insert(value.data()).second ? 1 : 0;
    }
    return true;
  });
  if (by != attribute_label) return rows;
  counted.attributes.visit(counted.times, [&](std::span<const Label> labels, const Amount& amount) {
    if (!is_idle(amount) && accepts_all(matchers, labels))
      row_named(value_of(labels, by)).amount += amount;
    return has_time_for(1);
  });
  return rows;
}

void sort_rows(std::vector<Row>& rows, Order order) {
  std::ranges::sort(rows, {}, [order](const Row& row) {
    const Amount& amount = row.amount;
    const std::array sizes = {static_cast<double>(amount.series),
                              static_cast<double>(amount.growth), static_cast<double>(row.values),
                              amount.bytes_per_second, amount.items};
    return std::pair(-sizes[static_cast<size_t>(order)], row.name);
  });
}

Result<> write_rows(pages::JsonWriter& json, Rows rows, std::string_view query) {
  TRY(const auto page, pages::ListQuery::parse(query));
  constexpr std::array<std::string_view, 5> orders = {"series", "growth", "values", "bytes",
                                                      "sent_items"};
  const auto order =
      std::ranges::find(orders, query_parameter(query, "sort").value_or("series")) - orders.begin();
  if (order == std::ssize(orders))
    return fail("sort must be series, growth, values, bytes or sent_items");
  std::erase_if(rows.list, [&](const Row& row) {
    return !page.words.empty() &&
           (!has_time_for(page.words.size() * row.name.size()) || !page.matches(row.name));
  });
  sort_rows(rows.list, static_cast<Order>(order));
  json.key("counted_seconds").number(rows.times.now);
  json.key("growth_seconds").number(rows.times.now - rows.times.growth_begin);
  json.key("sent_seconds").number(rows.times.now - rows.times.sums_begin);
  write_row(json.key("total"), rows.total, rows.sample_size);
  write_row(json.key("overflow"), {{}, rows.overflow}, 0);
  size_t rank = 0;
  pages::write_list(
      json.key("list"), rows.list, {{}, page.offset, page.limit},
      [](const Row& row) { return row.name; },
      [&](pages::JsonWriter& out, const Row& row) {
        ++rank;
        write_row(out, row, (rows.sample_size + rank - 1) / rank);
      });
  return {};
}

}  // namespace alloy::cost

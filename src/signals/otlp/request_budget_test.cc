#include "signals/otlp/request_budget.h"

#include <limits>

#include <doctest/doctest.h>

namespace alloy::otlp {

TEST_CASE("a request budget refuses for good what exceeds it, and names the limit") {
  RequestBudget items;
  CHECK(items.add_items(RequestBudget::items_base));
  CHECK(items.check());
  CHECK(!items.add_items(1));
  CHECK(!items.add_bytes(0));
  CHECK(items.check().error().message() ==
        "the request is too large to process: it has more than 500000 items");
  CHECK(RequestBudget::is_refusal(items.check().error()));

  RequestBudget bytes;
  CHECK(bytes.add_repeated(100));
  CHECK(bytes.bytes_left() == RequestBudget::bytes_base - 100 - RequestBudget::part_bytes);
  CHECK(!bytes.add_repeated(std::numeric_limits<size_t>::max()));
  CHECK(bytes.bytes_left() == 0);
  CHECK(bytes.check().error().kind() == ErrorKind::invalid);
}

TEST_CASE("a large request has a larger budget") {
  RequestBudget budget(size_t{200} << 20);
  CHECK(budget.add_items(5'000'000));
  CHECK(budget.add_bytes(size_t{1} << 30));
}

}  // namespace alloy::otlp

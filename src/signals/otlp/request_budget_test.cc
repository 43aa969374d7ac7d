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
  CHECK(items.check().error().is_too_large());

  RequestBudget bytes;
  CHECK(bytes.add_repeated(100));
  CHECK(bytes.bytes_left() == RequestBudget::bytes_base - 100 - RequestBudget::part_bytes);
  CHECK(!bytes.add_repeated(std::numeric_limits<size_t>::max()));
  CHECK(bytes.bytes_left() == 0);
  CHECK(bytes.check().error().kind() == ErrorKind::invalid);
}

TEST_CASE("a request may write a quarter of a small memory limit, whatever its estimates are") {
  const auto budget_under = [](uint64_t limit) {
    RequestBudget::set_memory_limit(limit);
    const RequestBudget budget;
    RequestBudget::set_memory_limit(0);
    return budget;
  };
  CHECK(budget_under(0).bytes_left() == size_t{128} << 20);
  CHECK(budget_under(uint64_t{8} << 30).bytes_left() == size_t{128} << 20);
  CHECK(budget_under(512 << 20).bytes_left() == size_t{128} << 20);
  CHECK(budget_under(1 << 20).bytes_left() == size_t{32} << 20);

  RequestBudget writing = budget_under(256 << 20);
  CHECK(writing.add_written(64 << 20));
  REQUIRE(!writing.add_written(1));
  CHECK(writing.check().error().message().ends_with("it would become more than 64 MiB"));

  RequestBudget estimating = budget_under(256 << 20);
  CHECK(estimating.add_bytes(128 << 20));
  REQUIRE(!estimating.add_bytes(1));
  CHECK(estimating.check().error().message().ends_with("it would become more than 128 MiB"));
}

TEST_CASE("a large request has a larger budget") {
  RequestBudget budget(size_t{200} << 20);
  CHECK(budget.add_items(5'000'000));
  CHECK(budget.add_bytes(size_t{1} << 30));
}

}  // namespace alloy::otlp

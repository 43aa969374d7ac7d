#include "components/shared/outgoing/request_order.h"

#include <doctest/doctest.h>

namespace alloy::outgoing {
namespace {

struct RequestOrderFixture {
  void add(const std::string& name, queue::RecordInfo info, std::string tenant = {},
           std::vector<uint64_t> keys = {}) {
    const auto request = requests[name] = std::make_shared<Request>();
    request->source = source;
    request->record = {.header = {.info = info}, .payload = name + std::string(1000, ' ')};
    request->tenant = std::move(tenant);
    request->is_ordered = info.lanes > 0;
    request->order_keys = std::move(keys);
    order.add(request);
  }
  // Returns the names of the requests that may go now.
  std::string ready() {
    while (const RequestPointer parked = order.next_parked(at_once))
      order.place_parked(parked->tenant);
    std::string names;
    while (order.has_ready()) {
      const RequestPointer next = order.take_ready();
      for (const auto& [name, request] : requests)
        if (request == next) names += name;
    }
    return names;
  }
  std::string after(const std::string& name) {
    order.let_pass(*requests.at(name));
    return ready();
  }

  std::shared_ptr<SentQueue> source = std::make_shared<SentQueue>();
  std::map<std::string, RequestPointer> requests;
  size_t at_once = 1;
  RequestOrder order;
};

}  // namespace

TEST_CASE_FIXTURE(RequestOrderFixture,
                  "lanes go side by side, and other lanes wait for all of them") {
  add("a", {.lane = 0, .lanes = 2});
  add("b", {.lane = 0, .lanes = 2});
  add("c", {.lane = 1, .lanes = 2});
  add("d", {.kind = 1, .lane = 0, .lanes = 3});
  add("e", {.kind = 1, .lane = 2, .lanes = 3});
  CHECK(ready() == "ac");
  CHECK(after("a") == "b");
  CHECK(after("b") == "");
  CHECK(after("c") == "de");
}

TEST_CASE_FIXTURE(RequestOrderFixture,
                  "tenants and records without a lane don't wait for each other") {
  add("a", {}, "one");
  add("b", {}, "one");
  add("c", {}, "two");
  add("d", {.lanes = 0}, "one");
  CHECK(ready() == "acd");
  CHECK(after("a") == "b");
}

TEST_CASE_FIXTURE(RequestOrderFixture,
                  "reading goes past a limited tenant, but not past a slow one") {
  add("a", {}, "noisy");
  add("b", {}, "noisy");
  CHECK(ready() == "a");
  CHECK_FALSE(order.wants_more(1));
  CHECK(order.limit("noisy") == RequestOrder::Limit::begins);
  add("c", {}, "noisy");
  CHECK(order.wants_more(1));
  CHECK(order.limited_requests() == 3);
  CHECK(requests["b"]->record.payload.empty());
  CHECK(requests["c"]->record.payload.empty());
  CHECK(requests["b"]->record.payload.capacity() < 1000);
  CHECK(after("a") == "b");
  CHECK(after("b") == "c");
  CHECK(after("c") == "");
  CHECK(order.limited_requests() == 0);
}

TEST_CASE_FIXTURE(RequestOrderFixture, "only the first requests that wait keep their payload") {
  for (const char* name : {"a", "b", "c", "d"}) add(name, {});
  CHECK(ready() == "a");
  CHECK(requests["c"]->is_loaded);
  CHECK_FALSE(requests["d"]->is_loaded);
  CHECK_FALSE(order.wants_more(2));
  CHECK(after("a") == "b");
  CHECK(order.wants_more(2));
}

TEST_CASE_FIXTURE(RequestOrderFixture, "a request waits for those that have one of its series") {
  add("a", {}, "", {1, 2, 1});
  add("b", {}, "", {3, 4});
  add("c", {}, "", {2, 3});
  add("d", {}, "", {5});
  add("e", {}, "", {2});
  CHECK(ready() == "abd");
  CHECK(after("b") == "");
  CHECK(after("a") == "c");
  add("f", {}, "", {1, 4});
  add("g", {}, "", {3});
  CHECK(ready() == "f");
  CHECK(after("c") == "eg");
}

TEST_CASE_FIXTURE(RequestOrderFixture, "a request whose series can't be compared goes alone") {
  add("a", {}, "", {1});
  add("b", {}, "", {2});
  add("c", {});
  add("d", {}, "", {3});
  add("e", {.format = 2}, "", {4});
  CHECK(ready() == "ab");
  CHECK(after("b") == "");
  CHECK(after("a") == "c");
  CHECK(after("c") == "d");
  CHECK(after("d") == "e");
}

TEST_CASE_FIXTURE(RequestOrderFixture,
                  "the backlog of a limited tenant goes side by side once it may") {
  at_once = 2;
  add("a", {}, "noisy");
  CHECK(ready() == "a");
  order.limit("noisy");
  add("b", {}, "noisy", {1});
  add("c", {}, "noisy", {2});
  add("d", {}, "noisy", {1});
  CHECK(order.next_parked(at_once) == nullptr);
  CHECK(after("a") == "bc");
  CHECK(after("b") == "d");
}

}  // namespace alloy::outgoing

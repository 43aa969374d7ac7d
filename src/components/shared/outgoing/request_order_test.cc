#include "components/shared/outgoing/request_order.h"

#include <doctest/doctest.h>

namespace alloy::outgoing {
namespace {

struct RequestOrderFixture {
  void add(const std::string& name, queue::RecordInfo info, std::vector<uint64_t> keys = {}) {
    const auto request = requests[name] = std::make_shared<Request>();
    request->source = source;
    request->record = {.header = {.info = info}, .payload = name + std::string(1000, ' ')};
    request->is_ordered = info.lanes > 0;
    request->order_keys = std::move(keys);
    if (order.add(request)) ready_names += name;
  }
  // Returns the names of the requests that may go now.
  std::string ready() { return std::exchange(ready_names, {}); }
  std::string after(const std::string& name) {
    for (const RequestPointer& next : order.let_pass(*requests.at(name)))
      for (const auto& [each, request] : requests)
        if (request == next) ready_names += each;
    return ready();
  }

  std::shared_ptr<SentQueue> source = std::make_shared<SentQueue>();
  std::map<std::string, RequestPointer> requests;
  std::string ready_names;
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

TEST_CASE_FIXTURE(RequestOrderFixture, "records without a lane wait for nobody") {
  add("a", {});
  add("b", {});
  add("c", {.lanes = 0});
  CHECK(ready() == "ac");
  CHECK(after("a") == "b");
}

TEST_CASE_FIXTURE(RequestOrderFixture, "only the first requests that wait keep their payload") {
  for (const char* name : {"a", "b", "c", "d"}) add(name, {});
  CHECK(ready() == "a");
  CHECK(requests["c"]->is_loaded);
  CHECK_FALSE(requests["d"]->is_loaded);
  CHECK(requests["d"]->record.payload.capacity() < 1000);
  CHECK(order.waiting() == 3);
  CHECK(after("a") == "b");
  CHECK(order.waiting() == 2);
}

TEST_CASE_FIXTURE(RequestOrderFixture, "a request waits for those that have one of its series") {
  add("a", {}, {1, 2, 1});
  add("b", {}, {3, 4});
  add("c", {}, {2, 3});
  add("d", {}, {5});
  add("e", {}, {2});
  CHECK(ready() == "abd");
  CHECK(after("b") == "");
  CHECK(after("a") == "c");
  add("f", {}, {1, 4});
  add("g", {}, {3});
  CHECK(ready() == "f");
  CHECK(after("c") == "eg");
}

TEST_CASE_FIXTURE(RequestOrderFixture, "a request whose series can't be compared goes alone") {
  add("a", {}, {1});
  add("b", {}, {2});
  add("c", {});
  add("d", {}, {3});
  add("e", {.format = 2}, {4});
  CHECK(ready() == "ab");
  CHECK(after("b") == "");
  CHECK(after("a") == "c");
  CHECK(after("c") == "d");
  CHECK(after("d") == "e");
}

}  // namespace alloy::outgoing

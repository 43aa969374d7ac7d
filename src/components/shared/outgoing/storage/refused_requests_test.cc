#include "components/shared/outgoing/storage/refused_requests.h"

#include <cstdlib>
#include <filesystem>

#include <doctest/doctest.h>

namespace alloy::outgoing {
namespace {

struct RefusedFixture {
  ~RefusedFixture() { std::filesystem::remove_all(storage); }
  static std::string make_storage() {
    std::string path = std::filesystem::temp_directory_path() / "alloy-refused-XXXXXX";
    REQUIRE(::mkdtemp(path.data()) != nullptr);
    return path;
  }
  std::vector<RefusedRequest> kept() const {
    std::vector<RefusedRequest> all;
    REQUIRE(RefusedRequests::for_each(folder,
                                      [&](RefusedRequest one) { all.push_back(std::move(one)); }));
    return all;
  }

  const std::string storage = make_storage();
  const std::string folder = storage + "/refused/loki.write.a";
  ManualClock clock;
  RefusedRequests refused{storage, clock};
};

}  // namespace

TEST_CASE_FIXTURE(RefusedFixture, "a refused request is kept with its answer, for a week") {
  REQUIRE(refused.add("loki.write.a", {.tenant = "shop",
                                       .status = 400,
                                       .answer = "too old",
                                       .info = {.counts = {3}},
                                       .payload = "lines"}));
  clock.advance(RefusedRequests::age_max - 1h);
  refused.expire("loki.write.a");
  REQUIRE(kept().size() == 1);
  const RefusedRequest request = kept()[0];
  CHECK(request.tenant == "shop");
  CHECK(request.status == 400);
  CHECK(request.answer == "too old");
  CHECK(request.info.counts[0] == 3);
  CHECK(request.payload == "lines");
  clock.advance(2h);
  refused.expire("loki.write.a");
  CHECK_FALSE(std::filesystem::exists(folder));
}

TEST_CASE_FIXTURE(RefusedFixture, "the oldest refused requests make room for new ones") {
  const std::string payload(RefusedRequests::bytes_max / 32, 'x');
  for (int status = 1; status <= 40; ++status)
    REQUIRE(refused.add("loki.write.a", {.status = status, .payload = payload}));
  const std::vector<RefusedRequest> all = kept();
  CHECK(all.size() <= 32);
  CHECK(all.back().status == 40);
}

TEST_CASE_FIXTURE(RefusedFixture,
                  "refused requests are kept again after their folder was taken away") {
  REQUIRE(refused.add("loki.write.a", {.payload = "first"}));
  std::filesystem::remove_all(folder);
  REQUIRE(refused.add("loki.write.a", {.payload = "second"}));
  REQUIRE(kept().size() == 1);
  CHECK(kept()[0].payload == "second");
}

}  // namespace alloy::outgoing

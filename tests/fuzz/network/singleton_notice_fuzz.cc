// Checks that each accepted notice of another node can be used for placement and encoded again.
#include "cluster/offers.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::cluster;
  const auto notice = OfferNotice::decode({reinterpret_cast<const char*>(data), size});
  if (!notice || notice->groups.empty()) return 0;
  const auto again = OfferNotice::decode(notice->encode());
  ASSERT(again && again->groups == notice->groups);
  static const Ring ring(std::vector<std::string>{"a", "b"});
  Offers offers;
  offers.of_others["b"].groups = std::make_shared<const SingletonGroups>(notice->groups);
  (void)offers.is_runner("a", *notice->groups.begin(), ring);
  return 0;
}

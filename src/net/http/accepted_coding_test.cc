#include "net/http/accepted_coding.h"

#include <doctest/doctest.h>

namespace alloy::net {
namespace {

TEST_CASE("a client takes the codings it names, but for those of no weight") {
  CHECK(takes_coding("gzip", "gzip"));
  CHECK(takes_coding("deflate, GZIP ;q=1.0", "gzip"));
  CHECK(takes_coding("zstd;q=0.5,gzip;q=0.001", "gzip"));
  CHECK_FALSE(takes_coding("gzip;q=0", "gzip"));
  CHECK_FALSE(takes_coding("gzip; q=0.000, br", "gzip"));
  CHECK_FALSE(takes_coding("identity", "gzip"));
  CHECK_FALSE(takes_coding("", "gzip"));
}

}  // namespace
}  // namespace alloy::net

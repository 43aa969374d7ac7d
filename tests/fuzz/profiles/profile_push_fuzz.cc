// Profiles from anybody: names, push requests, and bodies that claim to be in the format of pprof.
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/error.h"
#include "components/pyroscope/receive_http/profile_name.h"
#include "components/pyroscope/receive_http/push_request.h"
#include "components/pyroscope/scrape/profile_check.h"
#include "components/pyroscope/scrape/profile_difference.h"

using namespace alloy::pyroscope;

// The first byte says what the rest is.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string input(reinterpret_cast<const char*>(data + 1), size - 1);
  switch (data[0] % 4) {
    case 0: {
      receive_http::PushRequest request;
      (void)request.read_protobuf(input);
      break;
    }
    case 1: {
      receive_http::PushRequest request;
      (void)request.read_json(input);
      break;
    }
    case 2: {
      const auto labels = receive_http::parse_profile_name(input);
      ASSERT(!labels || !labels->front().value.empty());
      break;
    }
    default: {
      (void)scrape::check_profile(input, "application/octet-stream");
      scrape::ProfileDifference difference;
      const auto first = difference.take(input);
      if (!first) break;
      ASSERT(!*first);
      const auto second = difference.take(input);
      ASSERT(second && *second);
      // The result must be a valid profile, too.
      ASSERT(scrape::ProfileDifference().take(**second));
    }
  }
  return 0;
}

// Fuzzes the traceparent header, which must be written as it was read, and the strategies of a
// sampling server.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <string_view>

#include "services/trace_context.h"
#include "services/trace_sampler.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto context = parse_traceparent(text)) {
    if (parse_traceparent(format_traceparent(*context)) != context) std::abort();
  }
  ManualClock clock;
  if (const auto sampler = read_sampling_strategy(text, 3, clock)) {
    for (const char* name : {"a", "b", "c", "d", "e"}) (void)(*sampler)->keeps(text, name);
  }
  return 0;
}

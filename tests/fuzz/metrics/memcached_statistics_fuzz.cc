// Answers of memcached servers: read or refused, and always something that can be written as
// metrics.
#include <cstddef>
#include <cstdint>

#include "base/error.h"
#include "components/prometheus/exporter/memcached/statistics.h"

using namespace alloy::prometheus::exporter_memcached;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string answer(reinterpret_cast<const char*>(data), size);
  AnswerReader reader;
  reader.add(answer);
  while (reader.next()) {
  }
  alloy::Metrics metrics;
  const auto read = read_statistics(
      {.general = answer, .items = answer, .slabs = answer, .settings = answer}, metrics);
  ASSERT(read.has_value() || !read.error().message().empty());
  (void)metrics.write();
  return 0;
}

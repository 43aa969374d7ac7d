// Answers of Redis servers, in pieces: always the same as from one piece.
#include <cstddef>
#include <cstdint>

#include "components/prometheus/exporter/redis/info.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::prometheus::exporter_redis;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const auto read = [&](size_t piece) {
    size_t count = 0;
    alloy::redis::ReplyReader reader;
    for (size_t start = 0; start < text.size(); start += piece) {
      reader.add(text.substr(start, piece));
      while (true) {
        const auto next = reader.next();
        if (!next) return count;
        if (!*next) break;
        ++count;
      }
    }
    return count;
  };
  ASSERT(read(size + 1) == read(3));
  alloy::Metrics metrics;
  add_info(read_info(text), {}, Namer("redis", metrics));
  (void)metrics.write();
  return 0;
}

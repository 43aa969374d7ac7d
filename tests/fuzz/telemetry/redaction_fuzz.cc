// URLs and queries of any text: sanitising them does no harm, and makes them hardly longer.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/error.h"
#include "components/otelcol/processor/redaction/sanitize.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy::otelcol::redaction;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  ASSERT(sanitize_url(text).size() <= size);
  for (const Database database : {Database::sql, Database::mysql, Database::postgresql,
                                  Database::redis, Database::memcached, Database::mongo}) {
    // In JSON, a value of one byte becomes three.
    ASSERT(sanitize_query(database, text).size() <= 3 * size + 1);
  }
  return 0;
}

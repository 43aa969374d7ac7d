// Fuzzes the payloads that browsers send to faro.receiver, and the source maps that it fetches.
#include <cstddef>
#include <cstdint>
#include <string>

#include "components/faro/receiver/source_map.h"
#include "components/faro/receiver/source_maps.h"
#include "wire/faro_fields.h"

using namespace alloy;

// The first byte says what the rest is.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  if (size == 0) return 0;
  const std::string input(reinterpret_cast<const char*>(data + 1), size - 1);
  if (data[0] % 3 == 0) {
    const auto payload = wire::read_faro_payload(input);
    if (!payload) return 0;
    for (const auto& log : payload->logs) (void)fields_of(log).to_logfmt();
    for (const auto& event : payload->events) (void)fields_of(event).to_json();
    for (const auto& exception : payload->exceptions) (void)fields_of(exception).to_logfmt();
    for (const auto& measurement : payload->measurements) (void)fields_of(measurement).to_json();
  } else if (data[0] % 3 == 1) {
    const auto map = faro::receiver::SourceMap::parse(input, "https://h/app.js");
    if (!map) return 0;
    for (const int64_t column : {0, 10, 1'000'000}) (void)map->find(1, column);
  } else {
    const auto url = faro::receiver::find_source_map_url(input);
    (void)faro::receiver::decode_data_url(url);
  }
  return 0;
}

// Any text gives metrics, with a type for each family, or an error that says something.
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/error.h"
#include "components/prometheus/exporter/static/metric_text.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using alloy::prometheus::exporter_static::tidy_metric_text;
  const auto tidy = tidy_metric_text({reinterpret_cast<const char*>(data), size});
  if (!tidy) {
    ASSERT(!tidy.error().message().empty());
    return 0;
  }
  ASSERT(tidy->empty() || tidy->contains("# TYPE "));
  return 0;
}

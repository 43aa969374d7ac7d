// Whatever a kubelet answers, it is refused or becomes valid metrics.
#include <cstddef>
#include <cstdint>

#include "components/otelcol/receiver/kubeletstats/summary.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  using otelcol::receiver_kubeletstats::Group;
  constexpr Group all[] = {Group::container, Group::pod, Group::node, Group::volume};
  const auto metrics = otelcol::receiver_kubeletstats::read_summary(
      {reinterpret_cast<const char*>(data), size}, all, "", WallTime());
  if (metrics) ASSERT(otlp::check_and_count(otlp::Signal::metrics, metrics->encoded).has_value());
  return 0;
}

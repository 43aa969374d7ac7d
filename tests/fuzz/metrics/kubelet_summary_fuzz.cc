// Whatever a kubelet answers, it is refused or becomes valid metrics. The input stands for all the
// answers at once: the summary, the pods, a claim, its volume and the node.
#include <cstddef>
#include <cstdint>

#include "components/otelcol/receiver/kubeletstats/catalog.h"
#include "components/otelcol/receiver/kubeletstats/summary.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace alloy;
  using namespace otelcol::receiver_kubeletstats;
  const std::string_view json(reinterpret_cast<const char*>(data), size);
  (void)parse_claim(json);
  (void)parse_persistent_volume(json);
  const NodeDetails details = {.pods = parse_pods(json).value_or(PodsByUid()),
                               .capacity = parse_node_capacity(json).value_or(Amounts())};
  Selection selection;
  selection.groups.push_back(Group::volume);
  for (const otelcol::MetricKind& kind : catalog.metrics)
    selection.switches.metrics[std::string(kind.name)].enabled = true;
  for (int round = 0; round < 2; ++round) {
    if (const auto summary = read_summary(json, selection, details, {}))
      ASSERT(otlp::check_and_count(otlp::Signal::metrics, summary->metrics.encoded).has_value());
    selection.extra_labels = {ExtraLabel::container_id, ExtraLabel::volume_type};
    selection.all_interfaces = {.pod = true, .node = true};
  }
  return 0;
}

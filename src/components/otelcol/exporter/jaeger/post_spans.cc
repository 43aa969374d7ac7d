#include "components/otelcol/exporter/jaeger/post_spans.h"

#include "base/protobuf.h"
#include "wire/spans/jaeger_spans.h"

namespace alloy::otelcol::exporter_jaeger {

std::vector<otlp::Part> to_post_spans(std::string_view encoded, OutputBudget& budget) {
  constexpr auto form = wire::JaegerForm::proto;
  Scratch scratch;
  const otlp::Lazy<otlp::Telemetry<otlp::Span>> traces(encoded, scratch);
  std::vector<otlp::Part> requests;
  for (const auto& resource : traces.read().resources) {
    OutputText batch(budget);
    const auto add = [&](uint32_t field, std::string_view message) {
      ProtobufWriter whole;
      whole.text(field, message);
      return batch.add(whole.bytes());
    };
    size_t count = 0;
    for (const auto& scope : resource.read().scopes) {
      for (const auto& span : scope.read().items)
        if (!add(1, wire::jaeger_span(span.read(), scope.read().scope.read(), "", form))) return {};
      count += scope.read().items.size();
    }
    if (count == 0) continue;
    if (!add(2, wire::jaeger_process(resource.read().resource.read(), form))) return {};
    ProtobufWriter request;
    request.text(1, batch.take());
    requests.push_back({request.bytes(), count});
  }
  return requests;
}

}  // namespace alloy::otelcol::exporter_jaeger

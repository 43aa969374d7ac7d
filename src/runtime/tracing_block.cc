// The `tracing` block, which sets how the program's own traces are sampled and who receives them.
#include "runtime/graph/blocks.h"
#include "runtime/nodes/config_nodes.h"
#include "schema/decode.h"
#include "services/tracer.h"

namespace alloy::runtime {
namespace {

struct JaegerRemoteSampler {
  std::string url = "http://127.0.0.1:5778/sampling";
  int64_t max_operations = 256;
  Duration refresh_interval = 1min;

  static constexpr auto schema() {
    return fields(
        optional<&JaegerRemoteSampler::url>("url", "URL of the Jaeger server."),
        optional<&JaegerRemoteSampler::max_operations>(
            "max_operations", "Maximum number of operations with their own sampling rate."),
        optional<&JaegerRemoteSampler::refresh_interval>(
            "refresh_interval", "How often to request the sampling strategy."));
  }
};

struct Sampler {
  std::optional<JaegerRemoteSampler> jaeger_remote;

  static constexpr auto schema() {
    return fields(block<&Sampler::jaeger_remote>(
        "jaeger_remote", "Takes the sampling strategy from a Jaeger server."));
  }
};

struct TracingBlock {
  double sampling_fraction = 0.1;
  std::vector<ReceiverPointer<otlp::Batch>> write_to;
  bool send_traceparent = false;
  std::optional<Sampler> sampler;

  static constexpr auto schema() {
    return fields(
        optional<&TracingBlock::sampling_fraction>("sampling_fraction",
                                                   "Share of the traces to keep."),
        optional<&TracingBlock::write_to>("write_to", "Components that receive the traces."),
        optional<&TracingBlock::send_traceparent>("send_traceparent",
                                                  "Whether to continue the traces of callers, and "
                                                  "to send the header traceparent to targets."),
        block<&TracingBlock::sampler>("sampler", "Which traces to keep."));
  }
};

}  // namespace

const Schema& tracing_block_schema() { return schema_of<TracingBlock>; }

Task<Outcome> TracingNode::evaluate(BlockContext context) {
  if (context.block == nullptr) co_return Outcome();
  const auto decoded = decode<TracingBlock>(context.block->body, context.evaluation());
  if (!decoded) co_return std::unexpected(Failure::decoding(decoded.error()));
  if (tracer_ == nullptr) co_return Outcome();
  Tracer::Settings settings{.sampling_fraction = decoded->sampling_fraction,
                            .remote = std::nullopt,
                            .sends_context = decoded->send_traceparent,
                            .receivers = decoded->write_to};
  if (decoded->sampler && decoded->sampler->jaeger_remote) {
    const JaegerRemoteSampler& remote = *decoded->sampler->jaeger_remote;
    settings.remote = {
        .url = remote.url,
        .refresh_interval = std::max<Duration>(remote.refresh_interval, 1s),
        .operations_max = static_cast<size_t>(std::max<int64_t>(0, remote.max_operations))};
  }
  tracer_->configure(std::move(settings));
  co_return Outcome();
}

Task<> TracingNode::close() {
  if (tracer_ != nullptr) tracer_->configure({});
  co_return;
}

}  // namespace alloy::runtime

// Declares the arguments of otelcol.processor.tail_sampling.
#pragma once

#include <optional>
#include <vector>

#include "components/otelcol/processor/tail_sampling/policies.h"
#include "components/otelcol/shared/consumer.h"

namespace alloy::otelcol::tail_sampling {

struct DecisionCacheArguments {
  int64_t sampled_cache_size = 0;
  int64_t non_sampled_cache_size = 0;

  static constexpr auto schema() {
    using T = DecisionCacheArguments;
    return fields(optional<&T::sampled_cache_size>("sampled_cache_size",
                                                   "Number of kept traces to remember."),
                  optional<&T::non_sampled_cache_size>("non_sampled_cache_size",
                                                       "Number of dropped traces to remember."));
  }
  bool operator==(const DecisionCacheArguments&) const = default;
};

struct WaitingTracesArguments {
  ByteSize memory_limit = ByteSize::mib(512);
  ByteSize disk_limit = ByteSize::gib(4);

  static constexpr auto schema() {
    using T = WaitingTracesArguments;
    return fields(
        optional<&T::memory_limit>("memory_limit",
                                   "How much their spans take in memory; the traces that have "
                                   "waited longest go to disk beyond."),
        optional<&T::disk_limit>("disk_limit",
                                 "How much they take there; the trace that has waited longest is "
                                 "dropped beyond."));
  }
  Result<> validate() const {
    if (memory_limit.bytes > 0 && disk_limit.bytes >= 0) return {};
    return fail("memory_limit must be greater than zero, disk_limit not less", ErrorKind::invalid);
  }
  bool operator==(const WaitingTracesArguments&) const = default;
};

struct SharingArguments {
  bool enabled = false;

  static constexpr auto schema() {
    return fields(required<&SharingArguments::enabled>(
        "enabled",
        "Whether the nodes of a cluster bring the spans of a trace together at one of them."));
  }
  bool operator==(const SharingArguments&) const = default;
};

struct Arguments {
  std::vector<PolicyArguments> policies;
  Duration decision_wait = 30s;
  Duration decision_wait_after_root_received = 0s;
  uint64_t num_traces = 50'000;
  bool block_on_overflow = false;
  uint64_t expected_new_traces_per_sec = 0;
  bool sample_on_first_match = false;
  bool drop_pending_traces_on_shutdown = false;
  uint64_t maximum_trace_size_bytes = 0;
  DecisionCacheArguments decision_cache;
  std::optional<WaitingTracesArguments> waiting_traces;
  std::optional<SharingArguments> clustering;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        required_blocks<&T::policies>("policy",
                                      "Policies, one of which must match to keep a trace."),
        optional<&T::decision_wait>("decision_wait", "How long to wait for the spans of a trace."),
        optional<&T::decision_wait_after_root_received>(
            "decision_wait_after_root_received",
            "How long to wait once the root span has arrived; 0 means the same time."),
        optional<&T::num_traces>("num_traces", "Maximum number of undecided traces."),
        optional<&T::block_on_overflow>(
            "block_on_overflow",
            "Whether to refuse new traces instead of dropping the oldest when there are too many."),
        optional<&T::expected_new_traces_per_sec>("expected_new_traces_per_sec",
                                                  "Expected number of new traces per second.")
            .ignored("Tables grow as needed."),
        optional<&T::sample_on_first_match>(
            "sample_on_first_match", "Whether to skip the remaining policies after a match."),
        optional<&T::drop_pending_traces_on_shutdown>(
            "drop_pending_traces_on_shutdown",
            "Whether to drop undecided traces when the component stops."),
        optional<&T::maximum_trace_size_bytes>(
            "maximum_trace_size_bytes",
            "Maximum size of a trace; larger ones are dropped at once. 0 means no limit."),
        optional<&T::decision_cache>(
            "decision_cache",
            "Number of decisions to remember for late spans; `num_traces` by default."),
        block<&T::waiting_traces>("waiting_traces", "Where traces wait.").ours(),
        block<&T::clustering>("clustering", "Sampling by several nodes. Experimental.").ours(),
        required_block<&T::output>("output", "Components that receive the traces."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }
  Result<> validate() const {
    if (decision_wait < 1ms) return fail("decision_wait must be greater than zero");
    if (num_traces == 0) return fail("num_traces must be greater than zero");
    return {};
  }
};

}  // namespace alloy::otelcol::tail_sampling

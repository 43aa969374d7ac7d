// otelcol.processor.probabilistic_sampler keeps a share of traces or log records, the same one
// wherever it runs.
#include <algorithm>
#include <atomic>
#include <cmath>
#include <map>

#include <fmt/format.h>

#include "base/current.h"
#include "components/otelcol/shared/processing/edited_batch.h"
#include "components/otelcol/shared/processing/flow_signal.h"
#include "components/otelcol/shared/processing/policy_totals.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/otelcol/shared/processing/trace_state.h"
#include "text/number_text.h"

namespace alloy::otelcol::probabilistic_sampler {
namespace {

using otlp::AnyKind;
using otlp::AnyValue;
using ottl::Verdict;

constexpr double probability_min = 1.0 / static_cast<double>(threshold_never);

struct Arguments {
  double sampling_percentage = 0;
  uint32_t hash_seed = 0;
  std::string mode;
  bool fail_closed = true;
  int64_t sampling_precision = 4;
  std::string attribute_source = "traceID";
  std::string from_attribute;
  std::string sampling_priority;
  OutputArguments output;
  DebugMetricsArguments debug_metrics;

  static constexpr auto schema() {
    using T = Arguments;
    return fields(
        optional<&T::sampling_percentage>("sampling_percentage", "Percentage to keep."),
        optional<&T::hash_seed>(
            "hash_seed", "Seed of the hash. Samplers with the same seed keep the same traces."),
        optional<&T::mode>("mode", "hash_seed, the default, equalizing or proportional."),
        optional<&T::fail_closed>(
            "fail_closed", "Whether to drop items that can't be judged instead of keeping them."),
        optional<&T::sampling_precision>("sampling_precision",
                                         "Number of hexadecimal digits of the threshold, 1 to 14."),
        optional<&T::attribute_source>(
            "attribute_source",
            "What the decision for log records is based on: traceID or record."),
        optional<&T::from_attribute>(
            "from_attribute",
            "Attribute of the record that the decision is based on, for `record`."),
        optional<&T::sampling_priority>(
            "sampling_priority", "Attribute of log records that contains the percentage to keep."),
        required_block<&T::output>("output", "Components that receive the telemetry."),
        block<&T::debug_metrics>("debug_metrics", "The component's own metrics."));
  }

  Result<> validate() const {
    const auto percentage = static_cast<float>(sampling_percentage);
    if (!std::isfinite(percentage)) {
      return fail(fmt::format("sampling rate is invalid: {:f}%", percentage));
    }
    if (percentage < 0) return fail(fmt::format("sampling rate is negative: {:f}%", percentage));
    if (percentage > 0 && percentage / 100.0 < probability_min) {
      return fail(fmt::format("sampling rate is too small: {:g}%", percentage));
    }
    if (!attribute_source.empty() && attribute_source != "traceID" &&
        attribute_source != "record") {
      return fail(fmt::format("invalid attribute source: {}. Expected: traceID or record",
                              attribute_source));
    }
    if (sampling_precision < 1) {
      return fail(fmt::format("invalid sampling precision: {}", sampling_precision));
    }
    if (sampling_precision > 14) {
      return fail(
          fmt::format("sampling precision is too great, should be <= 14: {}", sampling_precision));
    }
    return {};
  }
};

// Hashes bytes to a randomness value as Grafana Alloy does: 14 bits of the hash decide, and the
// other bits are filler.
uint64_t hashed_randomness(std::string_view bytes, uint32_t seed) {
  uint32_t hash = 0x811c9dc5;  // The hash function is FNV-1a.
  const auto add = [&hash](unsigned char byte) { hash = (hash ^ byte) * 0x01000193; };
  for (int i = 0; i < 4; ++i) add(static_cast<unsigned char>(seed >> (8 * i)));
  for (const char c : bytes) add(static_cast<unsigned char>(c));
  const uint64_t deciding = hash & 0x3fff;
  const uint64_t rest = hash >> 18;
  return (0x3fff - deciding) << 42 | (rest ^ rest << 10) << 14 | deciding;
}

enum class Mode : uint8_t { never, hash_seed, equalizing, proportional };

// The facts on which the sampling decision for an item rests.
struct Evidence {
  std::string_view policy = "missing_randomness";  // The source of the randomness.
  std::optional<uint64_t> randomness;
  std::optional<uint64_t> threshold;  // The threshold that the item arrived with.
  bool is_clear = true;  // False if the sampling information is malformed or from another mode.
  bool is_kept = false;
};

class Sampler {
 public:
  explicit Sampler(Arguments arguments)
      : arguments_(std::move(arguments)),
        percentage_(std::min(static_cast<float>(arguments_.sampling_percentage), 100.0F)),
        share_of_hashes_(static_cast<uint32_t>(percentage_ * (0x4000 / 100.0F))),
        mode_(mode_of(arguments_.mode)) {
    used_of_spans_.add(&otlp::Span::trace_id);
    used_of_spans_.add(&otlp::Span::trace_state);
    used_of_spans_.add_attribute(&otlp::Span::attributes, "sampling.priority");
    used_of_logs_.add(&otlp::LogRecord::trace_id);
    for (const std::string_view key :
         {std::string_view("sampling.threshold"), std::string_view("sampling.randomness"),
          std::string_view(arguments_.from_attribute),
          std::string_view(arguments_.sampling_priority)}) {
      used_of_logs_.add_attribute(&otlp::LogRecord::attributes, key);
    }
  }

  const otlp::UsedFields& used_of_spans() const { return used_of_spans_; }
  const otlp::UsedFields& used_of_logs() const { return used_of_logs_; }

  Evidence judge_span(const otlp::Lazy<otlp::Span>& span, Scratch& scratch) const {
    const otlp::Span& read = span.read();
    auto state = SamplingState::parse(read.trace_state);
    Evidence evidence = state ? evidence_of(read, *state) : Evidence{.is_clear = false};
    const bool is_readable = evidence.is_clear;
    uint64_t threshold = threshold_for(evidence);
    if (const int priority = priority_of(read); priority >= 0) {
      evidence.policy = "sampling_priority";
      threshold = priority > 0 ? 0 : threshold_never;
    }
    evidence.is_kept = threshold <= evidence.randomness.value_or(randomness_max);
    if (!evidence.is_kept || !is_readable) return evidence;
    if (mode_ == Mode::hash_seed) state->randomness = evidence.randomness.value_or(randomness_max);
    state->threshold = std::max(threshold, evidence.threshold.value_or(0));
    span.edit().trace_state = scratch.keep(std::string_view(state->text()));
    return evidence;
  }

  Evidence judge_log(const otlp::Lazy<otlp::LogRecord>& record, Scratch& scratch) const {
    const otlp::LogRecord& read = record.read();
    Evidence evidence = evidence_of(read);
    const bool is_readable = evidence.is_clear;
    uint64_t threshold = threshold_for(evidence);
    if (const double share = share_asked_for(read); share >= probability_min && share <= 1) {
      evidence.policy = "sampling_priority";
      threshold = threshold_of(share, static_cast<int>(arguments_.sampling_precision));
    }
    evidence.is_kept = threshold <= evidence.randomness.value_or(randomness_max);
    if (!evidence.is_kept || !is_readable) return evidence;
    otlp::Attributes& attributes = record.edit().attributes;
    const auto set = [&](std::string_view key, const std::string& value) {
      attributes.set(scratch, key, AnyValue::text(scratch.keep(std::string_view(value))));
    };
    if (mode_ == Mode::hash_seed && evidence.randomness) {
      set("sampling.randomness", fmt::format("{:014x}", *evidence.randomness));
    }
    set("sampling.threshold", threshold_text(std::max(threshold, evidence.threshold.value_or(0))));
    return evidence;
  }

 private:
  static constexpr uint64_t randomness_max = threshold_never - 1;

  Mode mode_of(std::string_view name) const {
    if (percentage_ == 0) return Mode::never;
    if (name == "equalizing") return Mode::equalizing;
    if (name == "proportional") return Mode::proportional;
    return share_of_hashes_ == 0 ? Mode::never : Mode::hash_seed;
  }

  // Returns an item's sampling threshold. An incoming threshold that the item's randomness can't
  // have passed is removed.
  uint64_t threshold_for(Evidence& evidence) const {
    const bool contradicts =
        evidence.randomness && evidence.threshold && *evidence.randomness < *evidence.threshold;
    if (contradicts) evidence.threshold.reset();
    if (!evidence.is_clear || !evidence.randomness || contradicts) {
      return arguments_.fail_closed ? threshold_never : 0;
    }
    const double ratio = percentage_ / 100.0;
    const auto precision = static_cast<int>(arguments_.sampling_precision);
    switch (mode_) {
      case Mode::never:
        return threshold_never;
      case Mode::hash_seed:
        return uint64_t{0x4000 - share_of_hashes_} << 42;
      case Mode::equalizing:
        return std::max(threshold_of(ratio, precision), evidence.threshold.value_or(0));
      case Mode::proportional:
        break;
    }
    const double before = 1 - static_cast<double>(evidence.threshold.value_or(0)) /
                                  static_cast<double>(threshold_never);
    return threshold_of(before * ratio, precision);
  }

  // Uses the item's information from earlier sampling, which the hash_seed mode can't work with.
  Evidence evidence_of(std::optional<uint64_t> randomness, std::optional<uint64_t> threshold,
                       std::string_view trace_id) const {
    if (mode_ == Mode::never) {
      return {.policy = "sampling_priority", .randomness = randomness_max, .threshold = threshold};
    }
    if (mode_ == Mode::hash_seed) return {.is_clear = !randomness && !threshold};
    if (randomness) {
      return {.policy = "sampling_randomness", .randomness = randomness, .threshold = threshold};
    }
    const auto of_trace = randomness_of(trace_id);
    return {.policy = of_trace ? "trace_id_w3c" : "missing_randomness",
            .randomness = of_trace,
            .threshold = threshold};
  }

  void use_hash_of_trace(std::string_view trace_id, Evidence& evidence) const {
    if (!randomness_of(trace_id)) return;
    evidence.policy = "trace_id_hash";
    evidence.randomness = hashed_randomness(trace_id, arguments_.hash_seed);
  }

  Evidence evidence_of(const otlp::Span& span, const SamplingState& state) const {
    Evidence evidence = evidence_of(state.randomness, state.threshold, span.trace_id);
    if (mode_ == Mode::hash_seed) use_hash_of_trace(span.trace_id, evidence);
    return evidence;
  }

  Evidence evidence_of(const otlp::LogRecord& record) const {
    bool is_malformed = false;
    const auto find = [&](std::string_view key, size_t digits_min) -> std::optional<uint64_t> {
      const AnyValue* value = record.attributes.find(key);
      if (value == nullptr || !value->is(AnyKind::text) || value->as_text().empty()) return {};
      const auto parsed = parse_threshold(value->as_text());
      is_malformed |= !parsed || value->as_text().size() < digits_min;
      return parsed;
    };
    const auto threshold = find("sampling.threshold", 1);
    const auto randomness = find("sampling.randomness", 14);
    Evidence evidence = is_malformed ? Evidence{.is_clear = false}
                                     : evidence_of(randomness, threshold, record.trace_id);
    if (mode_ != Mode::hash_seed) return evidence;
    if (arguments_.attribute_source == "traceID") use_hash_of_trace(record.trace_id, evidence);
    if (evidence.randomness || arguments_.from_attribute.empty()) return evidence;
    const AnyValue* value = record.attributes.find(arguments_.from_attribute);
    if (value == nullptr) return evidence;
    const std::string bytes =
        value->is(AnyKind::bytes) ? std::string(value->as_bytes()) : value->to_text();
    if (bytes.empty()) return evidence;
    evidence.policy = arguments_.from_attribute;
    evidence.randomness = hashed_randomness(bytes, arguments_.hash_seed);
    return evidence;
  }

  // Returns 0 for spans that are to go, 1 for those that are to stay, and -1 for others.
  static int priority_of(const otlp::Span& span) {
    const AnyValue* value = span.attributes.find("sampling.priority");
    if (value == nullptr) return -1;
    double number = -1;
    if (value->is(AnyKind::integer)) {
      number = static_cast<double>(value->as_integer());
    } else if (value->is(AnyKind::real)) {
      number = value->as_real();
    } else if (value->is(AnyKind::text)) {
      number = parse_double(value->as_text()).value_or(-1);
    }
    return number == 0 ? 0 : number > 0 ? 1 : -1;
  }

  double share_asked_for(const otlp::LogRecord& record) const {
    if (arguments_.sampling_priority.empty()) return 0;
    const AnyValue* value = record.attributes.find(arguments_.sampling_priority);
    if (value == nullptr) return 0;
    if (value->is(AnyKind::integer)) return static_cast<double>(value->as_integer()) / 100;
    return value->is(AnyKind::real) ? value->as_real() / 100 : 0;
  }

  Arguments arguments_;
  float percentage_;
  uint32_t share_of_hashes_;  // The number of hash values to keep, out of 0x4000.
  Mode mode_;
  otlp::UsedFields used_of_spans_;
  otlp::UsedFields used_of_logs_;
};

class ProbabilisticSampler final : public Processor<Arguments> {
 public:
  explicit ProbabilisticSampler(const Options& options) : Processor(options) {
    options.metrics.collector([this](MetricFamilies& families) { totals().add_to(families); });
  }

  bool accepts(otlp::Signal signal) const override {
    return signal != otlp::Signal::metrics && Processor::accepts(signal);
  }
  Result<> configure(const Arguments& arguments) override {
    sampler_.set(std::make_shared<const Sampler>(arguments));
    return {};
  }
  std::optional<Described> debug_info() const override { return described(totals()); }

 private:
  Result<> take(const otlp::Batch& batch) override {
    const std::shared_ptr<const Sampler> sampler = sampler_.get();
    const bool is_traces = batch.signal == otlp::Signal::traces;
    EditedBatch edited(batch, options().clock);
    std::map<std::pair<std::string_view, bool>, size_t> judged;  // Counts by policy and decision.
    const auto judge = [&](ottl::Context& context) -> Result<Verdict> {
      const Evidence evidence = is_traces ? sampler->judge_span(*context.span, context.scratch)
                                          : sampler->judge_log(*context.log, context.scratch);
      ++judged[{evidence.policy, evidence.is_kept}];
      return evidence.is_kept ? Verdict::keep : Verdict::remove;
    };
    TRY(edited.visit(is_traces ? ottl::Level::span : ottl::Level::log, judge, ottl::Hollow::remove,
                     is_traces ? &sampler->used_of_spans() : &sampler->used_of_logs()));
    TRY(const size_t kept, pass_and_count(std::move(edited)));
    const size_t dropped = batch.items - kept;
    Counts& counts = is_traces ? spans_ : records_;
    counts.kept += kept;
    counts.dropped += dropped;
    for (const auto& [decision, items] : judged) {
      const auto& [policy, is_kept] = decision;
      options()
          .metrics
          .counter(
              fmt::format("otelcol_processor_probabilistic_sampler_count_{}_sampled_total",
                          is_traces ? "traces" : "logs"),
              "Count of items that were sampled or not",
              is_kept ? FlowMeaning() : flow::left_out(flow_signal_of(batch.signal), "sampling"),
              {{"policy", std::string(policy)}, {"sampled", is_kept ? "true" : "false"}})
          .add(static_cast<double>(items));
    }
    return {};
  }

  // All spans together count as one policy, and so do all log records.
  PolicyTotals totals() const {
    PolicyTotals totals;
    for (const auto& [name, counts] : {std::pair("spans", &spans_), std::pair("logs", &records_)}) {
      const uint64_t kept = counts->kept;
      const uint64_t dropped = counts->dropped;
      if (kept + dropped == 0) continue;
      totals.policies.push_back({.policy = name, .matched = kept, .dropped = dropped});
    }
    return totals;
  }

  struct Counts {
    std::atomic<uint64_t> kept = 0;
    std::atomic<uint64_t> dropped = 0;
  };
  Counts spans_;
  Counts records_;
  Current<Sampler> sampler_;
};

}  // namespace
}  // namespace alloy::otelcol::probabilistic_sampler

namespace alloy {

extern constexpr ComponentType otelcol_processor_probabilistic_sampler = {
    .name = "otelcol.processor.probabilistic_sampler",
    .doc = "Keeps a share of the traces or log records.",
    .supports_live_debugging = true,
    .is_pure = true,
    .arguments = &schema_of<otelcol::probabilistic_sampler::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create =
        create<otelcol::ProcessorComponent<otelcol::probabilistic_sampler::ProbabilisticSampler>>,
};

}  // namespace alloy

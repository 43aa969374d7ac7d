#include "components/otelcol/connector/spanmetrics/span_reader.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "components/otelcol/shared/processing/trace_state.h"
#include "signals/otlp/first_field.h"

namespace alloy::otelcol::spanmetrics {

using otlp::SpanField;

SpanReader::SpanReader(std::shared_ptr<const Program> program) : program_(std::move(program)) {
  for (const Dimensions* each : {&program_->common, &program_->of_calls, &program_->of_durations}) {
    each->add_names_to(names_);
    each->add_globs_to(globs_);
  }
}

inline bool SpanReader::is_dimension(std::string_view key) const {
  if (names_.has_attribute(key)) return true;
  return !globs_.empty() &&
         std::ranges::any_of(globs_, [key](const auto* glob) { return glob->matches(key); });
}

MeasuredSpan SpanReader::read(std::string_view span, const otlp::Digest& around) {
  uint32_t code = 0;
  if (fields_.size() < span.size() + sizeof code) fields_.resize(span.size() + sizeof code);
  // Encoded fields are self-delimiting, so different ones never concatenate to the same bytes.
  char* out = fields_.data() + sizeof code;
  MeasuredSpan measured{.dimensions = around};
  std::string_view trace_state;
  uint64_t start = 0;
  uint64_t end = 0;
  const char* const span_end = span.data() + span.size();
  for (const char* at = span.data(); at != span_end;) {
    const otlp::FoundField field = otlp::first_field(at, span_end);
    if (field.end == nullptr) break;
    const char* const begin = std::exchange(at, field.end);
    if (field.number == SpanField::attribute) {
      if (is_dimension(otlp::key_of_attribute(field.bytes()))) out = std::copy(begin, at, out);
    } else if (field.number == SpanField::name || field.number == SpanField::kind) {
      out = std::copy(begin, at, out);
    } else if (field.number == SpanField::start_time) {
      start = field.fixed64();
    } else if (field.number == SpanField::end_time) {
      end = field.fixed64();
    } else if (field.number == SpanField::status) {
      code = otlp::status_code_in(field.bytes(), code);
    } else if (field.number == SpanField::trace_state) {
      trace_state = field.bytes();
    } else if (field.number == SpanField::event) {
      measured.has_events = true;
    }
  }
  std::memcpy(fields_.data(), &code, sizeof code);
  measured.dimensions.add(std::string_view(fields_.data(), out));
  measured.nanoseconds = end > start ? end - start : 0;
  if (trace_state.empty()) return measured;
  measured.represented = adjusted_count(trace_state);
  if (program_->has_sampling_method) measured.dimensions.add(sampling_method(trace_state));
  return measured;
}

std::string_view sampling_method(std::string_view trace_state) {
  const auto state = SamplingState::parse(trace_state);
  return state && state->threshold ? "extrapolated" : "counted";
}

}  // namespace alloy::otelcol::spanmetrics

// Puts references such as "${env:KEY}" back in place of their values, in what `alloy otel` shows.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "base/metrics.h"
#include "base/mutex.h"
#include "convert/otelcol/sources.h"
#include "syntax/source.h"

namespace alloy::app {

// It is thread-safe.
class ReferenceMask {
 public:
  // Earlier values stay hidden, because a reload may fail and leave them in force.
  void add(std::span<const convert::otelcol::Replacement> replacements);

  // Masks only the strings and the numeric settings in a configuration, a plan or JSON.
  std::string apply(std::string_view text) const;
  // Masks values in any kind of text, except for common words such as "info" and "0".
  std::string apply_within(std::string_view text) const;
  // Masks only the field values of a log line, so that programs can still parse it.
  std::string apply_to_log(std::string_view line) const;

 private:
  mutable Mutex mutex_;
  // The index has each value in all spellings that it can have in a quoted string.
  convert::otelcol::ReferenceIndex references_ GUARDED_BY(mutex_);
};

// With a null mask, masked() changes nothing and the returned functions are empty.
std::string masked(const ReferenceMask* mask, std::string text);
std::vector<syntax::SourcePointer> masked(const ReferenceMask* mask,
                                          std::vector<syntax::SourcePointer> sources);
std::function<std::string(std::string)> masking(const ReferenceMask* mask);
std::function<std::string(std::string)> masking_lines(const ReferenceMask* mask);
std::function<std::string(std::string)> masking_log(const ReferenceMask* mask);

// Passes metrics on, with substituted values masked by their references in all labels except those
// whose values the program itself defines.
class MaskingSink final : public MetricSink {
 public:
  MaskingSink(const ReferenceMask& mask, MetricSink& out) : mask_(mask), out_(out) {}
  using MetricSink::add;
  void add(const MetricView& metric) override;

 private:
  const ReferenceMask& mask_;
  MetricSink& out_;
};

}  // namespace alloy::app

// Processors that run statements of OTTL.
#pragma once

#include <array>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/current.h"
#include "components/otelcol/shared/processing/processor.h"
#include "components/otelcol/shared/processing/statement_totals.h"
#include "ottl/program.h"

namespace alloy::otelcol {

// The compiled OTTL statements of a processor, by signal.
class StatementProgram {
 public:
  struct Part {
    ottl::Group group;
    ottl::ErrorMode error_mode = ottl::ErrorMode::ignore;
  };

  // Adds statements. Invalid ones are omitted, and check() reports them.
  void add(const ottl::Source& source, ottl::ErrorMode error_mode);
  // Fails with all errors at once.
  Result<> check() const;
  // Logs the errors that don't keep a configuration from loading.
  void log_warnings(const Logger& logger) const;

  // Returns the signal's groups of statements in the order in which they were added.
  std::span<const Part> parts(otlp::Signal signal) const {
    return parts_[static_cast<size_t>(signal)];
  }
  StatementTotals totals() const;

 private:
  std::array<std::vector<Part>, otlp::signal_count> parts_;
  std::string errors_;
};

// `Arguments` must have a member `program` with the compiled statements.
template <class Arguments>
class StatementProcessor : public Processor<Arguments> {
 public:
  explicit StatementProcessor(const Options& options) : Processor<Arguments>(options) {
    options.metrics.collector([this](MetricFamilies& families) { totals().add_to(families); });
  }

  Result<> configure(const Arguments& arguments) override {
    arguments.program->log_warnings(this->options().logger);
    program_.set(arguments.program);
    return {};
  }
  std::optional<Described> debug_info() const override { return described(totals()); }

 protected:
  std::shared_ptr<const StatementProgram> program() const { return program_.get(); }

 private:
  StatementTotals totals() const {
    const std::shared_ptr<const StatementProgram> program = program_.get();
    return program ? program->totals() : StatementTotals();
  }

  Current<StatementProgram> program_;
};

}  // namespace alloy::otelcol

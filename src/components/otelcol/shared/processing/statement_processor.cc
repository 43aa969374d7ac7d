#include "components/otelcol/shared/processing/statement_processor.h"

namespace alloy::otelcol {

void StatementProgram::add(const ottl::Source& source, ottl::ErrorMode error_mode) {
  auto group = ottl::Group::compile(source);
  if (group) {
    parts_[static_cast<size_t>(source.signal)].push_back({*std::move(group), error_mode});
    return;
  }
  if (!errors_.empty()) errors_ += "; ";
  errors_ += group.error().message();
}

Result<> StatementProgram::check() const {
  if (!errors_.empty()) return fail(errors_, ErrorKind::invalid);
  return {};
}

void StatementProgram::log_warnings(const Logger& logger) const {
  for (const std::vector<Part>& parts : parts_) {
    for (const Part& part : parts) part.group.log_warnings_once(logger);
  }
}

StatementTotals StatementProgram::totals() const {
  StatementTotals totals;
  for (const std::vector<Part>& parts : parts_) {
    for (const Part& part : parts) totals.add(part.group);
  }
  return totals;
}

}  // namespace alloy::otelcol

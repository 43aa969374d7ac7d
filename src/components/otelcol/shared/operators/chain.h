// The chain of a component's log operators.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/mutex.h"
#include "components/otelcol/shared/operators/operator.h"
#include "schema/fields.h"

namespace alloy::otelcol::operators {

// The operators as they are in a configuration: [{type = "json_parser"}, ...]
using OperatorList = std::vector<std::map<std::string, Value>>;

class Chain {
 public:
  static Result<std::unique_ptr<Chain>> create(const OperatorList& settings,
                                               const OperatorContext& around);

  // Runs the records through the operators, and adds the results to the batch. Thread-safe.
  void process(std::span<Entry> entries, Batch& batch);
  // Releases held records that have waited long enough (or all of them). If the batch `has_more`
  // afterwards, the call has to be repeated with a new batch.
  void flush(SteadyTime now, Batch& batch);
  // Takes over the unfinished lines of the chain that this one replaces. Neither may be in use.
  void take_over(Chain& former);
  // Returns the interval for calling flush(), or nothing if it isn't needed.
  std::optional<Duration> flush_interval() const;
  // See Operator::is_cut_line().
  bool is_cut_line(std::string_view line) const;

 private:
  static size_t bytes_base();
  Result<> name_operators();
  Result<> connect();
  void report_too_large(size_t records) const;

  Logger logger_;
  std::vector<OperatorPointer> operators_;
  std::vector<Operator*> in_order_;  // The operators in topological order.
  bool has_state_ = false;
  SerialMutex mutex_;  // Threads take turns if an operator holds records back.
};

// Returns what `validate --strict` reports about the operators in this field.
std::vector<FieldError> check_strictly(std::string_view field, const OperatorList& settings);

}  // namespace alloy::otelcol::operators

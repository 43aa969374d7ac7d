// Groups of statements and conditions, compiled: what processors run on telemetry.
#pragma once

#include <atomic>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "base/log.h"
#include "ottl/compile.h"
#include "ottl/walk.h"
#include "schema/describe.h"

namespace alloy::ottl {

// This decides what happens if a statement fails.
enum class ErrorMode : uint8_t {
  propagate,  // Processing stops, and the sender gets the error.
  ignore,     // The error is logged, and the next statement runs.
  silent,     // The next statement runs, and nothing is logged.
};
constexpr auto enum_names(ErrorMode) {
  return std::array{EnumName{ErrorMode::propagate, "propagate"},
                    EnumName{ErrorMode::ignore, "ignore"}, EnumName{ErrorMode::silent, "silent"}};
}
// The contexts that a configuration may name.
constexpr auto enum_names(Level) {
  return std::array{EnumName{Level::resource, "resource"},
                    EnumName{Level::scope, "scope"},
                    EnumName{Level::span, "span"},
                    EnumName{Level::spanevent, "spanevent"},
                    EnumName{Level::metric, "metric"},
                    EnumName{Level::datapoint, "datapoint"},
                    EnumName{Level::log, "log"}};
}

class Group;

// Counts for one batch how often each statement applied and failed. Failures are therefore counted
// and logged once per statement, not per item.
class Tally {
 public:
  struct Count {
    uint64_t applied = 0;
    uint64_t changed = 0;
    uint64_t failed = 0;
  };

  // The destructor logs the failures and adds to the groups' totals, so the groups must outlive it.
  explicit Tally(const Logger& logger) : logger_(logger) {}
  ~Tally();
  Tally(const Tally&) = delete;
  Tally& operator=(const Tally&) = delete;

  // Records a failure, and returns the error if the mode is `propagate`.
  Result<> add(std::string_view statement, Error error, ErrorMode mode);
  // The conditions come first, then the statements. Valid as long as the group and this object.
  std::span<Count> counts_of(const Group& group);

 private:
  struct Failure {
    std::string_view statement;  // Points into the program.
    std::string first;
    size_t count = 0;
  };
  struct Counts {
    const Group* group = nullptr;
    std::vector<Count> counts;
  };
  const Logger& logger_;
  std::vector<Failure> failures_;
  std::vector<Counts> counts_;
};

// Holds the configured statements and conditions. A missing context is inferred from the paths,
// each of which must then begin with its context.
struct Source {
  otlp::Signal signal = otlp::Signal::logs;
  std::optional<Level> context;
  std::vector<std::string> statements;
  std::vector<std::string> conditions;
  Dialect dialect = Dialect::statements;
};

// An error in one of the texts of a source.
struct StatementError {
  enum class In : uint8_t { statements, conditions };
  In in = In::statements;
  size_t index = 0;     // The index of the statement or condition.
  uint32_t offset = 0;  // The position in the text.
  std::string message;
};

class Group {
 public:
  // Fails with all errors joined by "; ". A syntax error hides the others.
  static Result<Group> compile(const Source& source);
  // Returns the errors of compile() with their positions, or the warnings if there are none.
  static std::vector<StatementError> find_errors(const Source& source);

  Level level() const { return level_; }
  // Returns the fields that the group reads or changes, for Telemetry::visit(). Null means that it
  // may use all.
  const otlp::UsedFields* used_fields() const { return used_fields_ ? &*used_fields_ : nullptr; }
  // Tells whether any of the conditions is true, or whether there are none.
  Result<bool> holds(Context& context, ErrorMode mode, Tally& tally) const;
  size_t size() const { return conditions_.size() + statements_.size(); }
  // Runs the statements if any of the conditions holds.
  Result<> run(Context& context, ErrorMode mode, Tally& tally) const;

  // A condition or statement and how often it applied and failed since it was compiled.
  struct Total {
    std::string_view text;  // Owned by the group of statements.
    uint64_t applied = 0;
    std::optional<uint64_t> changed;  // How often a statement changed something.
    uint64_t failed = 0;
  };
  // Returns the totals of the conditions, then those of the statements.
  std::vector<Total> totals() const;
  // This function is thread-safe.
  void add_to_totals(std::span<const Tally::Count> counts) const;
  // Warnings are errors that don't keep a configuration from loading. From any thread.
  void log_warnings_once(const Logger& logger) const;

 private:
  struct AtomicCount {
    std::atomic<uint64_t> applied = 0;
    std::atomic<uint64_t> changed = 0;
    std::atomic<uint64_t> failed = 0;
  };
  struct Compiled {
    std::string text;
    ExpressionPointer editor;  // Null if this is a condition and not a statement.
    ExpressionPointer condition;
    bool is_set = false;
  };

  // Fails with `errors` empty if the problem is in the source as a whole, not in one text.
  static Result<Group> compile(const Source& source, std::vector<StatementError>& errors);
  Result<> run_statements(Context& context, ErrorMode mode, Tally& tally) const;

  Level level_ = Level::log;
  std::optional<otlp::UsedFields> used_fields_;
  std::vector<Compiled> statements_;
  std::vector<Compiled> conditions_;
  mutable std::vector<AtomicCount> totals_;  // A count per condition, then per statement.
  std::vector<StatementError> warnings_;
  std::unique_ptr<std::atomic<bool>> has_warned_ = std::make_unique<std::atomic<bool>>(false);
};

}  // namespace alloy::ottl

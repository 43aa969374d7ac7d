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
  propagate,  // Ends everything: the sender gets the error.
  ignore,     // Is logged; the next one runs.
  silent,     // Only the next one runs.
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

  // In the end logs what failed, and adds to the totals of the groups, which must still be there.
  explicit Tally(const Logger& logger) : logger_(logger) {}
  ~Tally();
  Tally(const Tally&) = delete;
  Tally& operator=(const Tally&) = delete;

  // Returns the error if it ends everything.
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

// Texts as they are configured. Without a context it is inferred from the paths, each of which
// then has to begin with its context.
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
  size_t index = 0;     // The index of the text.
  uint32_t offset = 0;  // The position in the text.
  std::string message;
};

class Group {
 public:
  // All errors at once, joined by "; "; one of syntax hides the others.
  static Result<Group> compile(const Source& source);
  // The same errors, each with its place. If there are none, the warnings.
  static std::vector<StatementError> find_errors(const Source& source);

  Level level() const { return level_; }
  // The fields of its items that it reads or changes, for Telemetry::visit(). Null if it can be
  // all.
  const otlp::UsedFields* used_fields() const { return used_fields_ ? &*used_fields_ : nullptr; }
  // Tells whether any of the conditions is true, or whether there are none.
  Result<bool> holds(Context& context, ErrorMode mode, Tally& tally) const;
  size_t size() const { return conditions_.size() + statements_.size(); }
  // The statements, if any of the conditions holds.
  Result<> run(Context& context, ErrorMode mode, Tally& tally) const;

  // A condition or statement and how often it applied and failed since it was compiled.
  struct Total {
    std::string_view text;  // Points into the group.
    uint64_t applied = 0;
    std::optional<uint64_t> changed;  // Of a statement: how often it found something to change.
    uint64_t failed = 0;
  };
  // Conditions first.
  std::vector<Total> totals() const;
  // From any thread.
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
    ExpressionPointer editor;  // Null for conditions.
    ExpressionPointer condition;
    bool is_set = false;
  };

  // Fails without errors if it is the whole that is wrong.
  static Result<Group> compile(const Source& source, std::vector<StatementError>& errors);
  Result<> run_statements(Context& context, ErrorMode mode, Tally& tally) const;

  Level level_ = Level::log;
  std::optional<otlp::UsedFields> used_fields_;
  std::vector<Compiled> statements_;
  std::vector<Compiled> conditions_;
  mutable std::vector<AtomicCount> totals_;  // One for each condition, then for each statement.
  std::vector<StatementError> warnings_;
  std::unique_ptr<std::atomic<bool>> has_warned_ = std::make_unique<std::atomic<bool>>(false);
};

}  // namespace alloy::ottl

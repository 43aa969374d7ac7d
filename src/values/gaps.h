// Shows what an expression lacks because of a gap: a part that is no literal and has turned out to
// be the empty text, as an unset variable does. The expression is evaluated again with one gap
// filled at a time, so no function or form of the language needs a rule of its own.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string_view>

#include "values/capsule.h"
#include "values/evaluate.h"

namespace alloy {

// Records the expression that defines a name, so that empty values in it can be traced too.
struct Definition final : Capsule {
  std::string_view type_name() const override { return "definition"; }

  syntax::FilePointer file;  // The file owns the expression.
  const syntax::Expression* expression = nullptr;
  std::shared_ptr<const Scope> scope;
  size_t names = 0;  // The number of leading path segments that this definition covers.
};

// A scope offers definitions under this name, which no expression can spell. To look one up, append
// the value's path to the name.
inline constexpr std::string_view definitions_name = "definitions of values";

// Returns null if the scope has no definition for the beginning of the path.
std::shared_ptr<const Definition> find_definition(const Scope& scope,
                                                  std::span<const std::string_view> path);

// The placeholder for an expression's empty part. Nobody writes it, and case conversion keeps it.
inline constexpr std::string_view gap_filler = "73910482655";

// Fills each gap (a part that evaluated to "") in turn, and calls `visit` with the result unless
// that fails. Returns false if that is too much work, so that some gaps remain untried.
bool visit_with_filled_gaps(const syntax::Expression& expression, const Evaluation& evaluation,
                            const std::function<void(const Value&)>& visit);

// Tells the evaluator which empty value to replace. current() is null outside
// visit_with_filled_gaps().
class GapFilling {
 public:
  static GapFilling* current() { return current_; }

  explicit GapFilling(size_t gap) : gap_(gap) { current_ = this; }
  ~GapFilling() { current_ = nullptr; }
  GapFilling(const GapFilling&) = delete;
  GapFilling& operator=(const GapFilling&) = delete;

  void fill_if_due(const syntax::Expression& part, Value& value);
  bool has_filled() const { return seen_ > gap_; }

 private:
  static inline constinit thread_local GapFilling* current_ = nullptr;

  const size_t gap_;
  size_t seen_ = 0;
};

}  // namespace alloy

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

// Says how a name has got its value, so that the gaps in it can be found too.
struct Definition final : Capsule {
  std::string_view type_name() const override { return "definition"; }

  syntax::FilePointer file;  // The file owns the expression.
  const syntax::Expression* expression = nullptr;
  std::shared_ptr<const Scope> scope;
  size_t names = 0;  // How many names of the path this definition covers.
};

// A scope that offers definitions has this variable, which no expression can spell. The path of a
// value follows it.
inline constexpr std::string_view definitions_name = "definitions of values";

// Returns null if the scope has no definition for the beginning of the path.
std::shared_ptr<const Definition> find_definition(const Scope& scope,
                                                  std::span<const std::string_view> path);

// A gap is filled with this text, which nobody writes and no change of case alters.
inline constexpr std::string_view gap_filler = "73910482655";

// Calls `visit` with the value for each gap that can be filled without an error. Returns false if
// that is too much work, so that some gaps remain untried.
bool visit_with_filled_gaps(const syntax::Expression& expression, const Evaluation& evaluation,
                            const std::function<void(const Value&)>& visit);

// Tells the evaluator which gap to fill. current() is null outside visit_with_filled_gaps().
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

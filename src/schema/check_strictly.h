// Checks a block by evaluating everything that is known without running anything. `validate
// --strict` does this after the checks in check.h.
#pragma once

#include <functional>
#include <optional>

#include "schema/fields.h"
#include "schema/find_field.h"
#include "schema/hints.h"
#include "syntax/ast.h"
#include "syntax/diagnostics.h"
#include "values/evaluate.h"
#include "values/references.h"

namespace alloy {

class StrictChecker {
 public:
  // Tells whether a reference has the same value on every machine, as the standard library does.
  using IsKnown = std::function<bool(const Reference&)>;
  // The type that a reference will evaluate to. Both members are null if it isn't known.
  struct Referent {
    const MemberType* type = nullptr;  // Set if the reference names an export.
    const Schema* exports = nullptr;   // Set if the reference names a whole component.
  };
  using TypeOf = std::function<Referent(const Reference&)>;

  // The checker adds its diagnostics to `found`, except for those that are already there.
  StrictChecker(std::string_view file, IsKnown is_known, TypeOf type_of, EvaluationBudget& budget,
                syntax::Diagnostics& found)
      : file_(file),
        is_known_(std::move(is_known)),
        type_of_(std::move(type_of)),
        budget_(budget),
        found_(found) {}

  // Reports expressions that can't be evaluated, values that don't fit, refused fields, and structs
  // that their own validate() or check_strictly() refuses. The block's own label isn't checked.
  void check(const Schema& schema, const syntax::BlockStatement& block);
  // Checks an expression that may have any type: can it be evaluated?
  void check(const syntax::Expression& expression) { check_parts(expression, Quoting::shown); }

 private:
  // Says how much is known of an attribute's value.
  enum class Knowledge : unsigned char { known, unknown, wrong };

  void check_block(const Schema& outer, const syntax::BlockStatement& block);
  void check_dynamic(const Schema& outer, const syntax::BlockStatement& block);
  void check_map(const syntax::BlockStatement& block);
  Knowledge check_attribute(const FoundField& found, const syntax::AttributeStatement& attribute);
  void check_refused(const Schema& schema, const void* object,
                     const syntax::AttributeStatement& attribute);
  // Checks an expression's parts, and returns its value if all are known and valid.
  std::optional<Value> check_parts(const syntax::Expression& expression, Quoting quoting);
  // Checks whether references provide the type that the attribute, or the elements of its list,
  // need.
  void check_types(const MemberType& wanted, const syntax::Expression& expression);

  void ask_strictly(const Schema& schema, const syntax::BlockStatement& block, const void* object);
  Evaluation evaluation(Quoting quoting = Quoting::shown) const;
  bool is_known(const syntax::Expression& expression) const;
  bool has_error_in(syntax::Span span) const;
  void add(syntax::Span span, const EvaluationError& error, Notes notes = {});

  std::string_view file_;
  IsKnown is_known_;
  TypeOf type_of_;
  EvaluationBudget& budget_;
  std::vector<std::string_view> iterators_;  // The variables of the enclosing dynamic blocks.
  syntax::Diagnostics& found_;
};

}  // namespace alloy

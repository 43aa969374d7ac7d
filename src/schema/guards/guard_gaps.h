// Finds the parts of a guard's expression that have turned out empty, as an unset variable does.
#pragma once

#include <string>
#include <vector>

#include "base/error.h"
#include "base/member_traits.h"
#include "values/evaluate.h"

namespace alloy {

// Tells whether the value is an empty text, although the expression is no literal.
bool turns_out_empty(const syntax::Expression& part, const Evaluation& evaluation);

// Tells whether a computed text has a "" that may come from a part which has turned out empty.
bool has_empty_quotation(const syntax::Expression& text, const Evaluation& evaluation);
// This variable is set in a module whose text was built with an empty part, so a "" may be
// unintended.
inline constexpr std::string_view text_has_gap_name = "text has gap";

// Tells whether a boolean depends on a call such as to_bool() whose argument is an empty text.
bool lacks_last_argument(const syntax::Expression& whole, const Evaluation& evaluation);

// An element of the list of paths that need credentials, or need none.
struct GuardPath {
  std::string text;
  bool lacks_part = false;  // A part of the path has turned out empty.
  bool operator==(const GuardPath&) const = default;
};

template <>
struct MemberTraits<GuardPath> {
  static constexpr std::string_view name = "string";
  static Result<GuardPath> parse(std::string_view text) { return GuardPath{std::string(text)}; }
  static std::string format(const GuardPath& path) { return path.text; }
};

// Clears each path that is only a folder because its last part evaluated to "", and flags other
// paths that lack a part.
void settle_paths(std::vector<GuardPath>& paths, const syntax::Expression& expression,
                  const Evaluation& evaluation);

}  // namespace alloy

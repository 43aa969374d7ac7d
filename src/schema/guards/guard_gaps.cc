#include "schema/guards/guard_gaps.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/system/stack_room.h"
#include "syntax/parts.h"
#include "values/access_chain.h"
#include "values/convert.h"
#include "values/gaps.h"
#include "values/secret.h"

namespace alloy {
namespace {

bool has_empty_part(const syntax::Expression& whole, const Evaluation& evaluation) {
  return std::ranges::any_of(syntax::parts_of(whole), [&](const syntax::Expression* part) {
    return turns_out_empty(*part, evaluation) || has_empty_part(*part, evaluation);
  });
}

std::string text_of(const syntax::Expression& part, const Evaluation& evaluation) {
  const auto value = evaluate(part, evaluation);
  if (!value) return "";
  if (const SecretText* secret = value->secret()) return std::string(secret->text());
  return value->is_string() ? std::string(value->as_string()) : "";
}

// Returns null unless the expression is only the name of a value that has a definition.
std::shared_ptr<const Definition> definition_of(const syntax::Expression& whole,
                                                const Scope& scope) {
  const auto* const access = syntax::as<syntax::AccessExpression>(whole);
  if (access == nullptr) return nullptr;
  const AccessChain chain(*access);
  const auto* const first = syntax::as<syntax::IdentifierExpression>(chain[0]);
  if (first == nullptr) return nullptr;
  std::vector<std::string_view> path = {first->identifier.name};
  for (size_t i = 1; i < chain.size(); ++i) path.push_back(chain.name(i).name);
  auto definition = find_definition(scope, path);
  return definition != nullptr && definition->names == path.size() ? definition : nullptr;
}

// Returns the operands that decide the value of a boolean expression.
std::vector<const syntax::Expression*> deciding_parts(const syntax::Expression& whole,
                                                      const Evaluation& evaluation) {
  const auto holds = [&](const syntax::Expression* part) {
    const auto value = evaluate(*part, evaluation);
    return value && value->type() == ValueType::boolean && value->as_boolean();
  };
  if (const auto* choice = syntax::as<syntax::ConditionalExpression>(whole))
    return {choice->condition, holds(choice->condition) ? choice->when_true : choice->when_false};
  if (const auto* pair = syntax::as<syntax::BinaryExpression>(whole)) {
    if (pair->operation == syntax::TokenKind::equal ||
        pair->operation == syntax::TokenKind::not_equal) {
      // Only booleans are split, since comparing strings may be a deliberate test for an unset
      // variable.
      const auto left = evaluate(*pair->left, evaluation);
      if (left && left->type() == ValueType::boolean) return {pair->left, pair->right};
    }
    const bool is_or = pair->operation == syntax::TokenKind::logical_or;
    if (!is_or && pair->operation != syntax::TokenKind::logical_and) return {};
    if (holds(pair->left) == is_or) return {pair->left};
    return {pair->left, pair->right};
  }
  if (const auto* negation = syntax::as<syntax::UnaryExpression>(whole)) return {negation->value};
  if (const auto* parentheses = syntax::as<syntax::ParenExpression>(whole))
    return {parentheses->inner};
  return {};
}

using Paths = std::set<std::string, std::less<>>;

// Collects the paths that are only in a list because parts of their text evaluated to "".
struct LeftOver {
  Paths folders;  // Folders that remain because a path's file part is empty.
  Paths others;
  bool is_complete = false;  // Each empty part of the expression has been tried filled in.

  void add(std::string filled) {
    size_t begin = filled.find(gap_filler);
    // A format string may have truncated `gap_filler`.
    if (begin == filled.npos) begin = filled.rfind(gap_filler.substr(0, 4));
    if (begin == filled.npos) return;
    if (const size_t slash = filled.find(fmt::format("/{}", gap_filler)); slash != filled.npos)
      add_folder(filled.substr(0, slash));
    else if (begin > 0 && filled[begin - 1] == '/')
      add_folder(filled.substr(0, begin - 1));
    for (; begin != filled.npos; begin = filled.find(gap_filler, begin)) {
      const std::string_view rest = std::string_view(filled).substr(begin);
      const auto end = std::ranges::mismatch(rest, gap_filler).in1;
      filled.erase(begin, static_cast<size_t>(end - rest.begin()));
    }
    others.insert(without_slashes(std::move(filled)));
  }
  void add_folder(const std::string& folder) {
    folders.insert({folder + '/', folder});  // file.path_join leaves no slash at the end.
  }
  // Paths are compared without slashes, as functions leave different ones around an empty part.
  static std::string without_slashes(std::string path) {
    std::erase(path, '/');
    return path;
  }
};

LeftOver find_left_over(const syntax::Expression& expression, const Evaluation& evaluation) {
  LeftOver left;
  left.is_complete = visit_with_filled_gaps(expression, evaluation, [&](const Value& list) {
    for (size_t i = 0; list.is_array() && i < list.as_array()->size(); ++i)
      left.add(to_text(list.as_array()->at(i)).value_or(""));
  });
  return left;
}

size_t count_empty_quotations(std::string_view text) {
  size_t count = 0;
  for (size_t at = 0; (at = text.find_first_of("\"`", at)) != text.npos; ++at) {
    // Inside a nested import's text, quotation marks are escaped with backslashes.
    const size_t next = text.find_first_not_of('\\', at + 1);
    if (next == text.npos || text[next] != text[at]) continue;
    ++count;
    at = next;
  }
  return count;
}

// Tells whether the expression is the export of a component that reads a file or a server.
bool is_read_as_it_is(const syntax::Expression& whole, const Scope& scope) {
  const auto* const access = syntax::as<syntax::AccessExpression>(whole);
  if (access == nullptr) return false;
  const AccessChain chain(*access);
  const auto* const first = syntax::as<syntax::IdentifierExpression>(chain[0]);
  if (first == nullptr || (first->identifier.name != "local" && first->identifier.name != "remote"))
    return false;
  std::vector<std::string_view> path = {first->identifier.name};
  for (size_t i = 1; i < chain.size(); ++i) path.push_back(chain.name(i).name);
  // A variable or custom component may be called "local" or "remote" too, but its id has fewer
  // parts.
  constexpr size_t names_of_component = 3;
  return scope.resolve(path).names >= names_of_component;
}

bool is_list_of_literals(const syntax::Expression& whole) {
  const auto* const list = syntax::as<syntax::ArrayExpression>(whole);
  return list != nullptr && std::ranges::all_of(list->elements, [](const auto* element) {
           return syntax::as<syntax::LiteralExpression>(*element) != nullptr;
         });
}

// Tells whether the expression only puts the texts of its parts together, and looks none of them
// up.
bool only_joins_texts(const syntax::Expression& whole) {
  const auto* const call = syntax::as<syntax::CallExpression>(whole);
  if (call == nullptr) return syntax::as<syntax::BinaryExpression>(whole) != nullptr;
  const auto* const function = syntax::as<syntax::AccessExpression>(*call->value);
  return function != nullptr &&
         (function->name.name == "replace" || function->name.name == "format");
}

// Tells whether the expression uses a value computed elsewhere, which can hide an empty part.
// `literals` are the variables of loops over literals. They only hide one when used for a lookup,
// as in sys.env(name), since no part can be evaluated apart from its loop.
bool has_hidden_part(const syntax::Expression& whole, const Scope& scope,
                     std::vector<std::string_view> literals = {}) {
  if (is_read_as_it_is(whole, scope)) return false;
  if (const auto* identifier = syntax::as<syntax::IdentifierExpression>(whole)) {
    const std::string_view name = identifier->identifier.name;
    return name != "constants" && name != "module_path" && !contains(literals, name);
  }
  const auto* const loop = syntax::as<syntax::LoopExpression>(whole);
  if (loop != nullptr && is_list_of_literals(*loop->collection)) {
    literals = {loop->key_name.name, loop->value_name.name};
  } else if (!only_joins_texts(whole)) {
    literals.clear();
  }
  const auto is_hidden = [&](const auto* part) { return has_hidden_part(*part, scope, literals); };
  const auto* call = syntax::as<syntax::CallExpression>(whole);
  return call != nullptr ? std::ranges::any_of(call->arguments, is_hidden)
                         : std::ranges::any_of(syntax::parts_of(whole), is_hidden);
}

// Finds the part that a call such as coalesce(), or an index, has picked as its result.
const syntax::Expression* find_picked(const syntax::Expression& whole, std::string_view text,
                                      const Evaluation& evaluation) {
  for (const syntax::Expression* part : syntax::parts_of(whole)) {
    const std::string own = text_of(*part, evaluation);
    if (own == text) return part;
    if (const auto* inner = own.empty() ? find_picked(*part, text, evaluation) : nullptr)
      return inner;
  }
  return nullptr;
}

// Counts the empty strings ("") that were written on purpose, in a literal or a file.
size_t count_chosen_quotations(const syntax::Expression& whole, const Evaluation& evaluation) {
  const std::string text = text_of(whole, evaluation);
  if (!text.empty() && !has_hidden_part(whole, evaluation.scope) &&
      !has_empty_part(whole, evaluation))
    return count_empty_quotations(text);
  if (const auto* choice = syntax::as<syntax::ConditionalExpression>(whole)) {
    const auto condition = evaluate(*choice->condition, evaluation);
    const bool holds =
        condition && condition->type() == ValueType::boolean && condition->as_boolean();
    return count_chosen_quotations(holds ? *choice->when_true : *choice->when_false, evaluation);
  }
  if (const auto* picked = text.empty() ? nullptr : find_picked(whole, text, evaluation))
    return count_chosen_quotations(*picked, evaluation);
  size_t count = 0;
  for (const syntax::Expression* part : syntax::parts_of(whole))
    count += count_chosen_quotations(*part, evaluation);
  return count;
}

}  // namespace

bool turns_out_empty(const syntax::Expression& part, const Evaluation& evaluation) {
  if (part.kind == syntax::ExpressionKind::literal) return false;
  const auto value = evaluate(part, evaluation);
  if (!value) return false;
  if (const SecretText* secret = value->secret()) return secret->text().empty();
  return value->is_string() && value->as_string().empty();
}

bool has_empty_quotation(const syntax::Expression& text, const Evaluation& evaluation) {
  const size_t count = count_empty_quotations(text_of(text, evaluation));
  return count > 0 && count > count_chosen_quotations(text, evaluation);
}

// Tells whether a call's last argument is empty. Returns true if the search can't finish.
bool lacks_last_argument(const syntax::Expression& whole, const Evaluation& evaluation) {
  if (const auto definition = definition_of(whole, evaluation.scope)) {
    return is_stack_nearly_full() ||
           lacks_last_argument(*definition->expression,
                               {*definition->scope, definition->file->name(), evaluation.budget});
  }
  if (const auto* call = syntax::as<syntax::CallExpression>(whole))
    return !call->arguments.empty() && turns_out_empty(*call->arguments.back(), evaluation);
  if (is_stack_nearly_full() || evaluation.budget.is_spent()) return true;
  return std::ranges::any_of(deciding_parts(whole, evaluation), [&](const auto* part) {
    return lacks_last_argument(*part, evaluation);
  });
}

// If the search for empty values can't be finished, each path counts as possibly incomplete.
void settle_paths(std::vector<GuardPath>& paths, const syntax::Expression& expression,
                  const Evaluation& evaluation) {
  LeftOver left = find_left_over(expression, evaluation);
  if (has_hidden_part(expression, evaluation.scope) || has_empty_part(expression, evaluation))
    left.folders.emplace("/");
  for (auto& [text, lacks_part] : paths) {
    if (left.folders.contains(text) || (!left.is_complete && text.ends_with('/'))) text.clear();
    lacks_part = !text.empty() &&
                 (!left.is_complete || left.others.contains(LeftOver::without_slashes(text)));
  }
}

}  // namespace alloy

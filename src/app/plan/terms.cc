#include "app/plan/terms.h"

#include <memory_resource>

#include <fmt/ranges.h>

#include "app/pages/trial_scope.h"
#include "base/text.h"
#include "syntax/scanner.h"
#include "text/digest.h"
#include "values/capsule.h"
#include "values/evaluate.h"
#include "values/references.h"
#include "values/secret.h"
#include "values/value_size.h"

namespace alloy::app::plan {
namespace {

using syntax::TokenKind;

// Local values that refer to each other more deeply are taken as unknown, to spare the stack.
constexpr int local_depth_max = 200;
constexpr std::string_view masked_string = "\"...\"";

bool is_word(TokenKind kind) { return kind >= TokenKind::identifier && kind <= TokenKind::null; }

bool wants_blank_between(TokenKind left, const syntax::Token& right) {
  const bool is_opening = left == TokenKind::left_paren || left == TokenKind::left_bracket ||
                          left == TokenKind::left_curly || left == TokenKind::dot ||
                          left == TokenKind::logical_not;
  const bool is_attached = right.kind == TokenKind::right_paren ||
                           right.kind == TokenKind::right_bracket ||
                           right.kind == TokenKind::right_curly || right.kind == TokenKind::comma ||
                           right.kind == TokenKind::dot || right.kind == TokenKind::left_paren;
  return !is_opening && !is_attached;
}

// Returns the tokens on one line, so that neither layout nor comments count as a change.
std::string spelling_of(const syntax::Expression& expression, const syntax::File& file,
                        Strings strings) {
  std::pmr::monotonic_buffer_resource memory;
  syntax::Diagnostics ignored;
  syntax::Scanner scanner(*file.source(), memory, ignored, expression.span());
  scanner.begin_colons();
  std::string text;
  TokenKind last = TokenKind::left_paren;
  syntax::Token token;
  for (scanner.next(token); token.kind != TokenKind::end_of_file; scanner.next(token)) {
    if (token.kind == TokenKind::comment || token.kind == TokenKind::terminator) continue;
    const bool closes_list = token.kind == TokenKind::right_bracket ||
                             token.kind == TokenKind::right_curly ||
                             token.kind == TokenKind::right_paren;
    if (closes_list && last == TokenKind::comma) text.pop_back();
    const bool is_masked =
        strings == Strings::masked && token.kind == TokenKind::string && !text.ends_with("env(");
    if (wants_blank_between(last, token)) text += ' ';
    text += is_masked ? masked_string : is_word(token.kind) ? token.text : name_of(token.kind);
    last = token.kind;
  }
  return text;
}

}  // namespace

Term Term::of(Value value) {
  std::string meaning = text_of(value, Strings::meaning);
  return {.value = std::move(value), .meaning = std::move(meaning)};
}

void Names::set(std::string name, Term term) {
  entries_.insert_or_assign(std::move(name), Entry{.term = std::move(term)});
}

void Names::define(std::string name, const syntax::Expression& expression,
                   const syntax::File& file) {
  entries_.insert_or_assign(std::move(name), Entry{.expression = &expression, .file = &file});
}

Term Names::term_of(const syntax::Expression& expression, const syntax::File& file, int depth) {
  std::string of_names;
  for (const Reference& reference : references(expression))
    add_meanings(reference.to_string(), depth, of_names);
  has_met_hidden_name_ = false;
  const uint64_t bytes_before = budget_.bytes();
  const auto value = evaluate(expression, {*this, "", budget_});
  budget_.release_down_to(bytes_before);
  // The value is kept as a text, too.
  if (value && !has_met_hidden_name_ && budget_.take_bytes(unshared_size(*value).bytes))
    return Term::of(*value);
  // Each use of a block's text costs its length, however often a module repeats it.
  if (!budget_.take_steps(expression.end.offset - expression.start.offset + 1)) return {};
  return {.meaning = sha256_hex(spelling_of(expression, file, Strings::shown) + of_names),
          .masked = spelling_of(expression, file, Strings::masked)};
}

void Names::add_meanings(const std::string& path, int depth, std::string& meanings) {
  const auto add = [&](Entry& entry) {
    const auto* expression = std::exchange(entry.expression, nullptr);
    if (expression != nullptr && depth < local_depth_max)
      entry.term = term_of(*expression, *entry.file, depth + 1);
    if (entry.term && budget_.take_steps(1 + entry.term->meaning.size() / 64))
      meanings += sha256_hex(entry.term->meaning);
  };
  for (size_t end = 0; end != std::string::npos;) {
    end = path.find('.', end + 1);
    const auto found = entries_.find(std::string_view(path).substr(0, end));
    if (found != entries_.end()) return add(found->second);
  }
  const std::string prefix = path + ".";
  for (auto at = entries_.lower_bound(prefix); at != entries_.end(); ++at) {
    if (!at->first.starts_with(prefix)) break;
    add(at->second);
  }
  if (outer_ != nullptr) outer_->add_meanings(path, depth, meanings);
}

Scope::Found Names::resolve(std::span<const std::string_view> path) const {
  Found found = look_up(path);
  has_met_hidden_name_ = has_met_hidden_name_ || found.value.is_function();
  return found;
}

Scope::Found Names::look_up(std::span<const std::string_view> path) const {
  std::string name;
  for (size_t size = 1; size <= path.size(); ++size) {
    name.append(size > 1 ? "." : "").append(path[size - 1]);
    const auto found = entries_.find(name);
    if (found == entries_.end()) continue;
    const std::optional<Term>& term = found->second.term;
    return term && term->value ? Found{*term->value, size} : refused_name(path);
  }
  return outer_ != nullptr ? outer_->look_up(path) : TrialScope().resolve(path);
}

std::string text_of(const Value& value, Strings strings) {
  std::vector<std::string> parts;
  if (value.is_array()) {
    for (size_t i = 0; i < value.as_array()->size(); ++i)
      parts.push_back(text_of(value.as_array()->at(i), strings));
    return fmt::format("[{}]", fmt::join(parts, ", "));
  }
  if (const ObjectPointer object = value.to_object()) {
    for (const auto& [key, member] : object->members())
      parts.push_back(fmt::format("{} = {}", quote(key), text_of(member, strings)));
    return fmt::format("{{{}}}", fmt::join(parts, ", "));
  }
  if (value.is_string())
    return strings != Strings::masked ? quote(value.as_string()) : std::string(masked_string);
  if (value.is_number()) return value.as_number().to_string();
  if (value.is_boolean()) return value.as_boolean() ? "true" : "false";
  if (value.secret() != nullptr && strings == Strings::meaning)
    return fmt::format("to_secret({})", quote(value.secret()->text()));
  return value.secret() != nullptr ? value.as_capsule()->display() : value.describe();
}

}  // namespace alloy::app::plan

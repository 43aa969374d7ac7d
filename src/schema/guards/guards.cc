#include "schema/guards/guards.h"

#include <algorithm>
#include <functional>

#include <fmt/format.h>

#include "base/contains.h"
#include "schema/encode.h"
#include "schema/guards/guard_gaps.h"
#include "schema/member_access.h"
#include "syntax/dynamic_block.h"
#include "values/secret.h"

namespace alloy {
namespace {

struct WrittenGuard {
  std::string name;  // The guard's full name, such as "http.tls.client_ca_file".
  bool is_empty = false;
  const MemberType* type = nullptr;
  const void* value = nullptr;
};

// A callback for the enclosing blocks ("http.tls."), a field, and its value (null if not set).
using AttributeVisit =
    std::function<void(const std::string& blocks, const Field& field, const void* value)>;

const void* content_of_optional(const MemberType& type, const void* member) {
  return type.kind == MemberKind::optional ? type.optional->get(const_cast<void*>(member)) : member;
}

void visit_attributes(const Schema& schema, const void* object, const std::string& blocks,
                      const AttributeVisit& visit);

void visit_attributes(const MemberType& type, const void* member, const std::string& blocks,
                      const AttributeVisit& visit) {
  if (type.kind == MemberKind::structure) {
    visit_attributes(type.schema(), member, blocks, visit);
  } else if (type.kind == MemberKind::optional) {
    if (const void* content = content_of_optional(type, member))
      visit_attributes(*type.element, content, blocks, visit);
  } else if (type.kind == MemberKind::list) {
    for (size_t i = 0; i < type.list->size(member); ++i) {
      visit_attributes(*type.element, type.list->element(const_cast<void*>(member), i), blocks,
                       visit);
    }
  }
}

// Visits the guards and the addresses of servers.
void visit_attributes(const Schema& schema, const void* object, const std::string& blocks,
                      const AttributeVisit& visit) {
  for (const Field& field : schema.fields) {
    const void* member = field.member_of(object);
    if (field.is_guard || field.is_listening_address) {
      visit(blocks, field, content_of_optional(*field.type, member));
    } else if (field.kind != FieldKind::attribute && field.support != Support::ignored) {
      visit_attributes(*field.type, member,
                       field.name.empty() ? blocks : blocks + std::string(field.name) + '.', visit);
    }
  }
}

// `echo "$UNSET" > file` leaves a line end.
bool is_empty_guard(const MemberType& type, const void* value) {
  if (type.kind == MemberKind::secret)
    return static_cast<const Secret*>(value)->value.find_first_not_of("\r\n") == std::string::npos;
  return type.kind != MemberKind::boolean && is_zero(type, value);
}

std::vector<WrittenGuard> written_guards(const Schema& schema, const void* object) {
  std::vector<WrittenGuard> found;
  visit_attributes(schema, object, "",
                   [&](const std::string& blocks, const Field& field, const void* value) {
                     if (field.is_guard && value != nullptr)
                       found.push_back({blocks + std::string(field.name),
                                        is_empty_guard(*field.type->element, value),
                                        field.type->element, value});
                   });
  return found;
}

// Returns an empty text for an address that has only a host.
std::string port_in(const MemberType& type, const void* address) {
  if (address == nullptr) return "default";
  if (type.kind == MemberKind::integer) return read_number(type, address).to_string();
  if (type.kind != MemberKind::string) return "";
  const auto& text = as_member<std::string>(address);
  if (text.contains(':')) return text.substr(text.rfind(':') + 1);
  return text.find_first_not_of("0123456789") == std::string::npos ? text : "";
}

// Returns NAME for the expression `argument.NAME.value`, and otherwise an empty text.
std::string_view module_argument_in(const syntax::Expression& expression) {
  const auto* value = syntax::as<syntax::AccessExpression>(expression);
  if (value == nullptr || value->name.name != "value") return {};
  const auto* name = syntax::as<syntax::AccessExpression>(*value->value);
  if (name == nullptr) return {};
  const auto* first = syntax::as<syntax::IdentifierExpression>(*name->value);
  return first != nullptr && first->identifier.name == "argument" ? name->name.name : "";
}

const syntax::Expression* expression_named(syntax::Body body, std::string_view name) {
  const syntax::Expression* last = nullptr;
  for (const syntax::Statement* statement : body) {
    const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement);
    if (attribute != nullptr && attribute->name.name == name) last = attribute->value;
  }
  return last;
}

bool is_required(const syntax::BlockStatement& argument) {
  const syntax::Expression* const optional = expression_named(argument.body, "optional");
  if (optional == nullptr) return true;
  const auto* literal = syntax::as<syntax::LiteralExpression>(*optional);
  return literal != nullptr && literal->text == "false";
}

// Tells whether the block enables a server. A server with a `listen_port` runs without it too.
bool switches_server_on(const Schema& schema) {
  if (find_field(schema, nullptr, "listen_port")) return false;
  return std::ranges::any_of(schema.fields, [](const Field& field) {
    return field.is_listening_address ||
           (field.kind == FieldKind::inlined && switches_server_on(field.type->schema()));
  });
}

void make_guards_empty(const Schema& schema, void* object) {
  for (const Field& field : schema.fields) {
    if (field.is_guard) field.type->optional->emplace(field.member(object));
    if (field.kind == FieldKind::inlined)
      make_guards_empty(field.type->schema(), field.member(object));
  }
}

// `outer` creates the enclosing struct, and is only called if the block has a guard.
void shut_block(const Schema& schema, const std::function<void*()>& outer,
                const syntax::BlockStatement& block, const Scope& scope) {
  if (syntax::is_dynamic(block)) {
    const auto dynamic = syntax::DynamicBlock::read(block);
    if (dynamic) shut_block(schema, outer, dynamic->generated, scope);
    return;
  }
  const Field* const field = find_field(schema, nullptr, block.name).field;
  if (field == nullptr || field->kind != FieldKind::block || field->support == Support::ignored)
    return;
  const Schema* const inside = schema_inside(*field);
  if (inside == nullptr || switches_server_on(*inside)) return;
  const auto own = [&] {
    void* const member = find_field(schema, outer(), block.name).member();
    if (field->type->kind != MemberKind::optional) return member;
    void* const content = field->type->optional->get(member);
    return content != nullptr ? content : field->type->optional->emplace(member);
  };
  for (const syntax::Statement* statement : block.body) {
    if (const auto* inner = syntax::as<syntax::BlockStatement>(*statement)) {
      shut_block(*inside, own, *inner, scope);
    } else if (const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement)) {
      const FoundField found = find_field(*inside, nullptr, attribute->name.name);
      if (found && found.field->is_guard &&
          empty_choice_of(*attribute->value, &scope) == EmptyChoice::none)
        make_guards_empty(*inside, own());
    }
  }
}

}  // namespace

EmptyChoice empty_choice_of(const syntax::Expression& expression, const Scope* scope) {
  if (const auto* literal = syntax::as<syntax::LiteralExpression>(expression)) {
    if (literal->text != "null" && scope != nullptr &&
        scope->resolve({&text_has_gap_name, 1}).value.type() == ValueType::boolean)
      return EmptyChoice::none;
    constexpr std::string_view empty_literals[] = {"null", "\"\"", "``"};
    return contains(empty_literals, literal->text) ? EmptyChoice::literal : EmptyChoice::none;
  }
  if (const auto* list = syntax::as<syntax::ArrayExpression>(expression))
    return list->elements.empty() ? EmptyChoice::left_out : EmptyChoice::none;
  if (const auto* object = syntax::as<syntax::ObjectExpression>(expression))
    return object->fields.empty() ? EmptyChoice::left_out : EmptyChoice::none;
  const std::string_view argument = module_argument_in(expression);
  if (argument.empty() || scope == nullptr) return EmptyChoice::none;
  const Value choices = scope->resolve({&empty_choices_name, 1}).value;
  const Value* is_literal = choices.is_object() ? choices.as_object()->find(argument) : nullptr;
  if (is_literal == nullptr) return EmptyChoice::none;
  return is_literal->as_boolean() ? EmptyChoice::literal : EmptyChoice::left_out;
}

Evaluated<bool> is_empty_by_choice(const syntax::Expression& collection,
                                   const Evaluation& evaluation) {
  if (const auto* parentheses = syntax::as<syntax::ParenExpression>(collection))
    return is_empty_by_choice(*parentheses->inner, evaluation);
  const auto* choice = syntax::as<syntax::ConditionalExpression>(collection);
  if (choice == nullptr) return empty_choice_of(collection, &evaluation.scope) != EmptyChoice::none;
  const auto condition = evaluate(*choice->condition, evaluation);
  if (!condition) return std::unexpected(condition.error());
  if (condition->type() != ValueType::boolean) return false;
  return is_empty_by_choice(condition->as_boolean() ? *choice->when_true : *choice->when_false,
                            evaluation);
}

Value empty_choices_of(syntax::Body declared, const Scope& declarer, syntax::Body given,
                       const Scope& user) {
  std::vector<Object::Member> choices;
  for (const syntax::Statement* statement : declared) {
    const auto* block = syntax::as<syntax::BlockStatement>(*statement);
    if (block == nullptr || block->name != "argument") continue;
    EmptyChoice choice = EmptyChoice::left_out;
    if (const auto* value = expression_named(given, block->label)) {
      choice = empty_choice_of(*value, &user);
    } else if (is_required(*block)) {
      choice = EmptyChoice::none;
    } else if (const auto* otherwise = expression_named(block->body, "default")) {
      if (empty_choice_of(*otherwise, &declarer) == EmptyChoice::none) choice = EmptyChoice::none;
    }
    if (choice != EmptyChoice::none)
      choices.push_back(
          {std::string(block->label), Value::boolean(choice == EmptyChoice::literal)});
  }
  return Value::object(Object::sorted(std::move(choices)));
}

void settle_guard(const FoundField& guard, const syntax::Expression& expression,
                  const Evaluation& evaluation) {
  const MemberType& type = *guard.field->type;
  // The only boolean access setting says how to read the list of paths. to_bool("") gives false,
  // but nobody has chosen that, so it counts as null.
  if (type.element->kind == MemberKind::boolean) {
    if (lacks_last_argument(expression, evaluation)) set_zero(type, guard.member());
    return;
  }
  void* content = type.optional->get(guard.member());
  if (content == nullptr) content = type.optional->emplace(guard.member());
  // The only access setting that is a list names the paths that need credentials, or need none. A
  // path reduced to its folder would cover all paths in that folder, so it counts as empty.
  if (type.element->kind == MemberKind::list)
    settle_paths(*static_cast<std::vector<GuardPath>*>(content), expression, evaluation);
  if (is_zero(*type.element, content) &&
      empty_choice_of(expression, &evaluation.scope) != EmptyChoice::none)
    set_zero(type, guard.member());
}

void shut_lost_block(const Schema& schema, void* object, const syntax::BlockStatement& content,
                     const Scope& scope) {
  shut_block(schema, [object] { return object; }, content, scope);
}

Result<> check_guards(const Schema& schema, const void* object) {
  for (const WrittenGuard& guard : written_guards(schema, object)) {
    if (!guard.is_empty) continue;
    return fail(fmt::format("{} is set but empty, so every client is refused", guard.name),
                ErrorKind::invalid);
  }
  return {};
}

GuardsByPort guards_by_port(const Schema& schema, const void* object) {
  GuardsByPort ports;
  std::set<std::string>* of_server = nullptr;
  std::set<std::string> of_all;
  visit_attributes(schema, object, "",
                   [&](const std::string& blocks, const Field& field, const void* value) {
                     if (field.is_listening_address) {
                       const std::string port = port_in(without_optional(*field.type), value);
                       of_server = port.empty() || port == "0" ? nullptr : &ports[port];
                     } else if (value != nullptr && blocks.empty()) {
                       of_all.emplace(field.name);
                     } else if (value != nullptr && of_server != nullptr) {
                       // In a server's block, the address comes before the authentication settings.
                       of_server->insert(blocks + std::string(field.name));
                     }
                   });
  for (auto& [port, guards] : ports) guards.insert(of_all.begin(), of_all.end());
  return ports;
}

bool reuses_own_port(const Schema& schema, const void* before, const void* after) {
  const auto ports_of = [&](const void* object) {
    std::set<std::pair<std::string, std::string>> ports;  // Each port with its argument's name.
    visit_attributes(schema, object, "",
                     [&](const std::string& blocks, const Field& field, const void* value) {
                       if (!field.is_listening_address || value == nullptr) return;
                       ports.emplace(port_in(without_optional(*field.type), value),
                                     blocks + std::string(field.name));
                     });
    return ports;
  };
  const auto former = ports_of(before);
  return std::ranges::any_of(ports_of(after), [&](const auto& wanted) {
    return !wanted.first.empty() && wanted.first != "0" && !former.contains(wanted) &&
           std::ranges::any_of(former, [&](const auto& had) { return had.first == wanted.first; });
  });
}

bool has_new_guard(const Schema& schema, const void* before, const void* after) {
  const std::vector<WrittenGuard> former = written_guards(schema, before);
  return std::ranges::any_of(written_guards(schema, after), [&](const WrittenGuard& guard) {
    return std::ranges::none_of(former, [&](const WrittenGuard& each) {
      return each.name == guard.name && equal_members(*guard.type, each.value, guard.value);
    });
  });
}

std::string removed_guard_warning(std::string_view guard) {
  return fmt::format("the guard {} has been removed", guard);
}

std::vector<std::string> find_removed_guards(const Schema& schema, const void* before,
                                             const void* after) {
  std::vector<WrittenGuard> removed = written_guards(schema, before);
  if (removed.empty()) return {};
  const std::vector<WrittenGuard> kept = written_guards(schema, after);
  std::vector<std::string> warnings;
  for (const WrittenGuard& guard : removed) {
    if (std::ranges::find(kept, guard.name, &WrittenGuard::name) == kept.end())
      warnings.push_back(removed_guard_warning(guard.name));
  }
  return warnings;
}

}  // namespace alloy

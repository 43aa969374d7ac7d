#include "schema/decode.h"

#include <algorithm>
#include <list>
#include <map>
#include <vector>

#include <fmt/format.h>

#include "schema/find_field.h"
#include "schema/guards/guards.h"
#include "schema/hidden.h"
#include "schema/member_access.h"
#include "syntax/dynamic_block.h"
#include "text/parsing_cost.h"
#include "values/elements.h"
#include "values/value_size.h"

namespace alloy {
namespace {

std::unexpected<EvaluationError> fail_at(const Evaluation& evaluation, syntax::Span span,
                                         std::string message) {
  return std::unexpected(
      EvaluationError::at({.range = {std::string(evaluation.file), span.start, span.end},
                           .message = std::move(message)}));
}

struct Decoding : Evaluation {
  const StandIn* stand_in = nullptr;
  // In the content of a dynamic block, a null leaves the attribute out.
  bool is_generated = false;

  // Returns the context for the expression of one attribute.
  Evaluation masking_if(bool is_secret) const {
    return {scope, file, budget, is_secret ? Quoting::masked : quoting};
  }

  // Charges for the copy that decoding the value will make, in place of the value itself.
  Evaluated<Value> value_of(const syntax::AttributeStatement& attribute, const MemberType& type,
                            const Evaluation& evaluation) const {
    if (stand_in != nullptr) {
      if (std::optional<Value> value = (*stand_in)(attribute, type)) return *std::move(value);
    }
    const uint64_t before = budget.bytes();
    auto value = evaluate(*attribute.value, evaluation);
    if (!value) return value;
    // A component may parse any text that it gets.
    if (value->is_string() && type.kind != MemberKind::any)
      budget.require_bytes(value->as_string().size() * (parsed_bytes_per_byte / 2));
    // Lists of targets aren't charged as copies: decoding shares them or makes them smaller.
    const bool is_copied =
        is_generated || (type.kind != MemberKind::any && type.kind != MemberKind::custom);
    if (is_copied) budget.release_down_to(before);
    if (is_copied ? budget.take_bytes(unshared_size(*value).bytes) : require_size(budget, *value))
      return value;
    return fail_at(*this, attribute.span(), budget.refusal());
  }
};

Evaluated<void> decode_labelled(const Schema& schema, const syntax::BlockStatement& block,
                                const Decoding& decoding, void* into);

// A statement, and what its expressions can see.
struct ScopedStatement {
  const syntax::Statement* statement;
  const Decoding* decoding;
};

// The statements of a body, in which the generated blocks stand in place of each dynamic one.
class ExpandedBody {
 public:
  Evaluated<void> expand(syntax::Body body, const Decoding& decoding) {
    statements_.reserve(body.size());
    for (const syntax::Statement* statement : body) {
      const auto* block = syntax::as<syntax::BlockStatement>(*statement);
      if (block != nullptr && syntax::is_dynamic(*block)) {
        if (auto generated = generate(*block, decoding); !generated) return generated;
      } else {
        statements_.push_back({statement, &decoding});
      }
    }
    return {};
  }
  std::span<const ScopedStatement> statements() const { return statements_; }

  // Keeps requiring authentication if a dynamic block with such settings is accidentally empty.
  void shut_lost_blocks(const Schema& schema, void* into, const Scope& scope) const {
    for (const auto& [name, contents] : lost_) {
      if (!find_field(schema, nullptr, name)) continue;
      const bool has_other = std::ranges::any_of(statements_, [&](const ScopedStatement& each) {
        const auto* block = syntax::as<syntax::BlockStatement>(*each.statement);
        return block != nullptr && block->name == name;
      });
      if (has_other) continue;
      for (const syntax::BlockStatement& content : contents)
        shut_lost_block(schema, into, content, scope);
    }
  }

 private:
  // A block takes the time and memory of about this many steps.
  static constexpr uint64_t block_steps = 200;

  struct Generated {
    Generated(const syntax::BlockStatement& content, const Evaluation& outer)
        : block(content),
          scope(&outer.scope),
          decoding{{scope, outer.file, outer.budget, outer.quoting}, nullptr, true} {}

    syntax::BlockStatement block;
    std::string label;
    Variables scope;
    Decoding decoding;
  };

  Evaluated<void> generate(const syntax::BlockStatement& block, const Evaluation& outer) {
    const auto dynamic = syntax::DynamicBlock::read(block);
    if (!dynamic) return fail_at(outer, dynamic.error().span, dynamic.error().message);
    const auto collection = evaluate(*dynamic->for_each, outer);
    if (!collection) return std::unexpected(collection.error());
    const auto elements = Elements::of(*collection);
    if (!elements)
      return std::unexpected(locate(*dynamic->for_each, *collection, elements.error(), outer));
    if (!outer.budget.take_steps(elements->size() * block_steps))
      return fail_at(outer, block.header_span(), outer.budget.refusal());
    if (elements->size() == 0 && !is_empty_by_choice(*dynamic->for_each, outer).value_or(false))
      lost_[dynamic->generated.name].push_back(dynamic->generated);
    for (size_t i = 0; i < elements->size(); ++i) {
      Value key = elements->key(i);
      if (!outer.budget.take_bytes(sizeof(Generated) + unshared_size(key).bytes))
        return fail_at(outer, block.header_span(), outer.budget.refusal());
      Generated& one = generated_.emplace_back(dynamic->generated, outer);
      one.scope.set(
          std::string(dynamic->iterator),
          Value::object(Object::sorted({{"key", std::move(key)}, {"value", elements->value(i)}})));
      if (dynamic->label != nullptr) {
        const auto label = evaluate(*dynamic->label, one.decoding);
        if (!label) return std::unexpected(label.error());
        if (!outer.budget.take_bytes(unshared_size(*label).bytes))
          return fail_at(outer, dynamic->label->span(), outer.budget.refusal());
        const auto decoded = decode_value(member_type<std::string>, *label, &one.label);
        if (!decoded)
          return std::unexpected(locate(*dynamic->label, *label, decoded.error(), outer));
        one.block.label = one.label;
      }
      statements_.push_back({&one.block, &one.decoding});
    }
    return {};
  }

  std::vector<ScopedStatement> statements_;
  std::list<Generated> generated_;
  std::map<std::string_view, std::vector<syntax::BlockStatement>>
      lost_;  // The file owns the names.
};

// Decodes the statements of one body into one struct.
class BodyDecoder {
 public:
  BodyDecoder(const Schema& schema, const ExpandedBody& body, void* into)
      : schema_(schema), body_(body.statements()), into_(into) {}

  Evaluated<void> run() {
    for (const auto& [statement, decoding] : body_) {
      decoding_ = decoding;
      // A generated block may have any number of blocks in it.
      if (!decoding->budget.take_steps(statement->kind == syntax::StatementKind::block ? 20 : 1))
        return fail_at(*decoding, statement->span(), decoding->budget.refusal());
      auto decoded =
          syntax::visit(*statement, [this](const auto& node) { return decode_statement(node); });
      if (!decoded) return decoded;
    }
    return check_required(schema_);
  }

 private:
  Evaluated<void> decode_statement(const syntax::AttributeStatement& attribute);
  Evaluated<void> decode_statement(const syntax::BlockStatement& block);
  Evaluated<void> decode_next(const FoundField& found, const syntax::BlockStatement& block);
  Evaluated<void> decode_single(const FoundField& found, const syntax::BlockStatement& block);
  Evaluated<void> check_required(const Schema& schema);
  // Returns the number of blocks for the field.
  size_t count_blocks(const Field& field) const;
  bool is_seen(const Field& field) const { return std::ranges::find(seen_, &field) != seen_.end(); }

  const Schema& schema_;
  std::span<const ScopedStatement> body_;  // The ExpandedBody owns the statements.
  const Decoding* decoding_ = nullptr;     // The context of the current statement.
  void* into_;
  std::vector<const Field*> seen_;
  std::vector<std::string_view> attributes_;
  std::map<const Field*, size_t> next_;  // For lists of blocks: where the next one goes.
};

Evaluated<void> BodyDecoder::decode_statement(const syntax::AttributeStatement& attribute) {
  std::string_view name = attribute.name.name;
  if (std::ranges::find(attributes_, name) != attributes_.end()) {
    return fail_at(*decoding_, attribute.span(),
                   fmt::format("attribute \"{}\" may only be provided once", name));
  }
  attributes_.push_back(name);
  FoundField found = find_field(schema_, into_, name);
  if (!found) {
    return fail_at(*decoding_, attribute.span(),
                   fmt::format("unrecognized attribute name \"{}\"", name));
  }
  if (found.field->kind != FieldKind::attribute) {
    return fail_at(*decoding_, attribute.span(),
                   fmt::format("\"{}\" must be a block, but is used as an attribute", name));
  }
  const Evaluation evaluation = decoding_->masking_if(may_be_secret(*found.field) ||
                                                      credential_test_of(*found.field) != nullptr);
  auto value = decoding_->value_of(attribute, *found.field->type, evaluation);
  if (!value) return std::unexpected(std::move(value).error());
  if (decoding_->is_generated && value->is_null() && !found.field->is_guard) return {};
  seen_.push_back(found.field);
  auto decoded = decode_value(*found.field->type, *value, found.member());
  if (!decoded) {
    return std::unexpected(locate(*attribute.value, *value, decoded.error(), evaluation));
  }
  if (found.field->is_guard) settle_guard(found, *attribute.value, evaluation);
  return {};
}

size_t BodyDecoder::count_blocks(const Field& field) const {
  return static_cast<size_t>(std::ranges::count_if(body_, [&](const ScopedStatement& each) {
    const auto* block = syntax::as<syntax::BlockStatement>(*each.statement);
    return block != nullptr && find_field(schema_, into_, block->name).field == &field;
  }));
}

Evaluated<void> BodyDecoder::decode_statement(const syntax::BlockStatement& block) {
  FoundField found = find_field(schema_, into_, block.name);
  if (!found) {
    return fail_at(*decoding_, block.span(),
                   fmt::format("unrecognized block name \"{}\"", block.name));
  }
  switch (found.field->kind) {
    case FieldKind::attribute:
      return fail_at(
          *decoding_, block.span(),
          fmt::format("\"{}\" must be an attribute, but is used as a block", block.name));
    case FieldKind::block:
      return decode_single(found, block);
    default:
      return decode_next(found, block);
  }
}

// Decodes a map of whatever attributes the block has.
Evaluated<void> decode_map_block(const MemberType& type, const syntax::BlockStatement& block,
                                 const Decoding& decoding, void* member) {
  if (!block.label.empty()) {
    return fail_at(decoding, block.header_span(),
                   fmt::format("block \"{}\" requires empty label", block.name));
  }
  for (const syntax::Statement* statement : block.body) {
    const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement);
    if (attribute == nullptr) {
      return fail_at(decoding, statement->span(), "nested blocks not supported here");
    }
    const Evaluation evaluation = decoding.masking_if(may_be_secret(type));
    auto value = decoding.value_of(*attribute, *type.element, evaluation);
    if (!value) return std::unexpected(std::move(value).error());
    void* element = type.map->insert(member, std::string(attribute->name.name));
    auto decoded = decode_value(*type.element, *value, element);
    if (!decoded) {
      return std::unexpected(locate(*attribute->value, *value, decoded.error(), evaluation));
    }
  }
  return {};
}

// Decodes a block into a member of a struct type, an optional of one, or a map.
Evaluated<void> decode_block(const MemberType& type, const syntax::BlockStatement& block,
                             const Decoding& decoding, void* member) {
  switch (type.kind) {
    case MemberKind::optional:
      return decode_block(*type.element, block, decoding, type.optional->emplace(member));
    case MemberKind::map:
      return decode_map_block(type, block, decoding, member);
    default:
      return decode_labelled(type.schema(), block, decoding, member);
  }
}

Evaluated<void> BodyDecoder::decode_single(const FoundField& found,
                                           const syntax::BlockStatement& block) {
  if (count_blocks(*found.field) > 1) {
    return fail_at(*decoding_, block.span(),
                   fmt::format("block \"{}\" may only be specified once", block.name));
  }
  seen_.push_back(found.field);
  return decode_block(*found.field->type, block, *decoding_, found.member());
}

Evaluated<void> BodyDecoder::decode_next(const FoundField& found,
                                         const syntax::BlockStatement& block) {
  const ListOperations& list = *found.field->type->list;
  auto [next, is_first] = next_.try_emplace(found.field, 0);
  if (is_first) {
    seen_.push_back(found.field);
    list.assign(found.member(), count_blocks(*found.field));
  }
  void* element = list.element(found.member(), next->second++);
  if (found.alternative == nullptr) {
    return decode_block(*found.field->type->element, block, *decoding_, element);
  }
  return decode_block(*found.alternative->type, block, *decoding_,
                      found.alternative->member(element));
}

Evaluated<void> BodyDecoder::check_required(const Schema& schema) {
  for (const Field& field : schema.fields) {
    if (field.kind == FieldKind::inlined) {
      auto checked = check_required(field.type->schema());
      if (!checked) return checked;
      continue;
    }
    if (field.presence == Presence::optional || field.kind == FieldKind::label) continue;
    if (is_seen(field)) continue;
    return std::unexpected(EvaluationError::whole(
        fmt::format("missing required {} \"{}\"",
                    field.kind == FieldKind::attribute ? "attribute" : "block", field.name)));
  }
  return {};
}

// Gives the struct the block's label, or explains that it may have none or must have one.
Evaluated<void> decode_label(const Schema& schema, const syntax::BlockStatement& block,
                             const Decoding& decoding, void* into) {
  FoundField label = find_label(schema, into);
  if (block.label.empty() == !label) {
    if (label) as_member<std::string>(label.member()) = block.label;
    return {};
  }
  return fail_at(decoding, block.header_span(),
                 label
                     ? fmt::format("block \"{}\" requires non-empty label", block.name)
                     : fmt::format("block \"{}\" does not support specifying labels", block.name));
}

Evaluated<void> decode_body(const Schema& schema, syntax::Body body, const Decoding& decoding,
                            void* into) {
  ExpandedBody expanded;
  if (auto done = expanded.expand(body, decoding); !done) return done;
  auto decoded = BodyDecoder(schema, expanded, into).run();
  if (decoded) expanded.shut_lost_blocks(schema, into, decoding.scope);
  if (!decoded || schema.validate == nullptr) return decoded;
  if (auto valid = schema.validate(into); !valid) {
    return std::unexpected(EvaluationError::whole(valid.error().message()));
  }
  return {};
}

Evaluated<void> decode_labelled(const Schema& schema, const syntax::BlockStatement& block,
                                const Decoding& decoding, void* into) {
  schema.reset(into);
  auto labelled = decode_label(schema, block, decoding, into);
  if (!labelled) return labelled;
  return decode_body(schema, block.body, decoding, into);
}

}  // namespace

Evaluated<void> decode_into(const Schema& schema, syntax::Body body, const Evaluation& evaluation,
                            void* into) {
  schema.reset(into);
  return decode_body(schema, body, {evaluation}, into);
}

Evaluated<void> decode_into(const Schema& schema, const syntax::BlockStatement& block,
                            const Evaluation& evaluation, void* into) {
  return decode_labelled(schema, block, {evaluation}, into);
}

Evaluated<void> decode_with_stand_ins(const Schema& schema, syntax::Body body,
                                      const Evaluation& evaluation, const StandIn& stand_in) {
  return decode_body(schema, body, {evaluation, &stand_in}, schema.create().get());
}

Evaluated<std::shared_ptr<void>> decode(const Schema& schema, syntax::Body body,
                                        const Evaluation& evaluation) {
  std::shared_ptr<void> object = schema.create();
  auto decoded = decode_body(schema, body, {evaluation}, object.get());
  if (!decoded) return std::unexpected(std::move(decoded).error());
  return object;
}

}  // namespace alloy

#include "runtime/nodes/value_nodes.h"

#include "runtime/graph/argument_type.h"
#include "runtime/graph/blocks.h"
#include "runtime/sketch/unknown.h"
#include "schema/decode.h"

namespace alloy::runtime {
namespace {

struct ArgumentBlock {
  bool is_optional = false;
  Value default_value;
  std::string comment;
  std::string type = "any";

  static constexpr auto schema() {
    return fields(
        optional<&ArgumentBlock::is_optional>("optional", "Whether the argument can be omitted."),
        optional<&ArgumentBlock::default_value>("default", "Value of an omitted argument."),
        optional<&ArgumentBlock::comment>("comment", "Description of the argument."),
        optional<&ArgumentBlock::type>("type", "The type that a value must have.").ours());
  }

  Result<> validate() const {
    TRY(ArgumentType::parse(type));
    const auto accepted = default_value.is_null() ? Value() : accept(default_value);
    if (!accepted) return fail("default " + accepted.error().predicate());
    return {};
  }

  // Checks and converts a value for the argument. `type` must already be validated.
  Converted<Value> accept(const Value& value) const {
    ArgumentType wanted = *ArgumentType::parse(type);
    if (is_optional) wanted.allow_null();
    return wanted.accept(value);
  }
};

struct ExportBlock {
  Value value;

  static constexpr auto schema() {
    return fields(required<&ExportBlock::value>("value", "Value to export."));
  }
};

template <class T>
Evaluated<T> decode_block(const BlockContext& context) {
  return decode<T>(context.block->body, context.evaluation());
}

// An argument that isn't known yet is unknown as a whole, so that expressions notice using it.
Value sketch_argument(const Value* given, const BlockContext& context) {
  Value value = given != nullptr ? *given : Value();
  if (const auto* otherwise = find_attribute(context.block->body, "default"); otherwise && !given)
    value = value_or_unknown(*otherwise, context);
  if (as_unknown(value)) return value;
  const auto typed = ArgumentType::written_in(*context.block).accept(value);
  return Value::object(Object::sorted({{"value", typed.value_or(value)}}));
}

}  // namespace

const Schema& argument_block_schema() { return schema_of<ArgumentBlock>; }
const Schema& export_block_schema() { return schema_of<ExportBlock>; }

Task<Outcome> ArgumentNode::evaluate(BlockContext context) {
  const Value* given = context.arguments != nullptr ? context.arguments->find(label()) : nullptr;
  if (context.is_sketch) {
    Value value = sketch_argument(given, context);
    const MutexLock lock(mutex_);
    value_ = std::move(value);
    co_return Outcome();
  }
  auto block = decode_block<ArgumentBlock>(context);
  if (!block) co_return std::unexpected(Failure::decoding(block.error()));
  if (given == nullptr && !block->is_optional)
    co_return failed(fmt::format("missing required argument \"{}\" to module", label()));
  auto content = block->accept(given != nullptr ? *given : block->default_value);
  if (!content)
    co_return failed(fmt::format("argument \"{}\" {}", label(), content.error().predicate()));
  Value value = Value::object(Object::sorted({{"value", *std::move(content)}}));
  {
    MutexLock lock(mutex_);
    if (value_ && is_same(*value_, value)) co_return Outcome();
    value_ = std::move(value);
  }
  notify_changed();
  co_return Outcome();
}

std::optional<Value> ArgumentNode::value() const {
  MutexLock lock(mutex_);
  return value_;
}

// After a failure the node has no value, so its users keep their arguments and show the reason.
Task<Outcome> LocalNode::evaluate(BlockContext context) {
  const syntax::Expression& written = *context.attribute->value;
  Evaluated<Value> value = context.is_sketch ? value_or_unknown(written, context)
                                             : alloy::evaluate(written, context.evaluation());
  {
    MutexLock lock(mutex_);
    if (!value) {
      value_.reset();
      co_return std::unexpected(Failure::decoding(value.error()));
    }
    if (value_ && is_same(*value_, *value)) co_return Outcome();
    value_ = *std::move(value);
  }
  notify_changed();
  co_return Outcome();
}

// Users are notified of a failure only now, because its reason must be stored before they run.
void LocalNode::evaluated(const Outcome& outcome, WallTime) {
  if (!outcome) notify_changed();
}

std::optional<Value> LocalNode::value() const {
  MutexLock lock(mutex_);
  return value_;
}

Task<Outcome> ExportNode::evaluate(BlockContext context) {
  auto block = decode_block<ExportBlock>(context);
  if (!block) co_return std::unexpected(Failure::decoding(block.error()));
  {
    MutexLock lock(mutex_);
    if (value_ && is_same(*value_, block->value)) co_return Outcome();
    value_ = std::move(block->value);
  }
  notify_changed();
  co_return Outcome();
}

std::optional<Value> ExportNode::value() const {
  MutexLock lock(mutex_);
  return value_;
}

}  // namespace alloy::runtime

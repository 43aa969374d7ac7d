#include "runtime/graph/block_text.h"

#include "base/error.h"
#include "syntax/parser.h"

namespace alloy::runtime {
namespace {

BlockText::Tree tree_of(syntax::FilePointer file, const syntax::Statement& statement) {
  return {std::move(file), syntax::as<syntax::BlockStatement>(statement),
          syntax::as<syntax::AttributeStatement>(statement)};
}

}  // namespace

BlockText::Tree BlockText::tree() const {
  if (block_ == nullptr) return {};
  if (auto file = file_.lock()) return tree_of(std::move(file), *block_);
  return own_tree();
}

BlockText::Tree BlockText::own_tree() const {
  if (block_ == nullptr) return {};
  auto parsed = syntax::parse_block(source_, span_);
  ASSERT(parsed.has_value() && (*parsed)->body().size() == 1);  // The text has parsed before.
  return tree_of(*parsed, *(*parsed)->body().front());
}

std::string_view BlockText::text() const {
  if (source_ == nullptr) return {};
  const size_t begin = span_.start.offset;
  return std::string_view(source_->text).substr(begin, span_.end.offset + 1 - begin);
}

syntax::Range BlockText::range() const {
  if (block_ == nullptr) return {};
  return {.file = source_->name, .start = span_.start, .end = span_.end};
}

}  // namespace alloy::runtime

// A block of the configuration at rest. Its tree takes several times the room of its text, and is
// only needed while it is evaluated: it is that of the load as long as somebody holds it, and
// parsed again afterwards.
#pragma once

#include <memory>
#include <string>

#include "syntax/ast.h"
#include "syntax/diagnostics.h"

namespace alloy::runtime {

class BlockText {
 public:
  // No block: defaults apply.
  BlockText() = default;
  // The statement is a block, or the attribute of a local value.
  BlockText(const syntax::Statement& block, const syntax::FilePointer& file)
      : source_(file->source()), span_(block.span()), file_(file), block_(&block) {}

  explicit operator bool() const { return block_ != nullptr; }

  // The block with the file that owns it.
  struct Tree {
    syntax::FilePointer file;
    const syntax::BlockStatement* block = nullptr;
    const syntax::AttributeStatement* attribute = nullptr;
  };
  // All null if there is no block.
  Tree tree() const;
  // A tree of its own, which keeps no other alive.
  Tree own_tree() const;
  std::string_view text() const;
  // Returns the position of the block, or an unknown range.
  syntax::Range range() const;

 private:
  syntax::SourcePointer source_;
  syntax::Span span_;
  std::weak_ptr<const syntax::File> file_;  // The file from the last load.
  const syntax::Statement* block_ = nullptr;
};

}  // namespace alloy::runtime

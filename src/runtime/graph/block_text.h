// Refers to a block of the configuration by its text, since its syntax tree takes several times the
// memory and is only needed for evaluation. The load's tree is used while it is still alive;
// afterwards the text is parsed again.
#pragma once

#include <memory>
#include <string>

#include "syntax/ast.h"
#include "syntax/diagnostics.h"

namespace alloy::runtime {

class BlockText {
 public:
  // An empty BlockText stands for a missing block, whose defaults apply.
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
  // Returns the block's syntax tree. All members are null if there is no block.
  Tree tree() const;
  // Parses the block again, so that the result doesn't keep the whole file's tree alive.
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

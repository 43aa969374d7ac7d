// A block that stands for any number of blocks of another name:
//
//   dynamic "rule" {
//     for_each = ["x", "y"]
//     content { target_label = rule.value }
//   }
#pragma once

#include <expected>
#include <string>

#include "syntax/ast.h"

namespace alloy::syntax {

inline bool is_dynamic(const BlockStatement& block) { return block.name == "dynamic"; }
// Tells whether there is such a block at any depth.
bool has_dynamic_block(Body body);

// A parsed dynamic block. It points into the syntax tree of the block's file.
struct DynamicBlock {
  struct BlockError {
    Span span;
    std::string message;
  };
  static std::expected<DynamicBlock, BlockError> read(const BlockStatement& block);

  const Expression* for_each = nullptr;
  const Expression* label = nullptr;  // Null if the generated blocks have no label.
  std::string_view iterator;          // The name of the element in `label` and in the content.
  // The `content` block, named like the blocks to generate. Its label is only a placeholder.
  BlockStatement generated = {};
};

}  // namespace alloy::syntax

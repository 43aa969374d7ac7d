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

// Its parts belong to the file of the block.
struct DynamicBlock {
  struct BlockError {
    Span span;
    std::string message;
  };
  static std::expected<DynamicBlock, BlockError> read(const BlockStatement& block);

  const Expression* for_each = nullptr;
  const Expression* label = nullptr;  // Null if the generated blocks have none.
  std::string_view iterator;          // The name of the element in `label` and in the content.
  // The content under the name that it generates. Its label only says whether there is one.
  BlockStatement generated = {};
};

}  // namespace alloy::syntax

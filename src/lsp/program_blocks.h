// Describes the blocks that aren't components, but belong to the language or the program.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

namespace alloy::lsp {

struct ProgramBlock {
  enum class Where : uint8_t { module, declare, root };

  std::string_view name;
  Where where = Where::module;
  std::string_view label;  // The block label to suggest; empty if it takes none.
  std::string_view doc;
};

std::span<const ProgramBlock> program_blocks();
// Returns null if the name is unknown.
const ProgramBlock* find_program_block(std::string_view name);

}  // namespace alloy::lsp

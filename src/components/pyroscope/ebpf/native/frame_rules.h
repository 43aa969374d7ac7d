// Says how to get from a function to its caller in programs without frame pointers: the section
// .eh_frame, which compilers write for exceptions (DWARF 5, section 6.4, and the Linux Standard
// Base, "Exception Frames"). Only what programs for x86-64 need.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "components/pyroscope/ebpf/native/file_view.h"

namespace alloy::pyroscope::ebpf {

// Says how to unwind from a frame to its caller. The frame's base is the value that the stack
// pointer has in the caller; the return address lies right below it.
struct FrameRule {
  enum class Base : uint8_t {
    unknown,
    stack_pointer,  // The base is the stack pointer plus `base_offset`.
    frame_pointer,  // The base is the frame pointer plus `base_offset`.
    // The base is stored at the register plus the offset, as in functions that align their stack.
    at_stack_pointer,
    at_frame_pointer,
    // In PLT entries, the base is the stack pointer plus 8, or plus 16 from a given byte of the
    // entry on.
    jump_table,
    signal,     // A signal interrupted the caller, and the kernel has saved all registers.
    outermost,  // There is no caller.
  };
  // Where the frame pointer of the caller is.
  enum class FramePointer : uint8_t {
    kept,      // The caller's frame pointer is still in its register.
    at_base,   // It is saved at the base plus `saved_offset`.
    at_itself  // The caller's frame pointer is saved at the current one plus `saved_offset`.
  };
  Base base = Base::unknown;
  FramePointer frame_pointer = FramePointer::kept;
  int32_t base_offset = 0;
  int32_t saved_offset = 0;
  bool operator==(const FrameRule&) const = default;
};

// Keeps a copy of the section, as the file may change.
class FrameRules {
 public:
  // Returns nothing if the file has no indexed .eh_frame, or the copy would exceed `bytes_max`.
  static std::optional<FrameRules> read(const FileView& file, size_t bytes_max = SIZE_MAX);

  size_t bytes() const { return copy_.size(); }

  // Returns the rule for the instruction at this offset in the file.
  FrameRule find(uint64_t offset);

 private:
  struct Segment {
    uint64_t offset = 0;
    uint64_t address = 0;
    uint64_t size = 0;
  };
  FrameRule look_up(uint64_t offset) const;
  // Returns the bytes from an address on, as far as they were copied.
  std::string_view at(uint64_t address) const;
  // Pairs of where a function begins and where its description is.
  std::string_view index() const;

  std::vector<Segment> segments_;
  std::string copy_;  // A copy of the index, the frame descriptions and their segment's rest.
  uint64_t copy_address_ = 0;
  uint64_t index_address_ = 0;
  std::unordered_map<uint64_t, FrameRule> known_;
};

}  // namespace alloy::pyroscope::ebpf

// A fake memory image of HotSpot for tests, with the tables that describe it.
#pragma once

#include <string_view>
#include <vector>

#include "components/pyroscope/ebpf/hotspot/hotspot_layout.h"
#include "components/pyroscope/ebpf/machine_image.h"

namespace alloy::pyroscope::ebpf {

// A fake JVM memory image with the fields of Java 17, each in a word of its own.
class HotSpotImage : public MachineImage {
 public:
  HotSpotImage() {
    segments_ = add_text("\xff\xff\xff\xff\xff\xff\xff\xff");
    const uint64_t heap = add({code_begin, objects_begin, segments_, 0, 7});
    describe("Abstract_VM_Version", {"_vm_major_version"}, add({17}));
    describe("CodeCache", {"_heaps"}, add({add({1, add({heap})})}));
    describe("GrowableArrayBase", {"_len"});
    describe("GrowableArray<int>", {"", "_data"});
    describe("CodeHeap", {"_memory", "", "_segmap", "", "_log2_segment_size"});
    describe("VirtualSpace", {"_low_boundary", "_high_boundary"});
    describe("CodeBlob",
             {"_name", "_code_offset", "_data_offset", "_frame_size", "_frame_complete_offset"});
    describe("nmethod", {"", "", "", "", "", "_method", "_compile_id", "_deopt_handler_offset",
                         "_orig_pc_offset", "_metadata_offset", "_scopes_data_offset",
                         "_scopes_pcs_offset", "_dependencies_offset"});
    describe("PcDesc", {"_pc_offset", "_scope_decode_offset"});
    describe("Method", {"_constMethod"});
    describe("ConstMethod",
             {"_constants", "_flags", "_code_size", "_name_index", "_signature_index"});
    describe("ConstantPool", {"_pool_holder", "_source_file_name_index"});
    describe("Klass", {"_name"});
    describe("Symbol", {"_length", "_body"});
    fields_.push_back(0);
    const uint64_t types = add({add_text("HeapBlock"), 8, add_text("PcDesc"), 16,
                                add_text("ConstMethod"), 40, add_text("ConstantPool"), 16, 0});
    put_words(variables, {add(fields_), 40, 0, 8, 16, 24, 32, types, 16, 0, 8});
  }
  // Returns the addresses of hotspot_names().
  static std::vector<NamedAddress> symbols() {
    std::vector<NamedAddress> addresses;
    for (size_t i = 0; i < hotspot_names().size(); ++i) addresses.push_back({variables + i * 8});
    return addresses;
  }
  uint64_t name_of_last_field() const { return fields_[fields_.size() - 5]; }

  // Adds a method whose second source line begins at offset 4 of its bytecode.
  uint64_t method(std::string_view name, uint32_t line) {
    const uint64_t pool =
        add({add({symbol("shop/Cart")}), 1, 0, symbol("Cart.java"), symbol(name), symbol("()V")});
    const uint64_t body = add({pool, 1, 8, 2, 3, 0});
    std::string lines = {'\xff', 0, static_cast<char>(line * 2)};
    if (line * 2 >= 192) {
      lines.back() = static_cast<char>(192 + line * 2 % 64);
      lines += static_cast<char>((line * 2 - 192) / 64);
    }
    add_text(lines + static_cast<char>(4 << 3 | 1));
    return add({body});
  }
  uint64_t bytecode_of(uint64_t method) const { return memory().word(method) + 40; }

  // Adds a code blob of two segments, and returns the address of its code.
  uint64_t generate(std::string_view name, uint64_t frame_words) {
    const uint64_t segment = std::exchange(free_segment_, free_segment_ + 2);
    put<uint16_t>(segments_ + segment, 0x0100);
    const uint64_t blob = code_begin + segment * 128 + 8;
    put_words(blob, {add_text(name), code_offset, 248, frame_words, 5});
    return blob + code_offset;
  }
  // Adds compiled code with `inner` inlined at 0x20 to 0x40. Once invalid, calls return to 0x58.
  uint64_t compile(uint64_t outer, uint64_t inner) {
    const uint64_t code = generate("nmethod", 4);
    const uint64_t blob = code - code_offset;
    const uint64_t metadata = add({outer, inner});
    const uint64_t scopes = add_text({"\xff\0\1\1\1\2\5", 7});
    const uint64_t places = add({UINT32_MAX, 0, 0x20, 1, 0x40, 4});
    put_words(blob + 40, {outer, 1, code_offset + 0x58, 0, metadata - blob, scopes - blob,
                          places - blob, places + 48 - blob});
    return code;
  }

 private:
  static constexpr uint64_t variables = registers_begin + 0x20;
  static constexpr uint64_t code_offset = 128;

  // Adds the fields of a class to the table. Those of a class with an address are static.
  void describe(std::string_view owner, const std::vector<std::string_view>& names,
                uint64_t address = 0) {
    const uint64_t text = add_text(owner);
    for (size_t i = 0; i < names.size(); ++i) {
      if (!names[i].empty())
        fields_.insert(fields_.end(), {text, add_text(names[i]), int_type_, i * 8, address});
    }
  }
  uint64_t symbol(std::string_view text) {
    const uint64_t address = add({text.size()});
    add_text(text);
    return address;
  }

  uint64_t int_type_ = add_text("int");
  std::vector<uint64_t> fields_;
  uint64_t segments_ = 0;
  uint64_t free_segment_ = 0;
};

}  // namespace alloy::pyroscope::ebpf

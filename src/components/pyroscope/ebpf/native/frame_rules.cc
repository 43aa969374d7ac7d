#include "components/pyroscope/ebpf/native/frame_rules.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <elf.h>

namespace alloy::pyroscope::ebpf {
namespace {

// The numbers of registers in DWARF for x86-64.
constexpr uint64_t frame_pointer = 6;
constexpr uint64_t stack_pointer = 7;
constexpr uint64_t return_address = 16;

// The DWARF opcode for "register plus offset"; the register's number is added to the opcode.
constexpr uint8_t register_plus = 0x70;

// The encodings of pointers that linkers use in the index: relative to it, with four bytes.
constexpr std::array<char, 4> index_encodings = {1, 0x1b, 0x03, 0x3b};
constexpr size_t index_header_bytes = 12;
constexpr size_t entry_bytes = 8;
constexpr size_t known_max = 1 << 16;  // A file's cache is cleared beyond this many rules.
// No compiler comes near these limits.
constexpr size_t instruction_bytes_max = 1 << 16;
constexpr size_t remembered_max = 64;

// Reads numbers one after another; zeroes behind the end.
class Numbers {
 public:
  explicit Numbers(std::string_view text) : text_(text) {}

  template <class T>
  T fixed() {
    T value{};
    if (text_.size() >= sizeof value) std::memcpy(&value, text_.data(), sizeof value);
    skip(sizeof value);
    return value;
  }
  uint64_t leb() {
    uint64_t value = 0;
    for (unsigned shift = 0; !text_.empty(); shift += 7) {
      const auto byte = fixed<uint8_t>();
      if (shift < 64) value |= uint64_t{byte & 0x7fU} << shift;
      if (byte < 0x80) break;
    }
    return value;
  }
  int64_t signed_leb() {
    uint64_t value = 0;
    unsigned shift = 0;
    uint8_t byte = 0x80;
    while (byte >= 0x80 && !text_.empty()) {
      byte = fixed<uint8_t>();
      if (shift < 64) value |= uint64_t{byte & 0x7fU} << shift;
      shift += 7;
    }
    if (shift < 64 && (byte & 0x40) != 0) value |= ~uint64_t{0} << shift;
    return static_cast<int64_t>(value);
  }
  std::string_view take(size_t size) {
    const std::string_view taken = text_.substr(0, size);
    skip(size);
    return taken;
  }
  void skip(size_t size) { text_.remove_prefix(std::min(size, text_.size())); }
  std::string_view rest() const { return text_; }
  bool empty() const { return text_.empty(); }

 private:
  std::string_view text_;
};

// The size of a pointer in one of the encodings of the Linux Standard Base; 0 if it varies.
size_t size_of_pointer(uint8_t encoding) {
  constexpr std::array<uint8_t, 8> sizes = {8, 0, 2, 4, 8, 0, 0, 0};
  return sizes[encoding & 7];
}

// The data that several functions share (DWARF's Common Information Entry).
struct CommonPart {
  uint64_t code_step = 1;
  int64_t data_step = 1;
  bool is_signal = false;
  bool has_more = false;  // Whether each function's entry has extra data before its instructions.
  std::string_view instructions;
};

// Tells whether function addresses take four bytes each, as in all but huge programs. `letters` is
// the CIE's augmentation string, which describes `values`.
bool has_short_pointers(std::string_view letters, Numbers values) {
  for (const char letter : letters) {
    if (letter == 'R') return size_of_pointer(values.fixed<uint8_t>()) == 4;
    if (letter == 'L') values.skip(1);
    if (letter == 'P') values.skip(size_of_pointer(values.fixed<uint8_t>()));
  }
  return false;
}

std::optional<CommonPart> read_common_part(std::string_view text) {
  Numbers numbers(text);
  const auto size = numbers.fixed<uint32_t>();
  if (size > numbers.rest().size()) return std::nullopt;
  numbers = Numbers(numbers.rest().substr(0, size));
  numbers.skip(4);  // An identifier that is always 0.
  const auto version = numbers.fixed<uint8_t>();
  const std::string_view letters = numbers.rest().substr(0, numbers.rest().find('\0'));
  numbers.skip(letters.size() + 1);
  CommonPart common;
  common.code_step = numbers.leb();
  common.data_step = numbers.signed_leb();
  const uint64_t saved = version == 1 ? numbers.fixed<uint8_t>() : numbers.leb();
  if (saved != return_address) return std::nullopt;
  common.has_more = letters.starts_with('z');
  common.is_signal = letters.contains('S');
  if (common.has_more) {
    const auto size_of_more = numbers.leb();
    if (!has_short_pointers(letters.substr(1), Numbers(numbers.take(size_of_more))))
      return std::nullopt;
  }
  common.instructions = numbers.rest().substr(0, instruction_bytes_max);
  return common;
}

// Follows the instructions that describe how the rules change within a function.
class Description {
 public:
  explicit Description(const CommonPart& common) : common_(common) {}

  // Runs CFI instructions up to the function offset `target`. Returns false once its rules are
  // known.
  bool follow(std::string_view instructions, uint64_t target);
  void keep_as_initial() { initial_ = rule_; }
  const FrameRule& rule() const { return rule_; }

 private:
  void set_base(uint64_t reg, int64_t offset) {
    if (rule_.base == FrameRule::Base::outermost) return;
    rule_.base = reg == stack_pointer   ? FrameRule::Base::stack_pointer
                 : reg == frame_pointer ? FrameRule::Base::frame_pointer
                                        : FrameRule::Base::unknown;
    rule_.base_offset = static_cast<int32_t>(offset);
  }
  void set_base(std::string_view expression);
  void save(uint64_t reg, int64_t offset) {
    if (reg != frame_pointer) return;
    rule_.frame_pointer = FrameRule::FramePointer::at_base;
    rule_.saved_offset = static_cast<int32_t>(offset);
  }
  int64_t scaled(uint64_t offset) const {
    return static_cast<int64_t>(offset * static_cast<uint64_t>(common_.data_step));
  }
  // Functions that align their stack save the frame pointer at a distance from itself.
  void save_at(uint64_t reg, std::string_view expression) {
    if (reg != frame_pointer) return;
    Numbers numbers(expression);
    if (numbers.fixed<uint8_t>() != register_plus + frame_pointer) return;
    rule_.frame_pointer = FrameRule::FramePointer::at_itself;
    rule_.saved_offset = static_cast<int32_t>(numbers.signed_leb());
  }
  void restore(uint64_t reg) {
    if (reg != frame_pointer) return;
    rule_.frame_pointer = initial_.frame_pointer;
    rule_.saved_offset = initial_.saved_offset;
  }
  bool extended(uint8_t operation, Numbers& numbers);

  const CommonPart& common_;
  FrameRule rule_;
  FrameRule initial_;
  std::vector<FrameRule> remembered_;
  uint64_t at_ = 0;
};

// Compilers write two kinds of expressions: the word at a register plus an offset, and what a jump
// table needs.
void Description::set_base(std::string_view expression) {
  constexpr char word_at = 0x06;
  // The start of the DWARF expression rsp + 8 + (((rip & 15) >= N) << 3). N follows these bytes.
  constexpr std::string_view jump_table("\x77\x08\x80\x00\x3f\x1a", 6);
  constexpr uint8_t small_number = 0x30;  // DW_OP_lit0; the literals up to 31 follow.
  Numbers numbers(expression);
  const auto operation = numbers.fixed<uint8_t>();
  const int64_t offset = numbers.signed_leb();
  rule_.base = FrameRule::Base::unknown;
  rule_.base_offset = static_cast<int32_t>(offset);
  if (expression.starts_with(jump_table) && expression.size() > jump_table.size()) {
    rule_.base = FrameRule::Base::jump_table;
    rule_.base_offset = expression[jump_table.size()] - small_number;
  } else if (numbers.rest() == std::string_view(&word_at, 1)) {
    if (operation == register_plus + frame_pointer) rule_.base = FrameRule::Base::at_frame_pointer;
    if (operation == register_plus + stack_pointer) rule_.base = FrameRule::Base::at_stack_pointer;
  }
}

// The comments give DWARF's names of the operations. Returns false if the rest can't be read.
bool Description::extended(uint8_t operation, Numbers& numbers) {
  switch (operation) {
    case 0x00:  // DW_CFA_nop
      return true;
    case 0x05: {  // DW_CFA_offset_extended
      const uint64_t reg = numbers.leb();
      save(reg, scaled(numbers.leb()));
      return true;
    }
    case 0x06:  // The opcode DW_CFA_restore_extended.
      restore(numbers.leb());
      return true;
    case 0x07:  // DW_CFA_undefined: only the outermost function has no return address.
      if (numbers.leb() == return_address) rule_.base = FrameRule::Base::outermost;
      return true;
    case 0x08:  // DW_CFA_same_value
      if (numbers.leb() == frame_pointer) rule_.frame_pointer = FrameRule::FramePointer::kept;
      return true;
    case 0x09:  // The opcode DW_CFA_register.
      numbers.leb();
      numbers.leb();
      return true;
    case 0x0a:  // DW_CFA_remember_state
      remembered_.push_back(rule_);
      return remembered_.size() < remembered_max;
    case 0x0b:  // The opcode DW_CFA_restore_state.
      if (remembered_.empty()) return false;
      rule_ = remembered_.back();
      remembered_.pop_back();
      return true;
    case 0x0c: {  // DW_CFA_def_cfa
      const uint64_t reg = numbers.leb();
      set_base(reg, static_cast<int64_t>(numbers.leb()));
      return true;
    }
    case 0x0d:  // DW_CFA_def_cfa_register
      set_base(numbers.leb(), rule_.base_offset);
      return true;
    case 0x0e:  // The opcode DW_CFA_def_cfa_offset.
      rule_.base_offset = static_cast<int32_t>(numbers.leb());
      return true;
    case 0x0f:  // DW_CFA_def_cfa_expression
      set_base(numbers.take(numbers.leb()));
      return true;
    case 0x10: {  // DW_CFA_expression
      const uint64_t reg = numbers.leb();
      save_at(reg, numbers.take(numbers.leb()));
      return true;
    }
    case 0x11: {  // DW_CFA_offset_extended_sf
      const uint64_t reg = numbers.leb();
      save(reg, scaled(static_cast<uint64_t>(numbers.signed_leb())));
      return true;
    }
    case 0x12: {  // DW_CFA_def_cfa_sf
      const uint64_t reg = numbers.leb();
      set_base(reg, scaled(static_cast<uint64_t>(numbers.signed_leb())));
      return true;
    }
    case 0x13:  // DW_CFA_def_cfa_offset_sf
      rule_.base_offset = static_cast<int32_t>(scaled(static_cast<uint64_t>(numbers.signed_leb())));
      return true;
    case 0x2e:  // DW_CFA_GNU_args_size
      numbers.leb();
      return true;
    default:
      return false;
  }
}

bool Description::follow(std::string_view instructions, uint64_t target) {
  Numbers numbers(instructions);
  while (!numbers.empty()) {
    const auto operation = numbers.fixed<uint8_t>();
    const uint8_t low = operation & 0x3f;
    uint64_t step = 0;
    switch (operation >> 6) {
      case 1:  // DW_CFA_advance_loc
        step = low;
        break;
      case 2:  // DW_CFA_offset
        save(low, scaled(numbers.leb()));
        continue;
      case 3:  // DW_CFA_restore
        restore(low);
        continue;
      default:
        if (operation == 0x02) {  // DW_CFA_advance_loc1, followed by loc2 and loc4
          step = numbers.fixed<uint8_t>();
        } else if (operation == 0x03) {
          step = numbers.fixed<uint16_t>();
        } else if (operation == 0x04) {
          step = numbers.fixed<uint32_t>();
        } else if (extended(operation, numbers)) {
          continue;
        } else {
          rule_ = {};
          return false;
        }
    }
    at_ += step * common_.code_step;
    if (at_ > target) return false;
  }
  return true;
}

template <class T>
T record_in(std::string_view text, uint64_t offset) {
  if (offset > text.size()) return T{};
  return Numbers(text.substr(offset)).fixed<T>();
}

}  // namespace

std::optional<FrameRules> FrameRules::read(const FileView& file, size_t bytes_max) {
  const auto header = file.record<Elf64_Ehdr>(0);
  const bool is_known = std::memcmp(header.e_ident, ELFMAG, SELFMAG) == 0 &&
                        header.e_ident[EI_CLASS] == ELFCLASS64 && header.e_machine == EM_X86_64;
  if (!is_known) return std::nullopt;
  FrameRules rules;
  for (uint64_t i = 0; i < header.e_phnum; ++i) {
    const auto segment = file.record<Elf64_Phdr>(header.e_phoff + i * header.e_phentsize);
    if (segment.p_type == PT_LOAD)
      rules.segments_.push_back({segment.p_offset, segment.p_vaddr, segment.p_filesz});
    if (segment.p_type == PT_GNU_EH_FRAME) rules.index_address_ = segment.p_vaddr;
  }
  const uint64_t index = rules.index_address_;
  const auto segment = std::ranges::find_if(rules.segments_, [index](const Segment& each) {
    return index >= each.address && index - each.address < each.size;
  });
  if (index == 0 || segment == rules.segments_.end()) return std::nullopt;
  const FileView whole = file.part(segment->offset, segment->size);
  const std::string start = whole.text(index - segment->address, index_header_bytes);
  if (!start.starts_with(std::string_view(index_encodings.data(), index_encodings.size())))
    return std::nullopt;
  // The frame descriptions lie right before or after their index, depending on the linker.
  const uint64_t descriptions =
      index + 4 + static_cast<uint64_t>(int64_t{record_in<int32_t>(start, 4)});
  const bool are_first = descriptions >= segment->address && descriptions < index;
  rules.copy_address_ = are_first ? descriptions : index;
  const FileView needed = whole.part(rules.copy_address_ - segment->address, whole.size());
  if (needed.size() > bytes_max) return std::nullopt;
  rules.copy_ = needed.text(0, needed.size());
  return rules;
}

std::string_view FrameRules::at(uint64_t address) const {
  if (address < copy_address_ || address - copy_address_ >= copy_.size()) return {};
  return std::string_view(copy_).substr(address - copy_address_);
}

std::string_view FrameRules::index() const {
  const std::string_view text = at(index_address_);
  const uint64_t count = record_in<uint32_t>(text, index_header_bytes - 4);
  return text.substr(std::min(text.size(), index_header_bytes), count * entry_bytes);
}

FrameRule FrameRules::find(uint64_t offset) {
  if (const auto known = known_.find(offset); known != known_.end()) return known->second;
  if (known_.size() >= known_max) known_.clear();
  return known_.emplace(offset, look_up(offset)).first->second;
}

FrameRule FrameRules::look_up(uint64_t offset) const {
  uint64_t address = 0;
  for (const Segment& segment : segments_) {
    if (offset >= segment.offset && offset - segment.offset < segment.size)
      address = offset - segment.offset + segment.address;
  }
  const std::string_view index = this->index();
  const auto number_at = [this, index](size_t entry, size_t place) {
    return index_address_ +
           static_cast<uint64_t>(int64_t{record_in<int32_t>(index, entry * entry_bytes + place)});
  };
  // The last function that begins at or before the address.
  size_t begin = 0;
  size_t end = index.size() / entry_bytes;
  while (begin < end) {
    const size_t middle = begin + (end - begin) / 2;
    if (number_at(middle, 0) <= address) {
      begin = middle + 1;
    } else {
      end = middle;
    }
  }
  if (begin == 0) return {};
  const uint64_t function = number_at(begin - 1, 0);
  const uint64_t description = number_at(begin - 1, 4);

  Numbers numbers(at(description));
  const auto size = numbers.fixed<uint32_t>();
  if (size > numbers.rest().size()) return {};
  numbers = Numbers(numbers.rest().substr(0, size));
  const auto common = read_common_part(at(description + 4 - numbers.fixed<uint32_t>()));
  if (!common) return {};
  numbers.skip(4);  // Skips the function's start, which is known from the index.
  const auto length = numbers.fixed<uint32_t>();
  if (address - function >= length) return {};
  if (common->is_signal) return {.base = FrameRule::Base::signal};
  if (common->has_more) numbers.skip(numbers.leb());
  Description rules(*common);
  rules.follow(common->instructions, UINT64_MAX);
  rules.keep_as_initial();
  rules.follow(numbers.rest().substr(0, instruction_bytes_max), address - function);
  return rules.rule();
}

}  // namespace alloy::pyroscope::ebpf

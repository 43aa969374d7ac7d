#include "components/pyroscope/ebpf/perl/perl_stacks.h"

#include "base/text.h"

namespace alloy::pyroscope::ebpf {
namespace {

constexpr size_t perl_contexts_max = 2048;
constexpr size_t perl_text_bytes_max = 4096;

// These offsets are the same in all versions of Perl.
constexpr uint64_t perl_stack_contexts = 8;
constexpr uint64_t perl_stack_outer = 16;
constexpr uint64_t perl_stack_innermost = 32;
constexpr uint64_t perl_context_statement = 16;
constexpr uint64_t perl_statement_line = 36;
constexpr uint64_t perl_statement_file = 48;
constexpr uint64_t perl_value_type = 12;
constexpr uint64_t perl_value_table = 16;
constexpr uint64_t perl_subroutine_package = 32;
constexpr uint64_t perl_subroutine_symbol = 56;
constexpr uint64_t perl_subroutine_flags = 92;
constexpr uint64_t perl_symbol_name = 32;
constexpr uint64_t perl_symbol_package = 40;
constexpr uint64_t perl_package_last_slot = 24;
constexpr uint64_t perl_package_names = 32;
constexpr uint64_t perl_names_count = 28;

enum PerlType : uint8_t { perl_symbol = 9, perl_package = 12, perl_subroutine = 13 };
// A subroutine with this flag has its name in the place of a symbol.
constexpr uint32_t perl_named_flag = 0x8000;

// The first byte of a context is its kind, with flags in the upper half.
enum PerlContext : uint8_t { perl_call = 9, perl_evaluation = 11 };
constexpr uint8_t perl_repeated_call_flag = 0x80;  // Marks code in a regular expression.
constexpr uint8_t perl_block_flag = 0x40;          // Marks "eval { }", which isn't a call.

}  // namespace

std::optional<PerlLayout> perl_layout(int version) {
  // Odd version numbers are development releases.
  if (version < 26 || version > 44 || version % 2 != 0) return std::nullopt;
  return PerlLayout{.current_statement = version >= 34 ? 208U : 224U,
                    .context_bytes = version >= 32 ? 104U : 96U,
                    .context_subroutine = version >= 32 ? 72U : 64U,
                    .has_name_in_body = version >= 36};
}

// Each block that has been entered has a context, which notes the statement that entered it. Code
// that the interpreter calls by itself, such as that of "sort", gets another stack of contexts.
std::vector<PerlStacks::Call> PerlStacks::walk(uint64_t interpreter) {
  std::vector<Call> calls;
  uint64_t statement = memory_.word(interpreter + layout_.current_statement);
  uint64_t stack = memory_.word(interpreter + layout_.current_statement + 2 * sizeof(uint64_t));
  size_t visited = 0;  // The lists that are read may contain a cycle.
  for (; stack != 0; stack = memory_.word(stack + perl_stack_outer)) {
    const uint64_t contexts = memory_.word(stack + perl_stack_contexts);
    for (auto i = memory_.record<int32_t>(stack + perl_stack_innermost); i >= 0; --i) {
      if (++visited > perl_contexts_max) return calls;
      const uint64_t context = contexts + static_cast<uint64_t>(i) * layout_.context_bytes;
      const auto type = memory_.record<uint8_t>(context);
      if ((type & 0xf) == perl_call && (type & perl_repeated_call_flag) == 0) {
        calls.push_back({memory_.word(context + layout_.context_subroutine), statement});
      } else if ((type & 0xf) == perl_evaluation && type < perl_block_flag) {
        calls.push_back({0, statement});
      } else {
        continue;
      }
      statement = memory_.word(context + perl_context_statement);
    }
    if (++visited > perl_contexts_max) return calls;
  }
  if (visited > 0) calls.push_back({0, statement});
  return calls;
}

std::vector<ScriptFrame> PerlStacks::read(uint64_t now) {
  memory_.forget();
  std::vector<ScriptFrame> stack;
  const std::vector<Call> calls = walk(memory_.word(variable_));
  for (const Call& call : calls) {
    auto line = line_of(call, now);
    // Perl counts the innermost context before filling it in, so that one may be unreadable.
    if (!line && &call != &calls.front()) return {};
    if (line) stack.push_back({std::move(line)});
  }
  return stack;
}

std::shared_ptr<const ScriptFunction> PerlStacks::line_of(const Call& call, uint64_t now) {
  const auto identify = [&] {
    return memory_.text(call.statement + perl_statement_line, 20) +
           (call.subroutine == 0 ? "" : memory_.text(call.subroutine, sizeof(uint64_t)));
  };
  const auto read = [&]() -> std::shared_ptr<const ScriptFunction> {
    std::string name = call.subroutine == 0 ? "<top-level>" : subroutine_name(call.subroutine);
    std::string file = memory_.terminated_text(memory_.word(call.statement + perl_statement_file),
                                               perl_text_bytes_max);
    if (name.empty() || file.empty()) return nullptr;
    return std::make_shared<OneLine>(
        std::move(name), std::move(file),
        memory_.record<uint32_t>(call.statement + perl_statement_line));
  };
  return lines_.find(key_of(call.subroutine, call.statement), now, identify, read);
}

uint64_t PerlStacks::body_of(uint64_t value, uint8_t type) {
  return memory_.record<uint8_t>(value + perl_value_type) == type ? memory_.word(value) : 0;
}

std::string PerlStacks::subroutine_name(uint64_t subroutine) {
  const uint64_t body = body_of(subroutine, perl_subroutine);
  if (body == 0) return {};
  uint64_t key = memory_.word(body + perl_subroutine_symbol);
  uint64_t package = memory_.word(body + perl_subroutine_package);
  if ((memory_.record<uint32_t>(body + perl_subroutine_flags) & perl_named_flag) == 0) {
    const uint64_t symbol = body_of(key, perl_symbol);
    if (symbol == 0) return {};
    key = memory_.word(symbol + perl_symbol_name);
    package = memory_.word(symbol + perl_symbol_package);
  }
  const std::string name = key_at(key);
  if (name.empty()) return {};
  const std::string owner = package_name(package);
  return (owner.empty() ? "__ANON__" : owner) + "::" + name;
}

std::string PerlStacks::package_name(uint64_t package) {
  const uint64_t body = body_of(package, perl_package);
  if (body == 0) return {};
  uint64_t names = body + perl_package_names;
  if (!layout_.has_name_in_body) {
    const uint64_t slots = memory_.word(body + perl_package_last_slot) + 1;
    names = memory_.word(package + perl_value_table) + slots * sizeof(uint64_t);
  }
  // A package with aliases has a list, which begins with its own name.
  const bool has_list = memory_.record<int32_t>(names + perl_names_count) != 0;
  return key_at(has_list ? memory_.word(memory_.word(names)) : memory_.word(names));
}

// A key has a hash, a length, its text with a zero, and flags. It is in Latin-1 if that will do.
std::string PerlStacks::key_at(uint64_t address) {
  const auto length = memory_.record<uint32_t>(address + 4);
  if (length > perl_text_bytes_max) return {};
  const std::string bytes = memory_.text(address + 8, length);
  const bool is_utf8 = (memory_.record<uint8_t>(address + 8 + length + 1) & 1) != 0;
  if (is_utf8) return bytes;
  std::string text;
  for (const char byte : bytes) append_utf8(text, static_cast<uint8_t>(byte));
  return text;
}

}  // namespace alloy::pyroscope::ebpf

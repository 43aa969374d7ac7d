#include "components/pyroscope/ebpf/v8/v8_functions.h"

#include <algorithm>

namespace alloy::pyroscope::ebpf {
namespace {

constexpr uint64_t v8_source_length_max = 32 << 20;
constexpr size_t v8_lines_max = 1 << 20;

// These offsets are the same in all versions of V8.
constexpr uint64_t v8_script_source = 8;
constexpr uint64_t v8_script_name = 16;
constexpr uint64_t v8_script_line_offset = 24;
constexpr uint64_t v8_script_id = 64;
constexpr uint64_t v8_scope_variable_count = 24;
constexpr uint64_t v8_scope_position = 32;
// From so many variables on, a scope has one table for their names instead of a word for each.
constexpr uint64_t v8_variables_with_table = 75;

class V8Function final : public ScriptFunction {
 public:
  V8Function(std::string name, std::shared_ptr<const V8Script> script, uint64_t character)
      : ScriptFunction(std::move(name), script ? script->file : std::string()),
        script_(std::move(script)),
        character_(character) {}
  // An unknown position counts as the beginning of the function.
  int64_t line_at(uint64_t instruction) const override {
    if (!script_ || script_->first_line == 0) return 0;
    const auto& ends = script_->line_ends;
    const uint64_t character = instruction == 0 ? character_ : instruction - 1;
    return script_->first_line + (std::ranges::lower_bound(ends, character) - ends.begin());
  }

 private:
  std::shared_ptr<const V8Script> script_;
  uint64_t character_;
};

}  // namespace

std::shared_ptr<const ScriptFunction> V8Functions::find(uint64_t shared, uint64_t now) {
  const V8Layout& layout = heap_.layout();
  const auto identify = [&] {
    return heap_.fields(shared, layout.shared_name, 8) +
           heap_.fields(shared, layout.shared_script, 8);
  };
  return functions_.find(shared, now, identify, [&] { return read_function(shared, now); });
}

// The variables are followed by the function's own name with a number, and by the name that V8 has
// inferred from an assignment, if there is room for one.
V8Functions::Declaration V8Functions::declaration_in(uint64_t scope) {
  const V8Layout& layout = heap_.layout();
  const uint64_t count = heap_.field(scope, v8_scope_variable_count) >> 32;
  const bool has_table = count >= v8_variables_with_table;
  uint64_t at = layout.scope_variables + ((has_table ? 1 : count) + count) * 8;
  std::string name = heap_.text_of(heap_.field(scope, at));
  at += 16;
  if (const uint64_t inferred = heap_.field(scope, at); V8Heap::is_object(inferred)) {
    if (name.empty()) name = heap_.text_of(inferred);
    at += 8;
  }
  if (layout.has_position_before_variables) at = v8_scope_position;
  return {std::move(name), heap_.field(scope, at) >> 32};
}

std::shared_ptr<const ScriptFunction> V8Functions::read_function(uint64_t shared, uint64_t now) {
  const V8Layout& layout = heap_.layout();
  if (heap_.type_of(shared) != layout.shared_type) return nullptr;
  const uint64_t name = heap_.field(shared, layout.shared_name);
  Declaration declaration = heap_.type_of(name) == layout.scope_type
                                ? declaration_in(name)
                                : Declaration{.name = heap_.text_of(name)};
  if (declaration.name.empty()) declaration.name = "<anonymous>";
  const uint64_t script = heap_.field(shared, layout.shared_script);
  const auto identify = [&] { return heap_.fields(script, v8_script_id, 8); };
  return std::make_shared<V8Function>(
      std::move(declaration.name),
      scripts_.find(script, now, identify, [&] { return read_script(script); }),
      declaration.character);
}

// V8 counts the lines only once it needs them itself, so they are counted here.
std::shared_ptr<const V8Script> V8Functions::read_script(uint64_t script) {
  if (heap_.type_of(script) != heap_.layout().script_type) return nullptr;
  auto result = std::make_shared<V8Script>();
  result->file = heap_.text_of(heap_.field(script, v8_script_name));
  std::vector<uint32_t> ends;
  uint32_t count = 0;
  char16_t before = 0;
  const auto visit = [&](char16_t unit) {
    const bool is_end = unit == u'\n' || unit == u'\r' || unit == u'\u2028' || unit == u'\u2029';
    const bool is_counted = unit == u'\n' && before == u'\r';
    if (is_end && !is_counted && ends.size() < v8_lines_max) ends.push_back(count);
    before = unit;
    ++count;
  };
  if (heap_.visit_text(heap_.field(script, v8_script_source), v8_source_length_max, visit) &&
      ends.size() < v8_lines_max) {
    result->first_line = int64_t{1} + V8Heap::integer(heap_.field(script, v8_script_line_offset));
    result->line_ends = std::move(ends);
  }
  return result;
}

}  // namespace alloy::pyroscope::ebpf

#include "app/trial_load.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>

#include <fmt/format.h>

#include "app/testing/tested_config.h"
#include "base/contains.h"
#include "base/system/stack_room.h"
#include "component/registry.h"
#include "runtime/graph/model.h"
#include "runtime/testing/test_files.h"
#include "syntax/parser.h"
#include "values/evaluate.h"
#include "values/references.h"
#include "values/stdlib.h"

namespace alloy::app {
namespace {

// No folder can be made below this path, so a component that wants one fails or does without.
constexpr std::string_view no_storage = "/dev/null/storage";

bool is_about_files(std::string_view message) {
  return message.contains("no such file") || message.contains("not a directory") ||
         message.contains("permission denied");
}

// Says where an expression's value comes from, ordered from the most to the least predictable.
enum class Dependence : unsigned char {
  text,     // The value is the same in a trial load as at run time.
  modules,  // The value comes from a module's arguments or exports, or from a foreach item.
  outside,  // The value comes from the machine, or from an export that is empty in a trial.
};

// Lists of targets and rules are empty in a trial. That doesn't change whether a component can be
// built, but it matters to an expression that looks into them.
enum class Lists : unsigned char { are_wiring, are_values };

// Decides which errors of a trial the running program would find too.
class TrialJudge {
 public:
  TrialJudge(const runtime::ConfigSource& source, const runtime::ValidateOptions& options) {
    for (const runtime::ServiceBlock& service : options.services) settings_.emplace(service.name);
    for (const syntax::SourcePointer& text : source.files) add_text(text, std::nullopt);
    for (const Block& block : blocks_) {
      if (is_component(block) || settings_.contains(block.statement->name)) continue;
      if (dependence_of(block, Lists::are_values) == Dependence::outside)
        are_modules_known_ = false;
    }
  }

  const EvaluationBudget& budget() const { return budget_; }

  // Returns the component ids for which every block has arguments that the text alone determines.
  std::set<std::string, std::less<>> known_components() const {
    std::set<std::string, std::less<>> known;
    std::set<std::string, std::less<>> unknown;
    for (const Block& block : blocks_) {
      if (!is_component(block)) continue;
      const bool is_known = dependence_of(block, Lists::are_wiring) <= known_at_most();
      (is_known ? known : unknown)
          .insert(fmt::format("{}.{}", block.statement->name, block.statement->label));
    }
    std::erase_if(known, [&](const std::string& id) { return unknown.contains(id); });
    return known;
  }

  syntax::Diagnostics certain_of(const runtime::LoadFailure& failure) const {
    if (failure.stage == runtime::LoadFailure::Stage::structure)
      return has_outside_import_ ? syntax::Diagnostics() : failure.diagnostics;
    // A module that fails only in the trial leaves its users without its exports.
    const bool are_all_certain = std::ranges::all_of(
        failure.diagnostics,
        [&](const syntax::Diagnostic& error) { return dependence_of(error) <= known_at_most(); });
    const Dependence limit = are_all_certain ? known_at_most() : Dependence::text;
    syntax::Diagnostics certain;
    std::set<std::string> seen;  // Each instance of a module finds the same error.
    for (const syntax::Diagnostic& error : failure.diagnostics) {
      if (dependence_of(error) <= limit && seen.insert(error.to_string()).second)
        certain.add(placed_in_files(error));
    }
    return certain;
  }

 private:
  struct Text {
    syntax::FilePointer file;
    std::optional<syntax::Range> import;  // The import.string that this text comes from.
    // Maps each offset to the index of the innermost block from there on.
    std::map<uint32_t, std::optional<size_t>> innermost = {{0, std::nullopt}};

    std::optional<size_t> block_at(uint32_t offset) const {
      return std::prev(innermost.upper_bound(offset))->second;
    }
    // A block comes before those within it.
    void add(const syntax::BlockStatement& block, size_t index) {
      innermost.emplace(block.end.offset + 1, block_at(block.start.offset));
      innermost[block.start.offset] = index;
    }
  };
  // A block of a module, as opposed to one within the arguments of a component.
  struct Block {
    const syntax::BlockStatement* statement = nullptr;
    size_t text = 0;
    std::vector<Reference> references;  // References in nested module blocks are left out.
  };

  void add_text(const syntax::SourcePointer& source, const std::optional<syntax::Range>& import) {
    auto file = syntax::parse_file(source);
    if (!file) return;
    texts_.push_back({*file, import});
    const size_t text = texts_.size() - 1;
    texts_by_name_[std::string((*file)->name())].push_back(text);
    const auto model = runtime::Model::of(runtime::statements_of((*file)->body(), *file));
    model->for_each_block([&](const auto&, const runtime::ModelBlock& block) {
      if (block.kind != runtime::BlockKind::local) {
        texts_[text].add(*block.statement, blocks_.size());
        blocks_.push_back({block.statement, text, {}});
      }
      std::ranges::move(block.references(), std::back_inserter(blocks_.back().references));
      own_names_.insert(block.defined_name());
      if (block.kind == runtime::BlockKind::import) add_import(block, text);
    });
  }

  // Only inline imports are followed: a trial has no network, and module files may be elsewhere.
  void add_import(const runtime::ModelBlock& import, size_t text) {
    const syntax::BlockStatement& block = *import.statement;
    auto content = text_of(import.imported_text());
    if (!content) {
      has_outside_import_ = true;
      are_modules_known_ = false;
      return;
    }
    const syntax::Range here{texts_[text].file->name(), block.start, block.left_curly};
    add_text(syntax::make_source(std::string(block.label), *std::move(content)),
             texts_[text].import.value_or(here));
  }

  // Returns the value if it is a string that refers to nothing. A text can import itself, so all
  // texts share one budget, which also pays for their syntax trees.
  std::optional<std::string> text_of(const syntax::Expression* expression) {
    constexpr uint64_t tree_bytes_per_byte = 32;
    if (expression == nullptr || is_stack_nearly_full() || !references(*expression).empty())
      return std::nullopt;
    const Variables none;
    const auto value = evaluate(*expression, {none, "", budget_});
    if (!value || !value->is_string() ||
        !budget_.take_bytes(value->as_string().size() * tree_bytes_per_byte))
      return std::nullopt;
    return value->as_string();
  }

  bool is_component(const Block& block) const {
    const std::string_view name = block.statement->name;
    const auto types = built_in_components();
    return !own_names_.contains(name.substr(0, name.find('.'))) &&
           std::ranges::find(types, name, &ComponentType::name) != types.end();
  }

  Dependence known_at_most() const {
    return are_modules_known_ ? Dependence::modules : Dependence::text;
  }

  Dependence dependence_of(const Reference& reference, Lists lists) const {
    constexpr std::array<std::string_view, 2> receivers = {"receiver", "input"};
    constexpr std::array<std::string_view, 3> list_exports = {"targets", "output", "rules"};
    constexpr std::array<std::string_view, 5> of_machine = {"sys", "env", "file", "constants",
                                                            "module_path"};
    const std::string_view first = reference.names.front().name;
    const std::string_view last = reference.names.back().name;
    if (contains(of_machine, first)) return Dependence::outside;
    if (first == "argument" || own_names_.contains(first)) {
      // An import may take the name of a family of components, which stay usable.
      return is_family(first) ? Dependence::outside : Dependence::modules;
    }
    if (find_standard(first) != nullptr) return Dependence::text;
    const bool is_wiring =
        contains(receivers, last) || (lists == Lists::are_wiring && contains(list_exports, last));
    if (reference.names.size() > 2 && is_wiring) return Dependence::text;
    return Dependence::outside;
  }

  static bool is_family(std::string_view name) {
    return std::ranges::any_of(built_in_components(), [&](const ComponentType* type) {
      return type->name.substr(0, type->name.find('.')) == name;
    });
  }

  Dependence dependence_of(const Block& block, Lists lists) const {
    Dependence most = is_component(block) ? Dependence::text : Dependence::modules;
    for (const Reference& reference : block.references)
      most = std::max(most, dependence_of(reference, lists));
    return most;
  }

  // Returns the innermost block at the position, or null if several files of that name have one.
  const Block* block_at(const syntax::Range& place) const {
    const auto named = texts_by_name_.find(place.file);
    if (named == texts_by_name_.end()) return nullptr;
    const Block* found = nullptr;
    for (const size_t text : named->second) {
      const auto index = texts_[text].block_at(place.start.offset);
      if (!index) continue;
      if (found != nullptr) return nullptr;
      found = &blocks_[*index];
    }
    return found;
  }

  Dependence dependence_of(const syntax::Diagnostic& error) const {
    const Block* const found = block_at(error.range);
    if (found == nullptr || is_about_files(error.message)) return Dependence::outside;
    const Block& block = *found;
    if (settings_.contains(block.statement->name)) return Dependence::outside;
    if (block.statement->start.offset == error.range.start.offset)
      return dependence_of(block, Lists::are_wiring);
    // An expression also fails if a component that it refers to has failed.
    return std::max(dependence_of(block, Lists::are_values), Dependence::modules);
  }

  // The text of an import.string is no file that the user could open.
  syntax::Diagnostic placed_in_files(syntax::Diagnostic error) const {
    const auto& import = texts_[block_at(error.range)->text].import;
    if (!import) return error;
    error.message = "in the imported text, " + error.to_string();
    error.range = *import;
    return error;
  }

  EvaluationBudget budget_{runtime::validation_limits};
  std::vector<Text> texts_;
  std::map<std::string, std::vector<size_t>, std::less<>> texts_by_name_;
  std::vector<Block> blocks_;
  // The configuration defines these names: declares, imports and the variables of foreach.
  std::set<std::string, std::less<>> own_names_;
  std::set<std::string, std::less<>> settings_ = {"logging", "tracing"};  // Program-wide blocks.
  bool are_modules_known_ = true;  // No module's input or output depends on the machine.
  bool has_outside_import_ = false;
};

}  // namespace

syntax::Diagnostics find_errors_by_loading(const runtime::ConfigSource& source,
                                           const runtime::ValidateOptions& options) {
  runtime::ConfigSource configuration = source;
  std::erase_if(configuration.files,
                [](const syntax::SourcePointer& file) { return runtime::is_test_file(*file); });
  SeriesStore store;
  testing::ManualExecutor thread;
  testing::TestContext context{.thread = thread,
                               .store = store,
                               .storage_path = std::string(no_storage),
                               .services = options.services,
                               .stability_min = options.stability_min,
                               .community_enabled = options.community_enabled};
  const TrialJudge judge(configuration, options);
  if (judge.budget().is_spent()) {
    syntax::Diagnostics refusal;
    refusal.add_error({.file = configuration.files.front()->name}, judge.budget().refusal());
    return refusal;
  }
  testing::TestedConfig trial(context, real_clock().wall());
  trial.doubles().apply_start_rules(judge.known_components());
  const runtime::LoadResult loaded = trial.load(configuration);
  return loaded ? syntax::Diagnostics() : judge.certain_of(loaded.error());
}

}  // namespace alloy::app

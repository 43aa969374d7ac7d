#include "app/trial_load.h"

#include <algorithm>
#include <array>

#include "app/testing/tested_config.h"
#include "base/contains.h"
#include "component/registry.h"
#include "runtime/testing/test_files.h"
#include "syntax/parser.h"
#include "values/references.h"
#include "values/stdlib.h"

namespace alloy::app {
namespace {

// No folder can be made below this path, so a component that wants one fails or does without.
constexpr std::string_view no_storage = "/dev/null/storage";

// In a trial, other exports are empty, and the environment isn't that of the running program.
bool is_same_in_trial(const Reference& reference) {
  constexpr std::array<std::string_view, 5> wiring = {"receiver", "input", "targets", "output",
                                                      "rules"};
  constexpr std::array<std::string_view, 4> of_machine = {"sys", "env", "file", "constants"};
  const std::string_view first = reference.names.front().name;
  if (find_standard(first) != nullptr) return !contains(of_machine, first);
  return reference.names.size() > 2 && contains(wiring, reference.names.back().name);
}

bool is_about_files(std::string_view message) {
  return message.contains("no such file") || message.contains("not a directory") ||
         message.contains("permission denied");
}

class TrialJudge {
 public:
  explicit TrialJudge(const runtime::ConfigSource& source) {
    for (const syntax::SourcePointer& text : source.files)
      if (auto file = syntax::parse_file(text)) files_.push_back(*std::move(file));
  }

  // Tells whether the mistake is about a computing component whose arguments are all in the text.
  bool is_certain(const syntax::Diagnostic& mistake) const {
    if (is_about_files(mistake.message)) return false;
    for (const syntax::FilePointer& file : files_) {
      if (file->name() != mistake.range.file) continue;
      for (const syntax::Statement* statement : file->body()) {
        const auto* block = syntax::as<syntax::BlockStatement>(*statement);
        if (block == nullptr || block->start.offset != mistake.range.start.offset) continue;
        return is_built_in(block->name) &&
               std::ranges::all_of(references(block->body), is_same_in_trial);
      }
    }
    return false;
  }

  // A trial has no network, and the files of modules may be elsewhere when the program runs.
  bool has_imports() const {
    return std::ranges::any_of(
        files_, [](const syntax::FilePointer& file) { return has_import(file->body()); });
  }

 private:
  static bool has_import(syntax::Body body) {
    return std::ranges::any_of(body, [](const syntax::Statement* statement) {
      const auto* block = syntax::as<syntax::BlockStatement>(*statement);
      return block != nullptr && (block->name.starts_with("import.") || has_import(block->body));
    });
  }

  static bool is_built_in(std::string_view name) {
    const auto types = built_in_components();
    return std::ranges::find(types, name, &ComponentType::name) != types.end();
  }

  std::vector<syntax::FilePointer> files_;
};

}  // namespace

syntax::Diagnostics find_mistakes_by_loading(const runtime::ConfigSource& source,
                                             const runtime::ValidateOptions& options) {
  runtime::ConfigSource configuration = source;
  std::erase_if(configuration.files,
                [](const syntax::SourcePointer& file) { return runtime::is_test_file(*file); });
  SeriesStore store;
  testing::LoneThread thread;
  testing::Surroundings surroundings{.thread = thread,
                                     .store = store,
                                     .storage_path = std::string(no_storage),
                                     .services = options.services,
                                     .stability_min = options.stability_min,
                                     .community_enabled = options.community_enabled};
  const runtime::LoadResult loaded =
      testing::TestedConfig(surroundings, real_clock().wall()).load(configuration);
  if (loaded) return {};
  const runtime::LoadFailure& failure = loaded.error();
  const TrialJudge judge(configuration);
  if (failure.stage == runtime::LoadFailure::Stage::structure)
    return judge.has_imports() ? syntax::Diagnostics() : failure.diagnostics;
  syntax::Diagnostics certain;
  for (const syntax::Diagnostic& mistake : failure.diagnostics)
    if (judge.is_certain(mistake)) certain.add(mistake);
  return certain;
}

}  // namespace alloy::app

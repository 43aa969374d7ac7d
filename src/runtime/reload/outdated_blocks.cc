#include "runtime/reload/outdated_blocks.h"

#include <ranges>

#include "base/text.h"
#include "runtime/graph/blocks.h"
#include "runtime/imports/import_node.h"
#include "runtime/nodes/component_node.h"
#include "runtime/reload/preparation.h"
#include "runtime/reload/text_changes.h"
#include "syntax/parser.h"

namespace alloy::runtime {
namespace {

// The newest text, from the file snapshot, of a configuration file whose blocks are running.
class NewestFile {
 public:
  NewestFile(std::string owner, std::string text) : owner(std::move(owner)), text_(text) {
    if (auto parsed = syntax::parse_file("", std::move(text))) file_ = *std::move(parsed);
    if (file_ != nullptr) note(file_->body(), "");
  }
  bool has(std::string_view block) const {
    if (file_ != nullptr) return blocks_.contains(block);
    // The file has a syntax error, which must not hold a new token back, so search its text. A
    // match doesn't count if it is in a comment, or only the start of an expression.
    const std::string_view text = text_;
    for (size_t at = 0; (at = text.find(block, at)) != text.npos; ++at) {
      const std::string_view before = text.substr(0, at);
      const std::string_view after = text.substr(at + block.size());
      const std::string_view rest = trim(after.substr(0, after.find('\n')));
      if (!before.substr(before.rfind('\n') + 1).contains("//") &&
          (rest.empty() || rest.starts_with('}') || rest.starts_with("//")))
        return true;
    }
    return false;
  }

  const std::string owner;  // The id of the file's import, or "" for the configuration.

 private:
  void note(syntax::Body body, std::string_view around) {
    for (const syntax::Statement* statement : body) {
      const auto* const block = syntax::as<syntax::BlockStatement>(*statement);
      if (block != nullptr || around == locals_name)
        blocks_.insert(BlockText(*statement, file_).text());
      if (block != nullptr) note(block->body, block->name);
    }
  }

  const std::string text_;
  syntax::FilePointer file_;
  std::set<std::string_view> blocks_;  // The views point into `file_`.
};

// Returns the ids of the nodes whose blocks are outdated in a mount, keyed by their file's owner.
std::map<std::string, std::set<std::string>> find_outdated_in(
    const std::string& mount, const RunningNodes& all, const std::set<std::string>& config_files,
    const FileSnapshot& files) {
  std::map<std::string, NewestFile> newest;
  const auto read = [&](const std::string& name, const std::string& owner) {
    if (!newest.contains(name)) newest.try_emplace(name, owner, files.read(name).value_or(""));
  };
  for (const std::string& name : config_files)
    if (mount_of(name) == mount) read(name, "");
  for (const auto& [module, member] : all | std::views::values)
    if (const auto* import = find_node<ImportNode>(all, module->id());
        import != nullptr && import->mount() == mount)
      read(member.binding->text.range().file, module->id());

  std::map<std::string, std::set<std::string>> outdated;
  for (const auto& [id, running] : all) {
    const BlockText& block = running.member.binding->text;
    const auto file = newest.find(block.range().file);
    if (file == newest.end() || file->second.has(block.text())) continue;
    std::set<std::string>& ids = outdated[file->second.owner];
    ids.insert(id);
    // A block beside the declares of an import may affect all its users, so the import counts too.
    if (find_node<ImportNode>(all, running.module->id()) != nullptr &&
        kind_of(running.member.node->name()) != BlockKind::declare)
      for (const std::string& around : with_their_modules({id}))
        if (find_node<ImportNode>(all, around) != nullptr) ids.insert(around);
  }
  return outdated;
}

}  // namespace

void tie_to_outdated_blocks(TextOffers& texts, const RunningNodes& all,
                            const std::set<std::string>& config_files, const FileSnapshot& files) {
  std::map<std::string, std::set<std::string>> by_mount;
  for (const auto& [id, offer] : texts) by_mount[offer.node->mount()].insert(id);
  by_mount.erase("");
  for (const auto& [mount, ids] : by_mount)
    for (const auto& [owner, blocks] : find_outdated_in(mount, all, config_files, files))
      for (const std::string& id : companions_among(ids, blocks, all))
        texts.at(id).ties.insert(owner);
  for (auto& [id, offer] : texts)
    offer.is_urgent = !offer.ties.empty() && may_change_guard(*offer.change, all);
}

TextOffers take_held(TextOffers& texts, const StaysTest& stays) {
  std::set<std::string> held;
  for (const auto& [id, offer] : texts)
    if (!offer.is_urgent && std::ranges::any_of(offer.ties, stays)) held.insert(id);
  return take_changes_of(texts, held);
}

}  // namespace alloy::runtime

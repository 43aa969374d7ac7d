#include "lsp/workspace.h"

#include <algorithm>
#include <ranges>
#include <set>

#include "base/file.h"

namespace alloy::lsp {
namespace {

namespace fs = std::filesystem;

bool is_configuration_file(std::string_view path) { return path.ends_with(".alloy"); }

// Returns the names that a text offers to others in its configuration: ids of its blocks, and names
// of its own components.
std::set<std::string, std::less<>> offered_names(const OpenText& text) {
  std::set<std::string, std::less<>> names;
  for (const OutlineStatement& statement : text.outline.statements) {
    if (!statement.is_block() || statement.depth > 0 || !statement.has_label) continue;
    names.insert(statement.id());
    if (statement.name == "declare" || statement.name.starts_with("import."))
      names.insert(statement.label);
  }
  return names;
}

// Returns the names that a text uses at the top level. Each name also matches everything that
// begins with it.
std::set<std::string, std::less<>> wanted_names(const OpenText& text) {
  std::set<std::string, std::less<>> names;
  const auto& statements = text.outline.statements;
  // No id has more parts. Without a limit, all prefixes of a long name would take quadratic memory.
  constexpr size_t id_parts_max = 16;
  std::vector<bool> is_in_declare;
  is_in_declare.reserve(statements.size());
  for (const OutlineStatement& statement : statements)
    is_in_declare.push_back(statement.parent == no_statement ? statement.name == "declare"
                                                             : is_in_declare[statement.parent]);
  for (const NameUse& use : text.outline.uses) {
    if (is_in_declare[use.statement]) continue;
    std::string path;
    for (const Extent& name : use.names | std::views::take(id_parts_max)) {
      if (!path.empty()) path += '.';
      names.insert(path += text.text(name));
    }
  }
  for (const OutlineStatement& statement : statements) {
    if (statement.is_block() && statement.depth == 0)
      names.insert(statement.name.substr(0, statement.name.find('.')));
  }
  return names;
}

// Tells whether one of the texts refers to something that only another one defines.
bool belong_together(const std::vector<TextPointer>& texts) {
  std::vector<std::set<std::string, std::less<>>> offered;
  for (const TextPointer& text : texts) offered.push_back(offered_names(*text));
  for (size_t i = 0; i < texts.size(); ++i) {
    for (const std::string& name : wanted_names(*texts[i])) {
      if (offered[i].contains(name)) continue;
      if (std::ranges::any_of(offered, [&](const auto& others) { return others.contains(name); }))
        return true;
    }
  }
  return false;
}

}  // namespace

std::string folder_of(const std::string& path) {
  const std::string folder = fs::path(path).parent_path().string();
  return folder.empty() ? "." : folder;
}

void Workspace::open(TextPointer text) { open_.insert_or_assign(text->uri, text); }

void Workspace::close(std::string_view uri) {
  const auto found = open_.find(uri);
  if (found != open_.end()) open_.erase(found);
}

TextPointer Workspace::find_open(std::string_view uri) const {
  const auto found = open_.find(uri);
  return found == open_.end() ? nullptr : found->second;
}

TextPointer Workspace::read(const std::string& path) {
  for (const auto& [uri, text] : open_) {
    if (text->path == path) return text;
  }
  std::error_code error;
  const auto changed = fs::last_write_time(path, error);
  const uintmax_t size = error ? 0 : fs::file_size(path, error);
  if (const auto file = stored_.find(path); file != stored_.end()) {
    if (!error && file->second.changed == changed && file->second.size == size)
      return file->second.text;
    stored_bytes_ -= file->second.size;
    stored_.erase(file);
  }
  if (error) return nullptr;
  auto content = read_file(path);
  if (!content) return nullptr;
  TextPointer text = make_open_text(uri_of_path(path), std::nullopt, *std::move(content));
  // Larger files aren't cached, but reread under the memory ceiling of the message that needs them.
  constexpr uintmax_t stored_bytes_max = 8 << 20;
  if (size <= stored_bytes_max) {
    for (; stored_bytes_ + size > stored_bytes_max; stored_.erase(stored_.begin()))
      stored_bytes_ -= stored_.begin()->second.size;
    stored_.emplace(path, StoredFile{changed, size, text});
    stored_bytes_ += size;
  }
  return text;
}

std::vector<TextPointer> Workspace::read_folder(const std::string& folder) {
  std::set<std::string> paths;
  std::error_code error;
  for (fs::directory_iterator it(folder, error), end; !error && it != end; it.increment(error)) {
    std::error_code ignored;
    if (is_configuration_file(it->path().native()) && it->is_regular_file(ignored))
      paths.insert(it->path().lexically_normal().string());
  }
  for (const auto& [uri, text] : open_) {
    if (is_configuration_file(text->path) && folder_of(text->path) == folder)
      paths.insert(text->path);
  }
  std::vector<TextPointer> texts;
  for (const std::string& path : paths) {
    if (TextPointer text = read(path)) texts.push_back(std::move(text));
  }
  return texts;
}

std::vector<TextPointer> Workspace::all_known() {
  // The user may have opened a home directory.
  constexpr int depth_max = 8;
  constexpr size_t entries_max = 20'000;
  std::vector<TextPointer> texts;
  for (const auto& [uri, text] : open_) texts.push_back(text);
  size_t entries = 0;
  for (const std::string& folder : folders_) {
    std::error_code error;
    fs::recursive_directory_iterator it(folder, fs::directory_options::skip_permission_denied,
                                        error);
    for (; !error && it != fs::end(it) && ++entries < entries_max; it.increment(error)) {
      const std::string name = it->path().filename().string();
      std::error_code ignored;
      if (name.starts_with('.') || name == "node_modules" || it.depth() > depth_max) {
        it.disable_recursion_pending();
      } else if (is_configuration_file(name) && it->is_regular_file(ignored)) {
        const TextPointer text = read(it->path().lexically_normal().string());
        if (text != nullptr && !text->version) texts.push_back(text);
      }
    }
  }
  return texts;
}

Configuration Workspace::configuration_of(const TextPointer& text) {
  if (text->path.empty()) return {{text}, "."};
  const std::string folder = folder_of(text->path);
  if (rule_ != ConfigurationRule::file && is_configuration_file(text->path)) {
    std::vector<TextPointer> texts = read_folder(folder);
    if (rule_ == ConfigurationRule::folder || belong_together(texts))
      return {std::move(texts), folder};
  }
  return {{text}, folder};
}

}  // namespace alloy::lsp

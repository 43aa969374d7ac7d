// Overlays an editor's texts on the files on disk, and groups them into configurations.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lsp/open_text.h"

namespace alloy::lsp {

// The argument that `alloy run` would get: one file, or its folder.
enum class ConfigurationRule : unsigned char {
  // Uses the folder if one of its files refers to a name that only another defines, else the file.
  automatic,
  file,
  folder,
};

// The files that are loaded together as one configuration.
struct Configuration {
  std::vector<TextPointer> texts;  // The texts are sorted by path.
  std::string module_path;
};

class Workspace {
 public:
  explicit Workspace(ConfigurationRule rule) : rule_(rule) {}

  void open(TextPointer text);
  void close(std::string_view uri);
  // Returns null if the text isn't open in the editor.
  TextPointer find_open(std::string_view uri) const;
  const std::map<std::string, TextPointer, std::less<>>& all_open() const { return open_; }

  // The editor's text of the path if there is one, else the file's; null if it can't be read.
  TextPointer read(const std::string& path);
  // The *.alloy files right in a folder, in the order of their paths.
  std::vector<TextPointer> read_folder(const std::string& folder);

  Configuration configuration_of(const TextPointer& text);

  void set_folders(std::vector<std::string> folders) { folders_ = std::move(folders); }
  // The open texts, and the *.alloy files anywhere below the editor's folders, up to a limit.
  std::vector<TextPointer> all_known();

 private:
  struct StoredFile {
    std::filesystem::file_time_type changed;
    uintmax_t size = 0;
    TextPointer text;
  };

  ConfigurationRule rule_;
  std::vector<std::string> folders_;
  std::map<std::string, TextPointer, std::less<>> open_;  // The key is the URI.
  std::map<std::string, StoredFile> stored_;              // The key is the path.
  uintmax_t stored_bytes_ = 0;
};

// The folder of a path, as `module_path` has it.
std::string folder_of(const std::string& path);

}  // namespace alloy::lsp

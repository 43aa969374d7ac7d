#include "project_text.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <string_view>

namespace tidy {
namespace {

namespace fs = std::filesystem;

// Recorded output of the original stays as it is, so the rules don't apply to it.
constexpr std::string_view recordings = "/tests/conformance/cases/";

// Reads every text file below the project's own folders; build folders are none of them.
std::vector<File> load_project() {
  const fs::path top = ALLOY_SOURCE_DIR;
  const std::set<std::string> text = {".cc",    ".h",    ".cmake", ".txt",     ".md", ".py",
                                      ".alloy", ".json", ".yml",   ".service", ".in", ".ts",
                                      ".tsx",   ".mjs",  ".css",   ".html",    ""};
  std::vector<File> files;
  const auto add = [&](const fs::path& path) {
    if (!fs::is_regular_file(path) || !text.contains(path.extension().string())) return;
    if (path.filename() == ".git")
      return;  // In a worktree, a file that says where git's folder is.
    std::ifstream in(path, std::ios::binary);
    const std::string content{std::istreambuf_iterator<char>(in), {}};
    files.push_back({fs::relative(path, top).generic_string(), split(content)});
  };
  for (const auto& entry : fs::directory_iterator(top)) add(entry.path());
  for (const char* folder : {"web", "editors/vscode"}) {
    for (const auto& entry : fs::directory_iterator(top / folder)) add(entry.path());
  }
  for (const char* folder : {".ci", "bench", "cmake", "docs", "examples", "packaging", "scripts",
                             "src", "tests", "web/src"}) {
    if (!fs::exists(top / folder)) continue;
    for (const auto& entry : fs::recursive_directory_iterator(top / folder)) {
      if (!entry.path().generic_string().contains(recordings)) add(entry.path());
    }
  }
  std::ranges::sort(files, {}, &File::path);
  return files;
}

class Blanker {
 public:
  std::string operator()(const File& file) {
    for (const auto& line : file.lines) {
      text_ += line;
      text_ += '\n';
    }
    while (at_ < text_.size()) step();
    return std::move(text_);
  }

 private:
  void step() {
    const std::string_view rest = std::string_view(text_).substr(at_);
    if (rest.starts_with("//")) return blank(text_.find('\n', at_));
    if (rest.starts_with("/*")) return blank(text_.find("*/", at_ + 2) + 2);
    if (rest.starts_with("R\"")) {
      const size_t open = text_.find('(', at_);
      const std::string close = ")" + text_.substr(at_ + 2, open - at_ - 2) + "\"";
      return blank(text_.find(close, open) + close.size());
    }
    if (rest[0] == '"') return blank_quoted('"');
    const bool is_digit_separator =
        at_ > 0 && std::isalnum(static_cast<unsigned char>(text_[at_ - 1]));
    if (rest[0] == '\'' && !is_digit_separator) return blank_quoted('\'');
    ++at_;
  }
  void blank_quoted(char quote) {
    size_t end = at_ + 1;
    while (end < text_.size() && text_[end] != quote) end += text_[end] == '\\' ? 2 : 1;
    blank(end + 1);
    text_[at_ - 1] = '0';  // Still an expression.
  }
  void blank(size_t end) {
    end = std::min(end, text_.size());
    for (; at_ < end; ++at_) {
      if (text_[at_] != '\n') text_[at_] = ' ';
    }
  }

  std::string text_;
  size_t at_ = 0;
};

}  // namespace

std::vector<std::string> split(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const size_t end = text.find('\n');
    lines.emplace_back(text.substr(0, end));
    text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
  }
  return lines;
}

const std::vector<File>& project() {
  static const std::vector<File> files = load_project();
  return files;
}

std::string code_of(const File& file) { return Blanker()(file); }

}  // namespace tidy

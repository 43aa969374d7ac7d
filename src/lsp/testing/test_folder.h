// A folder with files for tests.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <unistd.h>

#include <fmt/format.h>

#include "lsp/open_text.h"

namespace alloy::lsp::test {

// A folder that lives as long as a test.
class Folder {
 public:
  explicit Folder(std::string name)
      : path_(std::filesystem::temp_directory_path() / fmt::format("{}-{}", name, ::getpid())) {
    std::filesystem::create_directories(path_);
  }
  ~Folder() { std::filesystem::remove_all(path_); }
  void make_folder(std::string_view name) const {
    std::filesystem::create_directories(path_ / name);
  }
  // Gives the URI of the file.
  std::string write(std::string_view name, std::string_view text) const {
    std::ofstream(path_ / name) << text;
    return uri_of_path((path_ / name).string());
  }

 private:
  std::filesystem::path path_;
};

}  // namespace alloy::lsp::test

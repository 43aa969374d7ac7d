// The text files of this project, as tidy_test reads them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace tidy {

struct File {
  std::string path;  // From the top of the project, with forward slashes.
  std::vector<std::string> lines;
};

std::vector<std::string> split(std::string_view text);

// Returns all files in the order of their paths.
const std::vector<File>& project();

// Returns the text with blanks in the place of comments, strings and characters.
std::string code_of(const File& file);

}  // namespace tidy

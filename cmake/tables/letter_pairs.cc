// Writes how often each letter follows each other one in English texts. The URL sanitiser of
// otelcol.processor.redaction tells words from random letters by that (redaction/words.cc).
#include <cctype>
#include <cstdio>
#include <string>

namespace {

constexpr int blank = 26;  // The letters are 0 to 25.
constexpr int symbols = 27;
using Counts = int[symbols][symbols];

bool count_pairs(const char* path, Counts& counts) {
  std::FILE* text = std::fopen(path, "r");
  if (text == nullptr) return false;
  int before = -1;
  for (int c = 0; (c = std::getc(text)) != EOF;) {
    if (c == '\n') before = -1;
    if (c != ' ' && !std::isalpha(c)) continue;
    const int symbol = c == ' ' ? blank : std::tolower(c) - 'a';
    if (before >= 0) ++counts[before][symbol];
    before = symbol;
  }
  return std::fclose(text) == 0;
}

}  // namespace

int main(int count, char** arguments) {
  Counts counts = {};
  for (int i = 2; i < count; ++i) {
    if (count_pairs(arguments[i], counts)) continue;
    std::perror(arguments[i]);
    return 1;
  }
  std::string code =
      "namespace alloy::tables {\nextern const int letter_pairs[27][27];\n"
      "const int letter_pairs[27][27] = {\n";
  for (const auto& row : counts) {
    code += '{';
    for (const int pairs : row) code += std::to_string(pairs) + ',';
    code += "},\n";
  }
  code += "};\n}\n";
  std::FILE* out = count > 2 ? std::fopen(arguments[1], "w") : nullptr;
  if (out == nullptr) return 1;
  const bool is_written = std::fputs(code.c_str(), out) >= 0;
  return std::fclose(out) == 0 && is_written ? 0 : 1;
}

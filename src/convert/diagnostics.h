// The messages of a conversion: what it created, what it could not convert, and what stopped it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace alloy::convert {

enum class Severity : unsigned char { info, warning, error, critical };

struct Diagnostic {
  Severity severity;
  std::string summary;
  std::string detail = {};  // Lines below the summary; may be empty.
  size_t line = 0;  // The line in the source if the summary doesn't contain it; 0 if it is unknown.
};

class Diagnostics {
 public:
  void add(Severity severity, std::string summary, std::string detail = {});
  void add(Severity severity, std::string summary, size_t line);
  // Adds the standard error that the converter does not support "the provided WHAT".
  void add_unsupported(std::string_view what, size_t line = 0);
  // Adds a warning that a part of the source is left out, since it has no meaning here.
  void add_ignored(std::string_view what, size_t line = 0);
  void add_all(Diagnostics other);
  // Removes all diagnostics of this severity.
  void remove(Severity severity);

  const std::vector<Diagnostic>& all() const { return diagnostics_; }
  bool has(Severity severity) const;
  // Tells whether nothing may be written, because of a critical message or an error that isn't
  // bypassed.
  bool forbid_output(bool bypass_errors) const;

  // Returns one line per diagnostic, beginning with its severity.
  std::string text() const;
  // Like text(), but with the source's line numbers, which Grafana Alloy doesn't print.
  std::string text_with_lines() const;
  // Returns the warnings about a line of the source, which say what the result lacks. The others
  // are advice that holds for every conversion.
  std::vector<std::string> losses() const;
  // Returns the content of the --report file, with line numbers.
  std::string report(bool bypass_errors) const;

 private:
  std::vector<Diagnostic> diagnostics_;
};

}  // namespace alloy::convert

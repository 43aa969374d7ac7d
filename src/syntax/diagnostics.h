// Errors in a configuration: many at once, each with the place it is about.
#pragma once

#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/error.h"
#include "syntax/source.h"

namespace alloy::syntax {

enum class Severity : uint8_t { warning, error };

// The characters that a diagnostic refers to. Everything may be unknown.
struct Range {
  std::string file;
  Position start;
  Position end;  // The last character, included; invalid means one character.
};

// One error (or warning) with its place.
struct Diagnostic {
  Severity severity = Severity::error;
  Range range;
  std::string message;
  // Hints for the reader ("did you mean ..."), each shown on a line of its own.
  std::vector<std::string> notes = {};

  // "file:line:column: message".
  std::string to_string() const;
};

// The errors of a check, in the order they were found. A text that is no configuration can have one
// in each byte, so those beyond the first thousands of each severity are only counted.
class Diagnostics {
 public:
  Diagnostics() = default;
  explicit Diagnostics(Diagnostic diagnostic) { add(std::move(diagnostic)); }

  static constexpr size_t kept_max = 10'000;

  void add(Diagnostic diagnostic);
  void add_error(Range range, std::string message) {
    add({Severity::error, std::move(range), std::move(message)});
  }
  void add_warning(Range range, std::string message) {
    add({Severity::warning, std::move(range), std::move(message)});
  }
  // Merges in `other`, keeping at most `most` diagnostics per severity unless it already had more.
  void merge(Diagnostics other, size_t most = kept_max);

  bool empty() const { return list_.empty(); }
  size_t size() const { return list_.size(); }
  // Returns the number of diagnostics, including those that weren't kept.
  size_t count() const { return list_.size() + left_out_; }
  bool has_errors() const;
  auto begin() const { return list_.begin(); }
  auto end() const { return list_.end(); }
  auto begin() { return list_.begin(); }
  auto end() { return list_.end(); }
  const Diagnostic& operator[](size_t index) const { return list_[index]; }

  // Returns the first diagnostic, plus " (and N more diagnostics)" if there are more.
  std::string summary() const;
  // Joins the diagnostics with "; ". Beyond the first 100, it only gives their number.
  std::string to_string() const;
  // The summary as an error, for callers that report one sentence.
  Error to_error() const { return Error(summary(), ErrorKind::invalid); }

 private:
  void add(Diagnostic diagnostic, size_t most);

  std::vector<Diagnostic> list_;
  size_t warnings_ = 0;  // The number of warnings in `list_`.
  size_t left_out_ = 0;
};

// Holds either a value or the errors that prevented it.
template <class T>
using Diagnosed = std::expected<T, Diagnostics>;

enum class Colour : uint8_t { off, on };

// The layout for terminals: a header for each diagnostic, then the lines it is about with carets
// below, for files whose text is among `sources`. An empty line between diagnostics, none after. Of
// more than 100, and of long lines, only a part.
std::string render(const Diagnostics& diagnostics, std::span<const SourcePointer> sources,
                   Colour colour);

}  // namespace alloy::syntax

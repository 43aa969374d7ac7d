// Reads a Collector's configuration as its command line names it: several sources are merged into
// one tree, and references such as "${env:NAME}" are replaced by what they stand for.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "base/error.h"
#include "convert/convert.h"
#include "convert/otelcol/guards/hollow_credentials.h"
#include "convert/otelcol/guards/open_texts.h"
#include "convert/otelcol/reference_index.h"
#include "text/yaml.h"

namespace alloy::convert::otelcol {

// Gives access to the places that a configuration can name.
struct Providers {
  std::function<std::optional<std::string>(const std::string& name)> read_variable;
  std::function<Result<std::string>(const std::string& path)> read_file;
  std::function<Result<std::string>(const std::string& url)> download;
};

// Numbers the lines of several sources one after the other, so that a number names the source too.
class SourceLines {
 public:
  // Returns the number of the lines before this source.
  size_t add(std::string name, std::string_view text);
  // Returns "config.yaml:12: message". Line 0 stands for the configuration as a whole.
  std::string describe(size_t line, std::string_view message) const;

 private:
  struct Source {
    std::string name;
    size_t lines_before = 0;
  };
  std::vector<Source> sources_;
  size_t count_ = 0;
};

// The YAML tag of a value that is empty because its ${...} references are.
inline constexpr std::string_view empty_reference_tag = "!empty-reference";
// The tag of an empty setting inside a reference's value, whose file may be half written.
inline constexpr std::string_view referenced_null_tag = "!referenced-null";
// The YAML tag of a map that a later source has merged over an empty ${...} reference.
inline constexpr std::string_view lost_base_tag = "!lost-base";

// A reference may stand for a text that means something else in YAML, such as "[a]" or "12 #3".
// Returns that text, which is what a setting of the type string gets. It is empty for other nodes.
inline std::string_view referenced_text(const YamlNode& node) {
  if (!node.is_scalar()) return node.text;
  return node.items.empty() ? std::string_view() : node.items.front().text;
}

// A reference, or a whole setting with references in it, and what it stands for.
struct Replacement {
  std::string reference;  // The reference as written, such as "${env:TOKEN}".
  std::string value;
  size_t line = 0;
  bool is_piece = false;  // The value is only a piece of another, between punctuation.
};

struct ReferencedFile {
  size_t bytes = 0;
  std::string unended_line;  // The last line, if it is short and has no line end.
};

struct MergedSources {
  YamlNode root;
  SourceLines lines;
  Diagnostics diagnostics;  // The references that couldn't be replaced.
  std::vector<Replacement> replacements;
  ReferenceIndex references;  // An index of the replacements that aren't in `pieces`.
  ReferenceIndex pieces;
  std::string shown_texts;  // All texts passed to forget_values_in().
  bool has_empty_source = false;
  std::map<std::string, ReferencedFile> referenced_files;  // The keys are the references.
  std::vector<ConfigText> texts;                           // The sources and the referenced files.
  // The guards that a later source has erased. The caller adds those of the last load.
  KnownGuards former_guards;
  HollowLines hollow_lines;
  std::string wal_directory;  // An exporter's WAL folder, taken out of the tree.

  // Stops masking the substituted values that occur in `shown`, since that text is visible anyway.
  void forget_values_in(std::string_view shown);
  // Returns the message with its place. The value of a reference may be a secret, so the message
  // has the reference instead.
  std::string describe(size_t line, std::string_view message) const;
};

// `locations` are the values of --config: a path, or "file:", "env:", "yaml:", "http:" or "https:"
// with the rest. `settings` are those of --set, such as "processors.batch.timeout=2s". Later ones
// add to the maps of earlier ones and replace everything else.
Result<MergedSources> merge_sources(std::span<const std::string> locations,
                                    std::span<const std::string> settings,
                                    const Providers& providers);

}  // namespace alloy::convert::otelcol

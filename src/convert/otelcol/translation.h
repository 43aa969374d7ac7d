// Translates a Collector's configuration to one of ours that behaves the same, for `alloy otel`.
// The user never sees our text, so every error is reported at its line in the YAML.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "convert/draft.h"
#include "convert/otelcol/collector.h"
#include "convert/otelcol/sources.h"

namespace alloy::convert::otelcol {

// Says what becomes of the parts of `service.telemetry` that push by OTLP.
enum class OwnTelemetry : unsigned char { pushed, left_out };

class Translation {
 public:
  // The error has a line for each error: "config.yaml:12: ...".
  static Result<Translation> create(MergedSources sources, Catalogue catalogue,
                                    OwnTelemetry own = OwnTelemetry::pushed);

  const std::string& text() const { return text_; }
  const KnownGuards& guards() const { return guards_; }
  const std::vector<Replacement>& replacements() const { return sources_.replacements; }
  // Returns the paths of the program's own log, which the translated configuration can't express.
  const std::vector<std::string>& log_paths() const { return log_paths_; }
  const YamlNode& log_fields() const { return log_fields_; }
  // Returns what the translation leaves out, in the same form as errors.
  std::vector<std::string> warnings() const { return describe_all(Severity::warning); }
  // Returns a message about a line of text() as one about the YAML from which that line comes.
  std::string describe(size_t line_of_text, std::string_view message) const;

 private:
  explicit Translation(MergedSources sources) : sources_(std::move(sources)) {}

  void remove_unused();
  void check_structure();
  void take_log_settings();
  void translate(Catalogue catalogue, OwnTelemetry own);
  bool has_errors() const { return sources_.diagnostics.forbid_output(false); }
  std::vector<std::string> describe_all(Severity severity) const;
  Diagnostic locate(std::string_view component, std::string_view statement,
                    std::string_view message) const;

  MergedSources sources_;
  CollectorConverter::Origins origins_;
  KnownGuards guards_;
  std::string text_;
  std::vector<std::string> log_paths_;
  YamlNode log_fields_;
};

}  // namespace alloy::convert::otelcol

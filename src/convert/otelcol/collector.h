// Converts the components of an OpenTelemetry Collector to ours.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "convert/convert.h"
#include "convert/otelcol/kinds.h"
#include "convert/otelcol/pipelines.h"
#include "convert/otelcol/reference_index.h"
#include "convert/otelcol/settings_reader.h"

namespace alloy::convert::otelcol {

// Converts a configuration that has been checked, so every component that it names exists.
class CollectorConverter {
 public:
  struct Options {
    const YamlNode& root;
    Catalogue catalogue;
    std::string label_prefix = {};
    Purpose purpose = Purpose::text;
    Wiring wiring = Wiring::by_name;
    // Writes the arguments of internal kinds (their type begins with "@"), which stand for parts of
    // another program's configuration. It may add further components first.
    std::function<void(const YamlNode& settings, Component& component)> fill = {};
    const ReferenceIndex* references = nullptr;  // The references that were expanded in `root`.
  };

  explicit CollectorConverter(Options options) : options_(std::move(options)) {}

  // Adds the converted components. Fails if their settings have errors.
  Result<> convert(std::vector<Component>& components, Diagnostics& diagnostics);
  // Returns the individual errors after convert() has failed.
  std::vector<SourceReader::SourceError> errors() const { return reader_.errors(); }
  // Maps the id of each of our components to the Collector's component that it was made from.
  using Origins = std::map<std::string, std::pair<Section, std::string>, std::less<>>;
  const Origins& origins() const { return origins_; }

 private:
  struct Instance {
    Section section;
    std::string id;
    const PipelineGroup* group;
  };

  void convert_group(const PipelineGroup& group);
  void convert_instance(const Instance& instance);
  void write_with_account(const Instance& instance, const Kind& kind, const YamlNode& source);
  void write_instance(const Instance& instance, const Kind& kind, const YamlNode& source);
  YamlNode reshaped(const Kind& kind, std::string_view what, YamlNode settings);
  const Kind* kind_of(Section section, std::string_view type) const;
  bool is_shared(const Kind& kind) const;
  bool is_left_out(const Kind& kind) const;
  void connect(std::string_view connector, std::span<const YamlNode> pipelines, Draft& output);
  void add_outputs(const Instance& instance, const Kind& kind, Draft& arguments) const;
  std::string reference_to(std::string_view id, bool is_processor,
                           const PipelineGroup& group) const;
  std::string label_of(std::string_view group, std::string_view name) const;
  std::string plain_label_of(const Kind& kind, std::string_view group, std::string_view id) const;
  std::string label_of(const Kind& kind, std::string_view group, std::string_view id) const;
  void find_label_owners();
  void report_substitute(const Kind& kind, std::string_view what, size_t line);
  void check_unused();
  std::string handler_of(std::string_view extension) const;
  void drop_lost(const Kind& kind, std::string_view what, YamlNode& settings);
  void warn_of_missing_output(std::string_view connector, const PipelineGroup& group);
  void add_token_file(YamlNode& settings, const std::string& label);
  bool is_connector(std::string_view id) const;
  const YamlNode* settings_of(Section section, std::string_view id) const;

  const Options options_;
  std::vector<PipelineGroup> groups_;
  std::vector<std::string> extensions_;
  std::set<std::pair<Section, std::string>> converted_;
  // Maps a component's name and plain label to the groups and ids that would get that label.
  std::map<std::pair<std::string_view, std::string>, std::set<std::pair<std::string, std::string>>>
      label_owners_;
  SourceReader reader_;
  Origins origins_;
  std::vector<Component>* components_ = nullptr;
  Diagnostics* diagnostics_ = nullptr;
  UsedLines* used_ = nullptr;  // Null unless used settings are being tracked.
};

}  // namespace alloy::convert::otelcol

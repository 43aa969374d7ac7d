#include "app/foreign_config.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include <fmt/format.h>

#include "app/reference_mask.h"
#include "app/service_blocks.h"
#include "component/registry.h"
#include "convert/convert.h"
#include "convert/expanded_values.h"
#include "runtime/graph/blocks.h"

namespace alloy::app {

namespace {

struct ConvertedFile : convert::Conversion {
  convert::otelcol::MergedSources expanded;  // The values of variables that are in the text.
};

Result<ConvertedFile> convert_file(const SourceOptions& options, const std::string& text,
                                   const StoredGuards* guards) {
  TRY(auto arguments, parse_extra_arguments(options.extra_args));
  convert::Conversion converted = convert::convert(
      options.format,
      {.text = text,
       .extra_arguments = arguments,
       .catalogue = convertible_blocks(),
       .purpose = convert::Purpose::run,
       .former_guards = guards != nullptr ? std::optional(guards->names()) : std::nullopt});
  auto expanded = convert::find_expanded_values(options.format, text, arguments, converted.text);
  if (converted.diagnostics.forbid_output(options.bypass_conversion_errors))
    return fail(expanded.describe(0, converted.diagnostics.text_with_lines()), ErrorKind::invalid);
  return ConvertedFile{std::move(converted), std::move(expanded)};
}

// A text converted from a Collector's has the names of the variables, but components show their
// values.
void hide_values_of_variables(const std::string& yaml, std::string_view converted,
                              ReferenceMask& mask) {
  const auto variable = [](const std::string& name) -> std::optional<std::string> {
    const char* const value = std::getenv(name.c_str());
    return value != nullptr ? value : "";
  };
  const auto nothing = [](const std::string&) -> Result<std::string> { return ""; };
  const std::string location = "yaml:" + yaml;
  auto merged = convert::otelcol::merge_sources({&location, 1}, {}, {variable, nothing, nothing});
  if (!merged) return;
  merged->forget_values_in(converted);
  mask.add(merged->replacements);
}

}  // namespace

bool may_refer_to_destinations(const SourceOptions& options) {
  if (options.format == "static") return options.extra_args.contains("config.expand-env");
  return options.format != "prometheus" && options.format != "promtail";
}

bool is_converted(const SourceOptions& options, const std::string& path) {
  std::error_code ignored;
  return options.format != "alloy" && !std::filesystem::is_directory(path, ignored);
}

Result<runtime::ConfigSource> read_any_config(const SourceOptions& options, const std::string& path,
                                              const std::function<void(const std::string&)>& warn,
                                              StoredGuards* guards) {
  if (options.read) return options.read(warn);
  TRY(auto source, runtime::read_finished_config(path, warn));
  if (!is_converted(options, path)) return source;
  TRY(const auto converted, convert_file(options, source.files.front()->text, guards));
  if (options.references != nullptr) {
    options.references->add(converted.expanded.replacements);
    if (options.format.starts_with("otel"))
      hide_values_of_variables(source.files.front()->text, converted.text, *options.references);
  }
  std::vector<std::string> warnings = converted.diagnostics.losses();
  for (std::string& warning : warnings) warning = converted.expanded.references.apply(warning);
  if (guards != nullptr)
    std::ranges::move(guards->replace(converted.guards), std::back_inserter(warnings));
  if (warn) std::ranges::for_each(warnings, warn);
  return runtime::config_from_text(path, converted.text, source.module_path);
}

Result<runtime::ConfigSource> convert_for_plan(const SourceOptions& options,
                                               const syntax::Source& file,
                                               const StoredGuards& guards) {
  TRY(const auto converted, convert_file(options, file.text, &guards));
  return runtime::config_from_text(file.name, converted.text);
}

convert::Catalogue convertible_blocks() {
  struct Blocks {
    std::vector<std::unique_ptr<const ComponentType>> own;
    std::vector<const ComponentType*> all;
    void add(std::string_view name, const Schema* arguments) {
      own.push_back(std::make_unique<const ComponentType>(
          ComponentType{.name = name, .arguments = arguments}));
      all.push_back(own.back().get());
    }
    Blocks() {
      for (const ComponentType* type : built_in_components()) all.push_back(type);
      add("logging", runtime::config_block_schema("logging"));
      add("tracing", runtime::config_block_schema("tracing"));
      for (const runtime::ServiceBlock& block : describe_service_blocks())
        add(block.name, block.arguments);
    }
  };
  static const Blocks blocks;
  return blocks.all;
}

Result<std::vector<std::string>> parse_extra_arguments(std::string_view text) {
  std::vector<std::string> arguments;
  for (size_t begin = text.find_first_not_of(" \t\n"); begin != std::string_view::npos;
       begin = text.find_first_not_of(" \t\n", begin)) {
    const size_t end = std::min(text.find_first_of(" \t\n", begin), text.size());
    const std::string_view word = text.substr(begin, end - begin);
    begin = end;
    const size_t equals = word.find('=');
    if (equals != std::string_view::npos && equals + 1 < word.size() && !word.starts_with('-'))
      return fail(fmt::format("invalid flag found: {}", word), ErrorKind::invalid);
    arguments.emplace_back(word.substr(0, equals));
    if (equals != std::string_view::npos && equals + 1 < word.size())
      arguments.emplace_back(word.substr(equals + 1));
  }
  return arguments;
}

}  // namespace alloy::app

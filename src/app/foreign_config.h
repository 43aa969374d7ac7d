// Configurations that may be another program's: read, and converted if they are.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "app/collector/stored_guards.h"
#include "app/run_options.h"
#include "base/error.h"
#include "convert/draft.h"
#include "runtime/config_source.h"

namespace alloy::app {

bool is_collector_format(const SourceOptions& options);
bool is_converted(const SourceOptions& options, const std::string& path);

// Reads the path as --config.format and its companions say. A directory holds our own files,
// whatever they say. Errors: those of runtime::read_config, and what the conversion refuses.
// A program that runs the result passes the guards that it keeps.
Result<runtime::ConfigSource> read_any_config(
    const SourceOptions& options, const std::string& path,
    const std::function<void(const std::string&)>& warn = {}, StoredGuards* guards = nullptr);

// Converts a file as a load would, but leaves no trace.
Result<runtime::ConfigSource> convert_for_plan(const SourceOptions& options,
                                               const syntax::Source& file,
                                               const StoredGuards& guards);

// The arguments of --config.extra-args: "-a=1 --b=2" as "-a", "1", "--b", "2".
Result<std::vector<std::string>> parse_extra_arguments(std::string_view text);

// Returns the blocks that converted configurations can contain: all components, and the program's
// own blocks (`logging`, `http`).
convert::Catalogue convertible_blocks();

}  // namespace alloy::app

// Reads a configuration, and converts it if it is in another program's format.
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

// Tells whether the address or tenant of a destination can come from a reference in this format.
bool may_refer_to_destinations(const SourceOptions& options);
bool is_converted(const SourceOptions& options, const std::string& path);

// Reads the path as --config.format and related flags say, but a directory always has files in our
// own format. Returns the errors of runtime::read_config and of the conversion. A caller that runs
// the result passes its stored guards.
Result<runtime::ConfigSource> read_any_config(
    const SourceOptions& options, const std::string& path,
    const std::function<void(const std::string&)>& warn = {}, StoredGuards* guards = nullptr);

// Converts a file as a load would, but stores nothing.
Result<runtime::ConfigSource> convert_for_plan(const SourceOptions& options,
                                               const syntax::Source& file,
                                               const StoredGuards& guards);

// The arguments of --config.extra-args: "-a=1 --b=2" as "-a", "1", "--b", "2".
Result<std::vector<std::string>> parse_extra_arguments(std::string_view text);

// Returns the blocks that converted configurations can contain: all components, and the program's
// own blocks (`logging`, `http`).
convert::Catalogue convertible_blocks();

}  // namespace alloy::app

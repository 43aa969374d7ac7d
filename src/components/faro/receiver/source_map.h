// A source map (ECMA-426): where in the source a place of a minified script came from.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "text/json_document.h"

namespace alloy::faro::receiver {

class SourceMap {
 public:
  struct Place {
    std::string file;
    std::string function;  // Empty if the map names no function.
    int64_t line = 0;      // Lines count from 1, and columns from 0.
    int64_t column = 0;
  };

  // The sources are named relative to `url`.
  static Result<SourceMap> parse(std::string_view json, std::string url);
  std::optional<Place> find(int64_t line, int64_t column) const;
  size_t size_bytes() const;

 private:
  struct Mapping {
    uint32_t line = 0;  // The position in the script; both numbers start at 0.
    uint32_t column = 0;
    int32_t source = -1;
    uint32_t source_line = 0;
    uint32_t source_column = 0;
    int32_t name = -1;
  };

  // A map that begins at this place of the script.
  Result<> add(const JsonNode& map, uint32_t first_line, uint32_t first_column, int depth);
  Result<> add_mappings(std::string_view text, uint32_t first_line, uint32_t first_column,
                        size_t first_source, size_t first_name);
  std::string resolve(std::string_view source, std::string_view root) const;

  std::string url_;
  size_t root_bytes_ = 0;  // The total size of the sourceRoot copies in `sources_`.
  std::vector<Mapping> mappings_;
  std::vector<std::string> sources_;
  std::vector<std::string> names_;
};

}  // namespace alloy::faro::receiver

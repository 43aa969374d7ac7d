// Says which release each type of `alloy otel` follows, and what it is tested against.
#pragma once

#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "convert/otelcol/kinds.h"

namespace alloy {

// Takes its facts from the tests, and throws if one of them names an unknown type.
class CollectorTypes {
 public:
  explicit CollectorTypes(const std::filesystem::path& source);

  std::string page() const;
  // Returns nothing for a component that does the job of no type.
  std::string section(std::string_view component) const;

 private:
  using Kind = convert::otelcol::Kind;
  struct Evidence {
    std::set<std::string> comparisons;
    std::set<std::string> peers;
    bool is_removed = false;  // Only older Collectors have it.
  };

  void read_cases(std::string_view text);
  void read_settings(std::string_view text, std::string_view comparison);
  void read_recording(std::string_view text);
  void read_peers(std::string_view test);
  std::string row(const Kind& kind, std::string_view name) const;

  std::string version_;
  std::map<const Kind*, Evidence> types_;
};

}  // namespace alloy

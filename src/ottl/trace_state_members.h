// The members of a W3C trace state, "a=1,b=2" (https://www.w3.org/TR/trace-context/#list).
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace alloy::ottl {

class TraceStateMembers {
 public:
  // Returns nothing if a member is invalid or repeated, or if there are too many.
  static std::optional<TraceStateMembers> parse(std::string_view state);

  // Returns an empty text for a member that is not there.
  std::string_view find(std::string_view key) const;
  // Puts the member first, as the specification requires. False if the key or value is invalid:
  // nothing has changed then. Both are borrowed.
  bool set(std::string_view key, std::string_view value);
  std::string text() const;

 private:
  std::vector<std::pair<std::string_view, std::string_view>> members_;
};

}  // namespace alloy::ottl

// Formats log entries about a database: names and values, with the kind of entry as "op".
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"

namespace alloy::database_observability {

class Entry {
 public:
  explicit Entry(std::string op) : op_(std::move(op)) {}

  // Adds name="value" without escaping. Dashboards parse the line by the names and their order.
  Entry& add(std::string_view name, std::string_view value);
  // Works like add(), but escapes the value's quotes and line ends.
  Entry& add_escaped(std::string_view name, std::string_view value);
  // Adds name=value without quotes.
  Entry& add_bare(std::string_view name, std::string_view value);
  // Sets the time of the event; the default is now.
  Entry& at(WallTime time) {
    time_ = time;
    return *this;
  }

  const std::string& op() const { return op_; }
  const std::string& line() const { return line_; }
  std::optional<WallTime> time() const { return time_; }

 private:
  std::string op_;
  std::string line_ = "level=\"info\"";
  std::optional<WallTime> time_;
};

}  // namespace alloy::database_observability

// Reads the settings of an operator: an object with a type and the settings of that type.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/duration.h"
#include "components/otelcol/shared/operators/entry.h"
#include "values/value.h"

namespace alloy::otelcol::operators {

// Reads settings by name and remembers which ones were never read. The first error is kept, so
// callers only check once at the end. Names that nobody reads are no error, as in Grafana Alloy.
class Settings {
 public:
  explicit Settings(ObjectPointer object) : object_(std::move(object)) {}

  std::string text(std::string_view name, std::string_view usual = "");
  bool flag(std::string_view name, bool usual = false);
  int64_t integer(std::string_view name, int64_t usual);
  // Reads a duration, given as a text such as "5s" or as a number of nanoseconds.
  Duration duration(std::string_view name, Duration usual);
  // Reads a size, given as a text such as "1MiB" or "1.5kB", or as a number of bytes.
  int64_t bytes(std::string_view name, int64_t usual = 0);
  // Reads several texts, given as a list or as one text with commas.
  std::vector<std::string> texts(std::string_view name);
  std::optional<Field> field(std::string_view name, FieldRoots roots = FieldRoots::only_body);
  Field field(std::string_view name, const Field& usual, FieldRoots roots = FieldRoots::only_body);
  // Reads a required field setting.
  Field wanted_field(std::string_view name, FieldRoots roots = FieldRoots::only_body);
  // Returns an object, or null if it doesn't exist.
  ObjectPointer object(std::string_view name);
  // Returns the setting's raw value, or null if it isn't set.
  const Value* value(std::string_view name);

  void refuse(std::string message) {
    if (error_.empty()) error_ = std::move(message);
  }
  // Returns the first error.
  Result<> check() const;
  // Names that were never asked for, separated by commas: settings without an effect.
  std::string unknown_names() const;

 private:
  const Value* find(std::string_view name);

  ObjectPointer object_;
  std::set<std::string, std::less<>> asked_;
  std::string error_;
};

}  // namespace alloy::otelcol::operators

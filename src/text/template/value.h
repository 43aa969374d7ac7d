// The values of Go's text/template: what a pipeline computes with.
//
// Types matter where Go's do: a function that wants an int refuses an int64, and `eq` refuses to
// compare a text with a number.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/duration.h"
#include "base/time/time_layout.h"
#include "text/json/json_value.h"

namespace alloy::go_template {

class Value;

// The initial value of ".": names and texts, which are only copied if somebody needs all of them.
class Data {
 public:
  virtual ~Data() = default;
  virtual bool find(std::string_view name, std::string_view& text) const = 0;
  virtual std::map<std::string, Value> all() const = 0;
};

enum class IntegerType : uint8_t { int_, int64, uint32, int32 };

struct Integer {
  int64_t value = 0;
  IntegerType type = IntegerType::int_;
};

// A semantic version (semver.org).
struct Version {
  uint64_t major = 0;
  uint64_t minor = 0;
  uint64_t patch = 0;
  std::string prerelease;
  std::string metadata;
  std::string original;
};

using List = std::vector<Value>;
using Map = std::map<std::string, Value>;

struct ListValue {
  std::shared_ptr<List> elements;
  std::string_view type;  // The Go type name, such as "[]interface {}".
};
struct MapValue {
  std::shared_ptr<Map> members;
  std::string_view type;  // The Go type name, such as "map[string]interface {}".
};

enum class Kind : uint8_t {
  missing,  // No value at all, as for a key that doesn't exist.
  nil,
  boolean,
  integer,
  floating,
  text,
  list,
  map,
  data,
  time,
  duration,
  version,
};

class Value {
 public:
  struct Missing {};
  struct Nil {};

  Value() = default;
  Value(Nil) : content_(Nil()) {}
  static Value nil() { return Value(Nil()); }
  static Value boolean(bool value) { return Value(Content(value)); }
  static Value integer(int64_t value, IntegerType type = IntegerType::int_) {
    return Value(Content(Integer{value, type}));
  }
  static Value floating(double value) { return Value(Content(value)); }
  static Value text(std::string value) { return Value(Content(std::move(value))); }
  static Value list(List elements, std::string_view type = "[]interface {}") {
    return Value(Content(ListValue{std::make_shared<List>(std::move(elements)), type}));
  }
  static Value texts(const std::vector<std::string>& elements);
  static Value map(Map members, std::string_view type = "map[string]interface {}");
  static Value data(const Data& data) { return Value(Content(&data)); }
  static Value time(ZonedTime value) { return Value(Content(std::move(value))); }
  static Value duration(Duration value) { return Value(Content(value)); }
  static Value version(Version value) { return Value(Content(std::move(value))); }
  static Value from_json(const JsonValue& value);

  Kind kind() const { return static_cast<Kind>(content_.index()); }
  bool is_missing() const { return kind() == Kind::missing; }
  bool is_nil() const { return kind() == Kind::nil || is_missing(); }
  bool is_text() const { return kind() == Kind::text; }
  bool is_integer() const { return kind() == Kind::integer; }
  bool is_list() const { return kind() == Kind::list; }
  // Tells whether the value is a map, or the template's data, which acts as one.
  bool is_map() const { return kind() == Kind::map || kind() == Kind::data; }

  // Each accessor may only be called on a value of the matching kind.
  bool as_boolean() const { return std::get<bool>(content_); }
  const Integer& as_integer() const { return std::get<Integer>(content_); }
  double as_floating() const { return std::get<double>(content_); }
  const std::string& as_text() const { return std::get<std::string>(content_); }
  List& as_list() const { return *std::get<ListValue>(content_).elements; }
  Map& as_map() const { return *std::get<MapValue>(content_).members; }
  const Data& as_data() const { return *std::get<const Data*>(content_); }
  const ZonedTime& as_time() const { return std::get<ZonedTime>(content_); }
  Duration as_duration() const { return std::get<Duration>(content_); }
  const Version& as_version() const { return std::get<Version>(content_); }

  // Converts the template's data into a full map. Other values are returned unchanged.
  Value whole() const;
  // Return the same as reflect's Type.String() and Kind.String().
  std::string type_name() const;
  std::string kind_name() const;
  // Tells whether the value is true for `if`: neither zero nor empty.
  bool is_true() const;

 private:
  using Content = std::variant<Missing, Nil, bool, Integer, double, std::string, ListValue,
                               MapValue, const Data*, ZonedTime, Duration, Version>;
  explicit Value(Content content) : content_(std::move(content)) {}

  Content content_;
};

// Formats a value like %v of Go's fmt.
void append_value(const Value& value, std::string& out);
std::string to_text(const Value& value);
bool deep_equal(const Value& left, const Value& right);
// Formats like strconv's FormatFloat(value, 'g', -1, 64), but with fmt's choice of exponents.
std::string float_text(double value);
// Converts like encoding/json. The texts are in the scratch memory.
JsonValue to_json_value(const Value& value, Scratch& scratch);
std::string version_text(const Version& version);

}  // namespace alloy::go_template

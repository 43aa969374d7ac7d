// The modules and logins in a snmp.yml: the objects to request from a device, and the meaning of
// its responses.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/duration.h"
#include "base/error.h"
#include "components/prometheus/exporter/snmp/protocol/ber.h"
#include "text/patterns/search_expression.h"

namespace alloy::prometheus::exporter_snmp {

using net::ObjectId;

inline constexpr size_t object_id_size_max = 128;  // The limit of RFC 2578, section 3.5.

// Parses "1.3.6.1.2.1", optionally with a leading dot. Fails for invalid ids.
Result<ObjectId> read_object_id(std::string_view text);
std::string write_object_id(const ObjectId& id);
bool starts_with(const ObjectId& id, const ObjectId& start);

// This decides how the value of an object, or of a part of its index, is read.
enum class ValueType : unsigned char {
  counter,
  gauge,  // A number of any type.
  date,   // DateAndTime of RFC 2579, as Unix seconds.
  parsed_date,
  ntp_time,
  bits,
  enum_info,
  enum_states,
  display_string,
  octet_string,
  physical_address,
  ipv4_address,
  ipv6_address,
  address,  // InetAddress, whose kind is in the object before it. In an index, its size follows.
  address_without_size,
  lldp_port,  // LldpPortId; the preceding SNMP object gives its subtype.
};

// Finds a value type by its name in snmp.yml, such as "DisplayString".
std::optional<ValueType> find_value_type(std::string_view name);

using EnumValues = std::map<int64_t, std::string>;

// One part of a table row's index, which follows the object id of the column.
struct Index {
  std::string label;
  ValueType type = ValueType::gauge;
  size_t fixed_size = 0;    // If 0, the index starts with its size.
  bool is_implied = false;  // SNMP's IMPLIED: takes all remaining numbers of the OID.
  EnumValues values;
};

// Takes a label's value from another object of the same row, or takes labels away.
struct Lookup {
  // The indexes that select the row. If empty, `label` is dropped.
  std::vector<std::string> labels;
  std::string label;
  ObjectId object;
  ValueType type = ValueType::gauge;
  EnumValues values;
};

// A rule that extracts a number from a string value.
struct Extract {
  SearchExpression expression;
  std::string value;  // The template for the metric's value, such as "$1".
};

struct Metric {
  std::string name;
  ObjectId object;
  ValueType type = ValueType::gauge;
  std::string help;
  std::vector<Index> indexes;
  std::vector<Lookup> lookups;
  std::map<std::string, std::vector<Extract>> extracts;  // Keyed by metric name suffix.
  EnumValues values;
  std::string date_pattern;
  double offset = 0;
  double scale = 0;  // 0 means that the value isn't scaled.
};

// Gets the targets only at the indexes at which the value of an object matches an expression.
struct Filter {
  ObjectId object;
  std::vector<ObjectId> targets;
  std::vector<SearchExpression> values;
};

struct WalkSettings {
  uint32_t max_repetitions = 25;
  int retries = 3;
  Duration timeout = 5s;
};

struct Module {
  std::vector<ObjectId> get;
  std::vector<ObjectId> walk;
  std::vector<Metric> metrics;
  std::vector<Filter> filters;
  WalkSettings settings;
  bool allows_disorder = false;  // Accepts responses in the wrong order.
};

struct Auth {
  int version = 2;
  std::string community = "public";
  std::string security_level = "noAuthNoPriv";
  std::string username;
  std::string password;
  std::string auth_protocol = "MD5";
  std::string priv_protocol = "DES";
  std::string priv_password;
  std::string context_name;
};

struct Config {
  std::map<std::string, Auth, std::less<>> auths;
  std::map<std::string, std::shared_ptr<const Module>, std::less<>> modules;
  bool has_built_in_modules = false;  // Adds the built-in modules; `modules` take precedence.
};

// Parses the text of a snmp.yml. Errors name the line.
Result<Config> read_config(std::string_view yaml);

}  // namespace alloy::prometheus::exporter_snmp

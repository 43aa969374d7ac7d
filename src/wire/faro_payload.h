// The payloads of Grafana Faro's SDKs: logs, exceptions, events, measurements and traces, with
// information about the page.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/time/time_layout.h"

namespace alloy::wire {

using FaroAttributes = std::map<std::string, std::string>;

// A time and the zone that it was written in.
struct FaroTime {
  static constexpr int64_t year_one = -62'135'596'800;

  ZonedTime time = {.seconds = year_one};  // A missing time defaults to the year 1.
};

struct FaroTraceContext {
  std::string trace_id;
  std::string span_id;
};

// What a user did that led to the item. Only some receivers show it.
struct FaroAction {
  std::string id;
  std::string name;
  std::string parent_id;
};

struct FaroFrame {
  std::string function;
  std::string module;
  std::string filename;
  int64_t line = 0;
  int64_t column = 0;
};

struct FaroException {
  std::string type;
  std::string value;
  std::optional<std::vector<FaroFrame>> stack_trace;
  FaroTime timestamp;
  FaroTraceContext trace;
  FaroAttributes context;
  FaroAction action;
  bool is_fatal = false;
};

struct FaroLog {
  std::string message;
  std::string level;
  FaroAttributes context;
  FaroTime timestamp;
  FaroTraceContext trace;
  FaroAction action;
};

struct FaroMeasurement {
  std::string type;
  std::map<std::string, double> values;
  FaroTime timestamp;
  FaroTraceContext trace;
  FaroAttributes context;
  FaroAction action;
};

struct FaroEvent {
  std::string name;
  std::string domain;
  FaroAttributes attributes;
  FaroTime timestamp;
  FaroTraceContext trace;
  FaroAction action;
};

struct FaroNameAndVersion {
  std::string name;
  std::string version;
};

struct FaroMeta {
  struct {
    std::string name;
    std::string version;
    std::vector<FaroNameAndVersion> integrations;
  } sdk;
  struct {
    std::string name;
    std::string name_space;
    std::string release;
    std::string version;
    std::string environment;
    std::string bundle_id;
    std::string installation_id;
  } app;
  struct {
    std::string email;
    std::string id;
    std::string username;
    FaroAttributes attributes;
  } user;
  struct {
    std::string id;
    FaroAttributes attributes;
  } session;
  struct {
    std::string id;
    std::string url;
    FaroAttributes attributes;
  } page;
  struct {
    std::string name;
    std::string version;
    std::string system;
    bool is_mobile = false;
    std::string user_agent;
    std::string language;
    std::string viewport_width;
    std::string viewport_height;
    std::string brands;  // Empty if the brands came as a list.
    std::vector<FaroNameAndVersion> brand_list;
  } browser;
  std::string view_name;
  struct {
    std::string manufacturer;
    std::string model_identifier;
    std::string model_name;
    std::string brand;
    bool is_physical = false;
    std::string type;
  } device;
  struct {
    std::string name;
    std::string version;
    std::string build_id;
    std::string detail;
  } system;
  struct {
    bool is_browser = false;
    std::string test_run_id;
  } k6;
  struct {
    std::string continent;
    std::string country;
    std::string subdivision;
    std::string city;
    std::string network;
    std::string network_id;
  } place;
};

struct FaroPayload {
  std::vector<FaroException> exceptions;
  std::vector<FaroLog> logs;
  std::vector<FaroMeasurement> measurements;
  std::vector<FaroEvent> events;
  FaroMeta meta;
  std::string traces;  // A TracesData message of OTLP; empty if there are none.
};

// The members that a receiver knows. All others may have any type, because nobody looks at them.
enum class FaroMembers : unsigned char {
  all,
  without_newer_ones,  // Omits newer members: actions, fatal exceptions, devices, brands, places.
};

// Reads a payload as Go's decoder does: names in any letter case, nothing of what follows the first
// value, and one value of another type makes all of it wrong.
Result<FaroPayload> read_faro_payload(std::string_view json,
                                      FaroMembers members = FaroMembers::all);

}  // namespace alloy::wire

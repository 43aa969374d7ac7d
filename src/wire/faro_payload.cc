#include "wire/faro_payload.h"

#include <fmt/format.h>

#include "base/protobuf.h"
#include "base/text.h"
#include "text/first_json_value.h"
#include "text/json_document.h"
#include "wire/otlp_json.h"

namespace alloy::wire {
namespace {

// Reads a JSON document into struct members, and remembers the first error.
class Reader {
 public:
  explicit Reader(FaroMembers members) : reads_newer_(members == FaroMembers::all) {}

  void read(const JsonNode& node, std::string& out) { out = node.text(); }
  void read(const JsonNode& node, FaroAttributes& out) {
    for (const auto& [name, value] : node.members()) read_any(value, out[std::string(name)]);
  }
  // Pages fill these members themselves, and JavaScript doesn't make them use texts.
  static void read_any(const JsonNode& node, std::string& out) {
    out = !node || node.is_text() ? std::string(node.text()) : node.minified();
  }
  void read(const JsonNode& node, FaroTime& out) {
    if (!node) return;
    static const TimeLayout layout("2006-01-02T15:04:05Z07:00");
    const std::string_view text = node.text();
    const auto time = layout.parse(text);
    if (!time) {
      if (error_.empty()) error_ = time.error().message(layout.text(), text);
      return;
    }
    out.time = {.seconds = time->seconds, .nanoseconds = time->nanoseconds};
    if (time->zone == ParsedTime::Zone::offset) out.time.zone = TimeZone::fixed("", time->offset);
  }
  void read(const JsonNode& node, FaroTraceContext& out) {
    read(node["trace_id"], out.trace_id);
    read(node["span_id"], out.span_id);
  }
  void read(const JsonNode& node, FaroNameAndVersion& out) {
    read(node["name"], out.name);
    read(node["version"], out.version);
  }
  template <class T>
  void read(const JsonNode& node, std::vector<T>& out) {
    // Browsers send a few dozen at once. Very many empty ones would take all memory.
    constexpr size_t elements_max = 100'000;
    for (const JsonNode element : node.elements()) {
      if (out.size() == elements_max) {
        if (error_.empty()) error_ = fmt::format("a list has more than {} elements", elements_max);
        return;
      }
      read(element, out.emplace_back());
    }
  }
  void read(const JsonNode& node, FaroFrame& out) {
    read(node["function"], out.function);
    read(node["module"], out.module);
    read(node["filename"], out.filename);
    out.line = node["lineno"].integer();
    out.column = node["colno"].integer();
  }
  void read(const JsonNode& node, FaroException& out) {
    read(node["type"], out.type);
    read(node["value"], out.value);
    if (const JsonNode stack = node["stacktrace"]; stack)
      read(stack["frames"], out.stack_trace.emplace());
    read_common(node, out);
    read(node["context"], out.context);
    if (reads_newer_) out.is_fatal = node["fatal"].boolean();
  }
  void read(const JsonNode& node, FaroLog& out) {
    read(node["message"], out.message);
    read(node["level"], out.level);
    read(node["context"], out.context);
    read_common(node, out);
  }
  void read(const JsonNode& node, FaroMeasurement& out) {
    read(node["type"], out.type);
    for (const auto& [name, value] : node["values"].members())
      out.values[std::string(name)] = value.number();
    read(node["context"], out.context);
    read_common(node, out);
  }
  void read(const JsonNode& node, FaroEvent& out) {
    read(node["name"], out.name);
    read(node["domain"], out.domain);
    read(node["attributes"], out.attributes);
    read_common(node, out);
  }
  void read(const JsonNode& node, FaroMeta& out);

  const std::string& error() const { return error_; }

 private:
  template <class T>
  void read_common(const JsonNode& node, T& out) {
    read(node["timestamp"], out.timestamp);
    read(node["trace"], out.trace);
    if (!reads_newer_) return;
    const JsonNode action = node["action"];
    read(action["id"], out.action.id);
    read(action["name"], out.action.name);
    read(action["parentId"], out.action.parent_id);
  }
  void read_brands(const JsonNode& node, FaroMeta& out) {
    if (!node.is_array()) return read(node, out.browser.brands);
    for (const JsonNode brand : node.elements()) {
      FaroNameAndVersion& added = out.browser.brand_list.emplace_back();
      read(brand["brand"], added.name);
      read(brand["version"], added.version);
    }
  }

  void read_newer(const JsonNode& node, FaroMeta& out);

  const bool reads_newer_;
  std::string error_;
};

void Reader::read(const JsonNode& node, FaroMeta& out) {
  const JsonNode sdk = node["sdk"];
  read(sdk["name"], out.sdk.name);
  read(sdk["version"], out.sdk.version);
  read(sdk["integrations"], out.sdk.integrations);
  const JsonNode app = node["app"];
  read(app["name"], out.app.name);
  read(app["namespace"], out.app.name_space);
  read(app["release"], out.app.release);
  read(app["version"], out.app.version);
  read(app["environment"], out.app.environment);
  const JsonNode user = node["user"];
  read(user["email"], out.user.email);
  read_any(user["id"], out.user.id);
  read(user["username"], out.user.username);
  read(user["attributes"], out.user.attributes);
  const JsonNode session = node["session"];
  read(session["id"], out.session.id);
  read(session["attributes"], out.session.attributes);
  const JsonNode page = node["page"];
  read(page["id"], out.page.id);
  read(page["url"], out.page.url);
  read(page["attributes"], out.page.attributes);
  const JsonNode browser = node["browser"];
  read(browser["name"], out.browser.name);
  read(browser["version"], out.browser.version);
  read(browser["os"], out.browser.system);
  out.browser.is_mobile = browser["mobile"].boolean();
  read(browser["userAgent"], out.browser.user_agent);
  read(browser["language"], out.browser.language);
  read(browser["viewportWidth"], out.browser.viewport_width);
  read(browser["viewportHeight"], out.browser.viewport_height);
  read(node["view"]["name"], out.view_name);
  if (reads_newer_) read_newer(node, out);
}

void Reader::read_newer(const JsonNode& node, FaroMeta& out) {
  read(node["app"]["bundleId"], out.app.bundle_id);
  read(node["app"]["installationId"], out.app.installation_id);
  read_brands(node["browser"]["brands"], out);
  const JsonNode device = node["device"];
  read(device["manufacturer"], out.device.manufacturer);
  read(device["model_identifier"], out.device.model_identifier);
  read(device["model_name"], out.device.model_name);
  read(device["brand"], out.device.brand);
  out.device.is_physical = device["is_physical"].boolean();
  read(device["type"], out.device.type);
  const JsonNode system = node["os"];
  read(system["name"], out.system.name);
  read(system["version"], out.system.version);
  read(system["build_id"], out.system.build_id);
  read(system["detail"], out.system.detail);
  out.k6.is_browser = node["k6"]["isK6Browser"].boolean();
  read(node["k6"]["testRunId"], out.k6.test_run_id);
  const JsonNode place = node["geo"];
  read(place["continent_iso"], out.place.continent);
  read(place["country_iso"], out.place.country);
  read(place["subdivision_iso"], out.place.subdivision);
  read(place["city"], out.place.city);
  read(place["asn_org"], out.place.network);
  read(place["asn_id"], out.place.network_id);
}

// The information about the page is repeated in the line of each item, and in each resource.
Result<> check_repetition(const FaroPayload& payload, const JsonNode& meta, size_t resources) {
  constexpr size_t lines_bytes_max = size_t{32} << 20;
  const size_t items = resources + payload.exceptions.size() + payload.logs.size() +
                       payload.measurements.size() + payload.events.size();
  if (!meta || items * meta.minified().size() <= lines_bytes_max) return {};
  return fail(fmt::format("the `meta` of the payload is too large for {} items", items),
              ErrorKind::invalid);
}

}  // namespace

Result<FaroPayload> read_faro_payload(std::string_view json, FaroMembers members) {
  json = trim(json);
  if (json.empty()) return fail("EOF", ErrorKind::invalid);
  TRY(const auto document, JsonDocument::parse(first_json_value(json)));
  const JsonNode root = document.root();
  if (root && !root.is_object()) return fail("the payload is no object", ErrorKind::invalid);
  FaroPayload payload;
  Reader reader(members);
  reader.read(root["exceptions"], payload.exceptions);
  reader.read(root["logs"], payload.logs);
  reader.read(root["measurements"], payload.measurements);
  reader.read(root["events"], payload.events);
  reader.read(root["meta"], payload.meta);
  if (const JsonNode traces = root["traces"]; traces) {
    TRY(payload.traces, otlp_from_json(otlp::Signal::traces, traces.minified()));
  }
  size_t resources = 0;
  for (ProtobufReader fields(payload.traces); fields.next();) ++resources;
  TRY(check_repetition(payload, root["meta"], resources));
  TRY(document.check());
  if (!reader.error().empty()) return fail(reader.error(), ErrorKind::invalid);
  return payload;
}

}  // namespace alloy::wire

#include "components/otelcol/receiver/vcenter/vsphere.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text.h"
#include "base/time/time_layout.h"
#include "base/time/time_text.h"
#include "text/number_text.h"

namespace alloy::otelcol::receiver_vcenter {
namespace {

constexpr std::string_view session_cookie = "vmware_soap_session";
// The API version for servers that don't report theirs; Grafana Alloy sends it to all. Without a
// version, a server only accepts the calls of the oldest one.
constexpr std::string_view usual_version = "9.1.0.0";
constexpr int objects_of_answer_max = 1000;
constexpr int sample_interval = 20;  // The hosts' own interval, in seconds.
constexpr int64_t vsan_interval = 300;

std::string with_tag(std::string_view tag, std::string_view content) {
  return fmt::format("<{0}>{1}</{0}>", tag, content);
}

std::string reference_tag(std::string_view tag, const Reference& reference) {
  return fmt::format(R"(<{0} type="{1}">{2}</{0}>)", tag, reference.type, escape_xml(reference.id));
}

uint64_t nanoseconds_of(std::string_view text, const char* layout, const TimeZone& zone) {
  const auto time = TimeLayout(layout).parse(text, zone, zone);
  return time ? static_cast<uint64_t>(time->unix_nanoseconds()) : 0;
}

// Splits comma-separated values such as "a,b".
std::vector<std::string_view> cells_of(std::string_view text) {
  return text.empty() ? std::vector<std::string_view>() : split(text, ',');
}

}  // namespace

std::string ManagedObject::text(std::string_view path) const {
  const auto found = properties.find(path);
  return found == properties.end() ? std::string() : found->second;
}

int64_t ManagedObject::number(std::string_view path) const {
  return parse_integer(text(path)).value_or(0);
}

Vsphere::Vsphere(std::unique_ptr<net::HttpClient> client, const Arguments& arguments)
    : client_(std::move(client)),
      arguments_(arguments),
      origin_(arguments.endpoint.substr(
          0, arguments.endpoint.find('/', arguments.endpoint.find("//") + 2))) {}

Result<std::unique_ptr<Vsphere>> Vsphere::create(const Arguments& arguments,
                                                 const Options& component) {
  net::HttpClientOptions options{.proxy = {.from_environment = true}};
  TRY(options.tls, arguments.tls.options());
  TRY(auto client, net::HttpClient::create(component.executor.any(), std::move(options)));
  return std::unique_ptr<Vsphere>(new Vsphere(std::move(client), arguments));
}

Task<Result<XmlElement>> Vsphere::call(std::string path, std::string action, std::string body,
                                       StopToken stop) {
  const std::string envelope = R"(<?xml version="1.0" encoding="UTF-8"?><Envelope )"
                               R"(xmlns="http://schemas.xmlsoap.org/soap/envelope/" )"
                               R"(xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">)" +
                               with_tag("Body", body) + "</Envelope>";
  net::Request request{.method = "POST", .url = origin_ + path, .body = envelope, .timeout = 5min};
  request.headers.add("Content-Type", "text/xml; charset=utf-8");
  request.headers.add("SOAPAction", action);
  if (!cookie_.empty()) request.headers.add("Cookie", cookie_);
  CO_TRY(const auto answer, co_await client_->fetch(std::move(request), std::move(stop)));
  for (const net::Header& header : answer.headers) {
    if (!net::equals_ignoring_case(header.name, "Set-Cookie")) continue;
    if (header.value.starts_with(session_cookie)) {
      cookie_ = header.value.substr(0, header.value.find(';'));
    }
  }
  const auto root = parse_xml(answer.body);
  if (!root) co_return fail(fmt::format("the server answered {}", answer.status_line));
  const XmlElement& content = (*root)["Body"];
  if (content.has("Fault")) co_return fail(content["Fault"]["faultstring"].text);
  if (!answer.is_success() || content.children.empty()) {
    co_return fail(fmt::format("the server answered {}", answer.status_line));
  }
  co_return content.children.front();
}

// Returns the SOAP element `_this`, which names the managed object that a call is for.
std::string Vsphere::self(std::string_view type, std::string_view member) const {
  return fmt::format(R"(<_this type="{}">{}</_this>)", type, escape_xml(services_[member].text));
}

// Adopts the API version that the server announces.
Task<Result<>> Vsphere::choose_version(StopToken stop) {
  version_ = usual_version;
  net::Request request{.url = origin_ + "/sdk/vimServiceVersions.xml", .timeout = 5min};
  CO_TRY(const auto answer, co_await client_->fetch(std::move(request), std::move(stop)));
  const auto root = parse_xml(answer.body);
  if (!answer.is_success() || !root) co_return Result<>();
  for (const XmlElement& known : root->children) {
    const std::string_view version = trim(known["version"].text);
    if (trim(known["name"].text) == "urn:vim25" && !version.empty()) version_ = version;
  }
  co_return Result<>();
}

Task<Result<>> Vsphere::log_in(StopToken stop) {
  cookie_.clear();
  CO_TRY(co_await choose_version(stop));
  CO_TRY(const XmlElement content,
         co_await vim(R"(<RetrieveServiceContent xmlns="urn:vim25"><_this type="ServiceInstance">)"
                      "ServiceInstance</_this></RetrieveServiceContent>",
                      stop));
  services_ = content["returnval"];
  CO_TRY(co_await vim(R"(<Login xmlns="urn:vim25">)" + self("SessionManager", "sessionManager") +
                          with_tag("userName", escape_xml(arguments_.username)) +
                          with_tag("password", escape_xml(arguments_.password.value)) + "</Login>",
                      stop));
  co_return co_await read_counters(std::move(stop));
}

Task<> Vsphere::log_out(StopToken stop) {
  if (cookie_.empty()) co_return;
  (void)co_await vim(
      R"(<Logout xmlns="urn:vim25">)" + self("SessionManager", "sessionManager") + "</Logout>",
      std::move(stop));
  cookie_.clear();
}

std::vector<ManagedObject> read_objects(const XmlElement& result) {
  std::vector<ManagedObject> objects;
  for (const XmlElement& each : result.children) {
    if (each.name != "objects") continue;
    ManagedObject object;
    object.reference = {std::string(each["obj"].attribute("type")), each["obj"].text};
    for (const XmlElement& property : each.children) {
      if (property.name == "propSet")
        object.properties[property["name"].text] = property["val"].text;
    }
    objects.push_back(std::move(object));
  }
  return objects;
}

Task<Result<std::vector<ManagedObject>>> Vsphere::objects(const Wanted* wanted, StopToken stop) {
  std::string types;
  std::string properties;
  for (const auto& [type, paths] : *wanted) {
    types += with_tag("type", type);
    std::string set = with_tag("type", type);
    for (const std::string& path : paths) set += with_tag("pathSet", path);
    properties += with_tag("propSet", set);
  }
  CO_TRY(const XmlElement made,
         co_await vim(R"(<CreateContainerView xmlns="urn:vim25">)" +
                          self("ViewManager", "viewManager") +
                          reference_tag("container", {"Folder", services_["rootFolder"].text}) +
                          types + "<recursive>true</recursive></CreateContainerView>",
                      stop));
  const Reference view{"ContainerView", made["returnval"].text};
  const std::string traversal =
      R"(<skip>true</skip><selectSet xsi:type="TraversalSpec"><type>ContainerView</type>)"
      "<path>view</path><skip>false</skip></selectSet>";
  auto answer = co_await vim(
      R"(<RetrievePropertiesEx xmlns="urn:vim25">)" +
          self("PropertyCollector", "propertyCollector") +
          with_tag("specSet",
                   properties + with_tag("objectSet", reference_tag("obj", view) + traversal)) +
          with_tag("options", with_tag("maxObjects", std::to_string(objects_of_answer_max))) +
          "</RetrievePropertiesEx>",
      stop);
  std::vector<ManagedObject> objects;
  while (answer) {
    const XmlElement& result = (*answer)["returnval"];
    std::ranges::move(read_objects(result), std::back_inserter(objects));
    const std::string token = result["token"].text;
    if (token.empty()) break;
    if (constexpr size_t objects_max = 500'000; objects.size() > objects_max) {
      answer = fail(fmt::format("the server lists more than {} objects", objects_max));
      break;
    }
    answer =
        co_await vim(R"(<ContinueRetrievePropertiesEx xmlns="urn:vim25">)" +
                         self("PropertyCollector", "propertyCollector") +
                         with_tag("token", escape_xml(token)) + "</ContinueRetrievePropertiesEx>",
                     stop);
  }
  // The view is destroyed, since a vSphere session may only have a few.
  (void)co_await vim(fmt::format(R"(<DestroyView xmlns="urn:vim25">{}</DestroyView>)",
                                 reference_tag("_this", view)),
                     std::move(stop));
  if (!answer) co_return std::unexpected(std::move(answer).error());
  co_return objects;
}

// Counters have other numbers on each server.
Task<Result<>> Vsphere::read_counters(StopToken stop) {
  const Reference manager{"PerformanceManager", services_["perfManager"].text};
  CO_TRY(const XmlElement answer,
         co_await vim(
             R"(<RetrieveProperties xmlns="urn:vim25">)" +
                 self("PropertyCollector", "propertyCollector") +
                 with_tag("specSet",
                          "<propSet><type>PerformanceManager</type><pathSet>perfCounter</pathSet>"
                          "</propSet>" +
                              with_tag("objectSet", reference_tag("obj", manager))) +
                 "</RetrieveProperties>",
             std::move(stop)));
  counter_ids_.clear();
  counter_names_.clear();
  for (const XmlElement& counter : answer["returnval"]["propSet"]["val"].children) {
    const std::string name =
        fmt::format("{}.{}.{}", counter["groupInfo"]["key"].text, counter["nameInfo"]["key"].text,
                    counter["rollupType"].text);
    counter_ids_[name] = counter["key"].text;
    counter_names_[counter["key"].text] = name;
  }
  co_return Result<>();
}

Task<Samples> Vsphere::samples(const std::vector<Reference>* objects,
                               const std::vector<std::string>* counters, Result<>* problem,
                               StopToken stop) {
  std::string wanted;
  int64_t count = 0;
  for (const std::string& counter : *counters) {
    const auto id = counter_ids_.find(counter);
    if (id == counter_ids_.end()) continue;
    ++count;
    wanted += with_tag("metricId", with_tag("counterId", id->second) + with_tag("instance", "*"));
  }
  Samples samples;
  if (count == 0) co_return samples;
  const auto step = static_cast<size_t>(std::max<int64_t>(1, arguments_.max_query_metrics / count));
  for (size_t begin = 0; begin < objects->size(); begin += step) {
    std::string specifications;
    for (size_t i = begin; i < std::min(objects->size(), begin + step); ++i) {
      specifications += with_tag(
          "querySpec", reference_tag("entity", (*objects)[i]) + with_tag("maxSample", "1") +
                           wanted + with_tag("intervalId", std::to_string(sample_interval)));
    }
    const auto answer = co_await vim(R"(<QueryPerf xmlns="urn:vim25">)" +
                                         self("PerformanceManager", "perfManager") +
                                         specifications + "</QueryPerf>",
                                     stop);
    if (!answer) {
      *problem = std::unexpected(answer.error());
      if (stop.stop_requested()) break;
      continue;
    }
    for (const XmlElement& entity : answer->children) {
      const uint64_t time = nanoseconds_of(entity["sampleInfo"]["timestamp"].text,
                                           "2006-01-02T15:04:05.999999999Z07:00", *TimeZone::utc());
      for (const XmlElement& series : entity.children) {
        if (series.name != "value" || !series.has("value")) continue;
        const auto name = counter_names_.find(series["id"]["counterId"].text);
        if (name == counter_names_.end()) continue;
        samples[entity["entity"].text].push_back(
            {.counter = name->second,
             .instance = series["id"]["instance"].text,
             .time = time,
             .interval =
                 parse_integer(entity["sampleInfo"]["interval"].text).value_or(sample_interval),
             .value = parse_integer(series["value"].text).value_or(0)});
      }
    }
  }
  co_return samples;
}

Task<Result<Samples>> Vsphere::vsan_samples(std::string cluster, std::string kind,
                                            const std::vector<std::string>* labels, WallTime now,
                                            StopToken stop) {
  std::string query = with_tag("entityRefId", kind + ":*") +
                      with_tag("startTime", format_rfc3339(now)) +
                      with_tag("endTime", format_rfc3339(now));
  for (const std::string& label : *labels) query += with_tag("labels", label);
  const auto answer = co_await call(
      "/vsanHealth", "urn:vsan/",
      R"(<VsanPerfQueryPerf xmlns="urn:vsan"><_this type="VsanPerformanceManager">)"
      "vsan-performance-manager</_this>" +
          with_tag("querySpecs", query) +
          reference_tag("cluster", {"ClusterComputeResource", cluster}) + "</VsanPerfQueryPerf>",
      std::move(stop));
  Samples samples;
  if (!answer) co_return samples;  // Clusters without vSAN answer with a fault.
  for (const XmlElement& entity : answer->children) {
    const std::string id = entity["entityRefId"].text;
    const std::vector<std::string_view> times = cells_of(entity["sampleInfo"].text);
    for (const XmlElement& series : entity.children) {
      if (series.name != "value") continue;
      const std::vector<std::string_view> values = cells_of(series["values"].text);
      const int64_t interval =
          parse_integer(series["metricId"]["metricsCollectInterval"].text).value_or(0);
      for (size_t i = 0; i < std::min(times.size(), values.size()); ++i) {
        // The server's local time, which is taken for ours.
        samples[id.substr(id.find(':') + 1)].push_back(
            {.counter = series["metricId"]["label"].text,
             .instance = {},
             .time = nanoseconds_of(times[i], "2006-01-02 15:04:05", *TimeZone::local()),
             .interval = interval > 0 ? interval : vsan_interval,
             .value = parse_integer(values[i]).value_or(0)});
      }
    }
  }
  co_return samples;
}

}  // namespace alloy::otelcol::receiver_vcenter

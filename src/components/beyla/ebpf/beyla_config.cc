#include "components/beyla/ebpf/beyla_config.h"

#include <algorithm>
#include <map>

#include "components/shared/yaml_writer.h"
#include "schema/encode.h"
#include "schema/member_access.h"

namespace alloy::beyla::ebpf {
namespace {

using Members = std::map<std::string, Value>;

Value object_of(const Members& members) {
  std::vector<Object::Member> list;
  for (const auto& [name, value] : members) list.push_back({name, value});
  return Value::object(Object::sorted(std::move(list)));
}

// Tells whether a setting is unset, so that Beyla applies its own default.
bool is_unsaid(const MemberType& type, const void* member, const Value& value) {
  if (value.is_null()) return true;
  if (type.kind == MemberKind::optional) return false;
  if (type.kind == MemberKind::duration) return *static_cast<const Duration*>(member) == 0s;
  if (value.is_boolean()) return !value.as_boolean();
  if (value.is_number()) return value.as_number().as_floating() == 0;
  if (value.is_string()) return value.as_string().empty();
  if (value.is_array()) return value.as_array()->size() == 0;
  return value.is_object() && value.as_object()->size() == 0;
}

Members convert(const Schema& schema, const void* object);

Value convert_list(const MemberType& type, const void* list) {
  std::vector<Value> elements;
  for (size_t i = 0; i < type.list->size(list); ++i) {
    const void* element = type.list->element(const_cast<void*>(list), i);
    Members members = convert(type.element->schema(), element);
    if (!members.empty()) elements.push_back(object_of(members));
  }
  return Value::array(std::move(elements));
}

// Adds a pod selector's fields, with the prefix "k8s_", to the other selector fields.
void add_pod(const PodSelector& pod, Members& into) {
  for (auto& [name, value] : convert(schema_of<PodSelector>, &pod)) into["k8s_" + name] = value;
}

Members convert(const Schema& schema, const void* object) {
  Members members;
  for (const Field& field : schema.fields) {
    const void* member = field.member_of(object);
    const std::string name(field.name);
    if (field.kind == FieldKind::blocks) {
      if (field.type->list->size(member) > 0) members[name] = convert_list(*field.type, member);
    } else if (field.kind == FieldKind::inlined) {
      members.merge(convert(field.type->schema(), member));
    } else if (field.kind == FieldKind::block) {
      if (field.type->optional != nullptr)
        member = field.type->optional->get(const_cast<void*>(member));
      if (member == nullptr) continue;
      const Schema& inner = without_optional(*field.type).schema();
      if (&inner == &schema_of<PodSelector>) {
        add_pod(*static_cast<const PodSelector*>(member), members);
      } else if (Members below = convert(inner, member); !below.empty()) {
        members[name] = object_of(below);
      }
    } else if (Value value = encode_value(*field.type, member);
               !is_unsaid(*field.type, member, value)) {
      members[name] = std::move(value);
    }
  }
  return members;
}

template <class T>
Members convert(const T& object) {
  return convert(schema_of<T>, &object);
}

void set_unless_empty(Members& members, const std::string& name, const Members& value) {
  if (!value.empty()) members[name] = object_of(value);
}

// Turns the blocks into members, each keyed by the attribute that its block names.
template <class T>
Members by_attribute(const std::vector<T>& blocks) {
  Members members;
  for (const T& block : blocks) {
    Members rest = convert(block);
    rest.erase("attr");
    set_unless_empty(members, block.attr, rest);
  }
  return members;
}

void rename(Members& members, const std::string& from, const std::string& to) {
  if (auto node = members.extract(from); !node.empty()) {
    node.key() = to;
    members.insert(std::move(node));
  }
}

Members attributes_of(const Arguments& arguments) {
  Members attributes = convert(arguments.attributes);
  attributes.erase("select");
  set_unless_empty(attributes, "select", by_attribute(arguments.attributes.select));
  return attributes;
}

Members metrics_of(const Arguments& arguments, uint16_t port) {
  Members metrics = convert(arguments.metrics);
  metrics.erase("network");
  metrics.erase("native_histograms");
  rename(metrics, "span_service_cache_size", "service_cache_size");
  rename(metrics, "extra_resource_labels", "extra_resource_attributes");
  rename(metrics, "extra_span_resource_labels", "extra_span_resource_attributes");
  metrics["port"] = Value::integer(port);
  return metrics;
}

Members internal_metrics_of(const Arguments& arguments, uint16_t port) {
  Members metrics = convert(arguments.internal_metrics);
  if (arguments.internal_metrics.exporter.empty())
    metrics["exporter"] = Value::string("prometheus");
  if (metrics["exporter"].as_string() == "prometheus") {
    metrics["prometheus"] =
        object_of({{"path", Value::string("/metrics")}, {"port", Value::integer(port)}});
  }
  return metrics;
}

bool has_network(const Metrics& metrics) {
  return metrics.network.enable ||
         std::ranges::any_of(metrics.features, [](const std::string& feature) {
           return feature == "network" || feature == "*" || feature == "all";
         });
}

// Turns the old arguments open_port and executable_name into a service to instrument.
void add_old_names(const Arguments& arguments, Members& discovery) {
  Members service;
  if (!arguments.open_port.empty()) service["open_ports"] = Value::string(arguments.open_port);
  if (!arguments.executable_name.empty())
    service["exe_path"] = Value::string(arguments.executable_name);
  if (service.empty()) return;
  std::vector<Value> services;
  if (const Value& given = discovery["services"]; given.is_array())
    for (size_t i = 0; i < given.as_array()->size(); ++i)
      services.push_back(given.as_array()->at(i));
  services.push_back(object_of(service));
  discovery["services"] = Value::array(std::move(services));
}

void add_exports(const Arguments& arguments, const std::string& endpoint, Members& config) {
  if (!arguments.output || endpoint.empty()) return;
  const Members exporter = {{"endpoint", Value::string(endpoint)},
                            {"protocol", Value::string("http/protobuf")}};
  if (!arguments.output->metrics.empty()) config["otel_metrics_export"] = object_of(exporter);
  if (arguments.output->traces.empty()) return;
  Members traces = convert(arguments.traces);
  traces.insert(exporter.begin(), exporter.end());
  // Beyla's own default leaves out some protocols.
  traces.try_emplace("instrumentations", Value::array({Value::string("*")}));
  config["otel_traces_export"] = object_of(traces);
}

}  // namespace

std::string make_beyla_config(const Arguments& arguments, const MeetingPoints& points) {
  Members config;
  Members discovery = convert(arguments.discovery);
  add_old_names(arguments, discovery);
  set_unless_empty(config, "discovery", discovery);
  set_unless_empty(config, "ebpf", convert(arguments.ebpf));
  set_unless_empty(config, "injector", convert(arguments.injector));
  set_unless_empty(config, "javaagent", convert(arguments.javaagent));
  set_unless_empty(config, "jvm_runtime_metrics", convert(arguments.jvm_runtime_metrics));
  set_unless_empty(config, "nodejs", convert(arguments.nodejs));
  set_unless_empty(config, "routes", convert(arguments.routes));
  set_unless_empty(config, "stats", convert(arguments.stats));
  set_unless_empty(config, "attributes", attributes_of(arguments));
  Members network = convert(arguments.metrics.network);
  if (has_network(arguments.metrics)) network["enable"] = Value::boolean(true);
  set_unless_empty(config, "network", network);
  Members filter;
  set_unless_empty(filter, "application", by_attribute(arguments.filters.application));
  set_unless_empty(filter, "network", by_attribute(arguments.filters.network));
  set_unless_empty(config, "filter", filter);
  config["prometheus_export"] = object_of(metrics_of(arguments, points.metrics_port));
  config["internal_metrics"] = object_of(internal_metrics_of(arguments, points.metrics_port));
  add_exports(arguments, points.otlp_endpoint, config);
  if (!arguments.log_level.empty()) config["log_level"] = Value::string(arguments.log_level);
  if (arguments.debug && arguments.log_level.empty()) config["log_level"] = Value::string("debug");
  if (arguments.trace_printer != "disabled" && !arguments.trace_printer.empty())
    config["trace_printer"] = Value::string(arguments.trace_printer);
  if (arguments.enforce_sys_caps) config["enforce_sys_caps"] = Value::boolean(true);
  return to_yaml(*object_of(config).as_object());
}

}  // namespace alloy::beyla::ebpf

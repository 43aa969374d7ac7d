// Reads a configuration file of snmp_exporter: its modules and logins.
#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"
#include "components/prometheus/exporter/snmp/modules.h"
#include "components/shared/yaml_document.h"
#include "text/number_text.h"

// Reads a snmp.yml, as the generator of snmp_exporter writes it.
namespace alloy::prometheus::exporter_snmp {
namespace {

constexpr auto types = std::to_array<std::pair<std::string_view, ValueType>>({
    {"counter", ValueType::counter},
    {"gauge", ValueType::gauge},
    {"Float", ValueType::gauge},
    {"Double", ValueType::gauge},
    {"DateAndTime", ValueType::date},
    {"ParseDateAndTime", ValueType::parsed_date},
    {"NTPTimeStamp", ValueType::ntp_time},
    {"Bits", ValueType::bits},
    {"EnumAsInfo", ValueType::enum_info},
    {"EnumAsStateSet", ValueType::enum_states},
    {"DisplayString", ValueType::display_string},
    {"OctetString", ValueType::octet_string},
    {"PhysAddress48", ValueType::physical_address},
    {"InetAddressIPv4", ValueType::ipv4_address},
    {"IpAddr", ValueType::ipv4_address},
    {"InetAddressIPv6", ValueType::ipv6_address},
    {"InetAddress", ValueType::address},
    {"InetAddressMissingSize", ValueType::address_without_size},
    {"LldpPortId", ValueType::lldp_port},
});

void read_type(YamlMapping& fields, size_t line, ValueType& out) {
  std::string name;
  if (!fields.read("type", name)) return;
  if (const auto type = find_value_type(name)) {
    out = *type;
  } else {
    fields.errors().add(line, "unknown type " + quote(name));
  }
}

void read_id(YamlMapping& fields, std::string_view key, size_t line, ObjectId& out) {
  std::string text;
  if (!fields.read(key, text) || text.empty()) return;
  auto id = read_object_id(text);
  if (id) {
    out = *std::move(id);
  } else {
    fields.errors().add(line, id.error().message());
  }
}

void read_ids(YamlMapping& fields, std::string_view key, size_t line, std::vector<ObjectId>& out) {
  std::vector<std::string> texts;
  fields.read(key, texts);
  for (const std::string& text : texts) {
    auto id = read_object_id(text);
    if (id) {
      out.push_back(*std::move(id));
    } else {
      fields.errors().add(line, id.error().message());
    }
  }
}

void read_enum(YamlMapping& fields, EnumValues& out) {
  std::map<std::string, std::string> texts;
  fields.read("enum_values", texts);
  for (auto& [number, name] : texts)
    if (const auto value = parse_integer(number)) out.emplace(*value, std::move(name));
}

template <class T, class Read>
void read_each(const YamlNode* list, std::vector<T>& out, Read read) {
  if (list == nullptr) return;
  for (const auto& item : list->items) read(item, out.emplace_back());
}

void read_index(const YamlNode& node, YamlErrors& errors, Index& index) {
  YamlMapping fields(node, "config.Index", errors);
  int64_t size = 0;
  fields.read("labelname", index.label);
  fields.read("fixed_size", size);
  fields.read("implied", index.is_implied);
  index.fixed_size = static_cast<size_t>(std::clamp<int64_t>(size, 0, object_id_size_max));
  read_type(fields, node.line, index.type);
  read_enum(fields, index.values);
  fields.refuse_others();
}

void read_lookup(const YamlNode& node, YamlErrors& errors, Lookup& lookup) {
  YamlMapping fields(node, "config.Lookup", errors);
  fields.read("labels", lookup.labels);
  fields.read("labelname", lookup.label);
  read_id(fields, "oid", node.line, lookup.object);
  read_type(fields, node.line, lookup.type);
  read_enum(fields, lookup.values);
  fields.refuse_others();
}

void read_extracts(const YamlNode& node, YamlErrors& errors, Metric& metric) {
  for (const YamlMember& member : node.members) {
    auto& extracts = metric.extracts[member.key];
    for (const YamlNode& item : member.value.items) {
      YamlMapping fields(item, "config.RegexpExtract", errors);
      std::string source;
      std::string value = "$1";
      fields.read("regex", source);
      fields.read("value", value);
      fields.refuse_others();
      auto expression = SearchExpression::create("^(?:" + source + ")$");
      if (expression) {
        extracts.push_back({*std::move(expression), std::move(value)});
      } else {
        errors.refuse(expression.error().message());
      }
    }
  }
}

void read_metric(const YamlNode& node, YamlErrors& errors, Metric& metric) {
  YamlMapping fields(node, "config.Metric", errors);
  fields.read("name", metric.name);
  read_id(fields, "oid", node.line, metric.object);
  read_type(fields, node.line, metric.type);
  fields.read("help", metric.help);
  read_each(fields.find("indexes"), metric.indexes,
            [&](const YamlNode& item, Index& index) { read_index(item, errors, index); });
  read_each(fields.find("lookups"), metric.lookups,
            [&](const YamlNode& item, Lookup& lookup) { read_lookup(item, errors, lookup); });
  if (const YamlNode* extracts = fields.find("regex_extracts"))
    read_extracts(*extracts, errors, metric);
  read_enum(fields, metric.values);
  fields.read("datetime_pattern", metric.date_pattern);
  fields.read("offset", metric.offset);
  fields.read("scale", metric.scale);
  fields.refuse_others();
}

void read_filter(const YamlNode& node, YamlErrors& errors, Filter& filter) {
  YamlMapping fields(node, "config.DynamicFilter", errors);
  read_id(fields, "oid", node.line, filter.object);
  read_ids(fields, "targets", node.line, filter.targets);
  std::vector<std::string> values;
  fields.read("values", values);
  for (const std::string& value : values) {
    if (auto expression = SearchExpression::create(value)) {
      filter.values.push_back(*std::move(expression));
    } else {
      errors.refuse(expression.error().message());
    }
  }
  fields.refuse_others();
}

void read_module(const YamlNode& node, YamlErrors& errors, Module& module) {
  YamlMapping fields(node, "config.Module", errors);
  read_ids(fields, "get", node.line, module.get);
  read_ids(fields, "walk", node.line, module.walk);
  read_each(fields.find("metrics"), module.metrics,
            [&](const YamlNode& item, Metric& metric) { read_metric(item, errors, metric); });
  read_each(fields.find("filters"), module.filters,
            [&](const YamlNode& item, Filter& filter) { read_filter(item, errors, filter); });
  int64_t repetitions = module.settings.max_repetitions;
  int64_t retries = module.settings.retries;
  fields.read("max_repetitions", repetitions);
  fields.read("retries", retries);
  fields.read("timeout", module.settings.timeout);
  module.settings.max_repetitions =
      static_cast<uint32_t>(std::clamp<int64_t>(repetitions, 1, 1000));
  module.settings.retries = static_cast<int>(std::clamp<int64_t>(retries, 0, 100));
  fields.read("allow_nonincreasing_oids", module.allows_disorder);
  bool ignored = false;
  fields.read("use_unconnected_udp_socket", ignored);
  fields.refuse_others();
}

// Returns what a login of version 3 lacks, or nothing.
std::string_view find_problem(const Auth& auth) {
  constexpr std::array<std::string_view, 6> signing = {"MD5",    "SHA",    "SHA224",
                                                       "SHA256", "SHA384", "SHA512"};
  constexpr std::array<std::string_view, 6> encryption = {"DES",     "AES",    "AES192",
                                                          "AES192C", "AES256", "AES256C"};
  const bool is_private = auth.security_level == "authPriv";
  if (!is_private && auth.security_level != "authNoPriv" && auth.security_level != "noAuthNoPriv")
    return "security level must be one of authPriv, authNoPriv or noAuthNoPriv";
  if (is_private && auth.priv_password.empty())
    return "priv password is missing, required for SNMPv3 with priv";
  if (is_private && !contains(encryption, auth.priv_protocol))
    return "priv protocol must be DES or AES";
  if (auth.security_level != "noAuthNoPriv") {
    if (auth.password.empty()) return "auth password is missing, required for SNMPv3 with auth";
    if (!contains(signing, auth.auth_protocol)) return "auth protocol must be SHA or MD5";
  }
  return auth.username.empty() ? "auth username is missing, required for SNMPv3" : "";
}

void read_auth(const YamlNode& node, YamlErrors& errors, Auth& auth) {
  YamlMapping fields(node, "config.Auth", errors);
  int64_t version = auth.version;
  fields.read("version", version);
  auth.version = static_cast<int>(version);
  fields.read("community", auth.community);
  fields.read("security_level", auth.security_level);
  fields.read("username", auth.username);
  fields.read("password", auth.password);
  fields.read("auth_protocol", auth.auth_protocol);
  fields.read("priv_protocol", auth.priv_protocol);
  fields.read("priv_password", auth.priv_password);
  fields.read("context_name", auth.context_name);
  fields.refuse_others();
  if (version < 1 || version > 3)
    errors.refuse(fmt::format("SNMP version must be 1, 2 or 3. Got: {}", version));
  if (version != 3) return;
  if (const std::string_view problem = find_problem(auth); !problem.empty())
    errors.refuse(std::string(problem));
}

}  // namespace

std::optional<ValueType> find_value_type(std::string_view name) {
  const auto found = std::ranges::find(types, name, &std::pair<std::string_view, ValueType>::first);
  return found == types.end() ? std::nullopt : std::optional(found->second);
}

Result<ObjectId> read_object_id(std::string_view text) {
  ObjectId id;
  if (text.starts_with('.')) text.remove_prefix(1);
  for (const std::string_view part : split(text, '.')) {
    const auto number = parse_integer(part);
    if (!number || *number < 0 || *number > 0xffffffffLL || id.size() == object_id_size_max)
      return fail("not an OID: " + quote(text), ErrorKind::invalid);
    id.push_back(static_cast<uint32_t>(*number));
  }
  return id;
}

std::string write_object_id(const ObjectId& id) { return fmt::format("{}", fmt::join(id, ".")); }

bool starts_with(const ObjectId& id, const ObjectId& start) {
  return id.size() >= start.size() && std::equal(start.begin(), start.end(), id.begin());
}

Result<Config> read_config(std::string_view yaml) {
  TRY(const YamlNode document, parse_yaml(yaml));
  Config config;
  if (document.is_null()) return config;
  YamlErrors errors;
  YamlMapping fields(document, "config.Config", errors);
  const auto find_entries = [&](std::string_view key) {
    const YamlNode* entries = fields.find(key);
    if (entries != nullptr && !entries->is_map() && !entries->is_null()) {
      refuse_type(*entries, errors, "a map");
    }
    return entries;
  };
  if (const YamlNode* auths = find_entries("auths"))
    for (const YamlMember& auth : auths->members)
      read_auth(auth.value, errors, config.auths[auth.key]);
  if (const YamlNode* modules = find_entries("modules")) {
    for (const YamlMember& member : modules->members) {
      auto module = std::make_shared<Module>();
      read_module(member.value, errors, *module);
      config.modules[member.key] = std::move(module);
    }
  }
  std::string ignored;
  fields.read("version", ignored);
  fields.refuse_others();
  TRY(errors.result());
  return config;
}

}  // namespace alloy::prometheus::exporter_snmp

#include "convert/prometheus/service_discovery.h"

#include <algorithm>
#include <array>
#include <optional>

#include <fmt/format.h>

#include "base/text.h"
#include "convert/http_client.h"
#include "values/value.h"

namespace alloy::convert::prometheus {
namespace {

constexpr std::string_view suffix = "_sd_configs";

// Converts the settings that need more than a new name.
using Adapt = void (*)(const YamlNode& config, SourceReader& reader, Draft& into);

// Grafana Alloy's converter supports fewer discoveries than its components do. Printed text matches
// that converter, while a configuration that runs directly may use all of ours.
enum class Support : unsigned char { always, when_run, none };

struct Mechanism {
  std::string_view name;  // Such as "consul" for consul_sd_configs and discovery.consul.
  std::string_view type;  // The type of its settings, for errors.
  std::vector<Rename> renames = {};
  Adapt adapt = nullptr;
  bool has_http_client = true;
  Support support = Support::always;
  // Tells whether the converted settings include everything that our component requires.
  bool is_complete = true;
};

void move_attribute(Draft& from, std::string_view name, Draft& into) {
  if (Value value = from.value(name); !value.is_null()) into.set(name, value);
}

// Writes the block for the chosen authentication method.
void adapt_azure(const YamlNode& config, SourceReader& reader, Draft& into) {
  const std::string_view method = config.text_of("authentication_method");
  Draft identity;
  for (std::string_view name : {"client_id", "tenant_id", "client_secret"}) {
    if (const YamlNode* value = config.find(name)) identity.set(name, Value::string(value->text));
  }
  if (method == "ManagedIdentity") {
    move_attribute(identity, "client_id", into.block("managed_identity"));
  } else if (method == "SDK") {
    move_attribute(identity, "tenant_id", into.block("sdk_auth"));
  } else if (method == "WorkloadIdentity") {
    into.block("workload_identity");
  } else if (method.empty() || method == "OAuth") {
    into.add("oauth", std::move(identity));
  } else {
    reader.refuse(
        fmt::format("unknown authentication_type {}. Supported types are \"OAuth\", "
                    "\"ManagedIdentity\", \"SDK\" or \"WorkloadIdentity\"",
                    quote(method)));
  }
}

// Prometheus uses the older `username` and `password` for basic authentication.
void adapt_consul(const YamlNode&, SourceReader&, Draft& into) {
  const Value user = into.value("username");
  const Value password = into.value("password");
  if (user.is_null() && password.is_null()) return;
  Draft& basic = into.block("basic_auth");
  basic.set("username", user);
  basic.set("password", password);
}

void adapt_filters(const YamlNode& config, SourceReader& reader, Draft& into) {
  for (const YamlNode& filter : reader.items(config.find("filters"), "Filter")) {
    Draft& block = into.add("filter");
    block.set("name", Value::string(std::string(filter.text_of("name"))));
    std::vector<Value> values;
    for (const YamlNode& value : reader.items(filter.find("values"), "string"))
      values.push_back(Value::string(value.text));
    block.set("values", Value::array(std::move(values)));
  }
}

// Grafana Alloy's converter knows no defaults for this component, so it writes all nonzero values.
void adapt_http(const YamlNode&, SourceReader&, Draft& into) {
  for (std::string_view name : {"follow_redirects", "enable_http2"}) {
    const Value given = into.value(name);
    const bool is_off = given.is_boolean() && !given.as_boolean();
    is_off ? into.remove(name) : into.set(name, Expression{"true"});
  }
  const Value interval = into.value("refresh_interval");
  into.set("refresh_interval",
           Expression{quote(interval.is_null() ? "1m0s" : interval.as_string())});
}

void adapt_kubernetes(const YamlNode&, SourceReader&, Draft& into) {
  for (std::string_view name : {"namespaces", "attach_metadata"})
    if (into.has(name)) into.block(name).is_kept = false;
}

// Prometheus accepts the token in `authorization`, which Grafana Alloy's converter refuses.
void adapt_digitalocean(const YamlNode& config, SourceReader&, Draft& into) {
  const YamlNode* authorization = config.find("authorization");
  if (authorization == nullptr) return;
  for (const auto& [source, ours] : {std::pair("credentials", "bearer_token"),
                                     std::pair("credentials_file", "bearer_token_file")})
    if (const auto text = authorization->text_of(source); !text.empty())
      into.set(ours, Value::string(std::string(text)));
}

// Our default for refresh_interval differs from that of Prometheus.
void adapt_kuma(const YamlNode&, SourceReader&, Draft& into) {
  if (!into.has("refresh_interval")) into.set("refresh_interval", Value::string("15s"));
}

// Sorted by name, which is the order in which Prometheus keeps them.
const std::vector<Mechanism>& mechanisms() {
  const std::vector<Rename> filters = {{"filters", ""}};
  static const std::vector<Mechanism> table = {
      {.name = "aws", .type = "aws.plain", .support = Support::none},
      {.name = "azure",
       .type = "azure.plain",
       .renames = {{"authentication_method", ""},
                   {"client_id", ""},
                   {"tenant_id", ""},
                   {"client_secret", ""}},
       .adapt = &adapt_azure},
      {.name = "consul", .type = "consul.plain", .adapt = &adapt_consul},
      {.name = "digitalocean",
       .type = "digitalocean.plain",
       .renames = {{"basic_auth", ""}, {"authorization", ""}, {"oauth2", ""}, {"tls_config", ""}},
       .adapt = &adapt_digitalocean,
       .is_complete = false},
      {.name = "dns", .type = "dns.plain", .has_http_client = false},
      {.name = "docker", .type = "moby.plain", .renames = filters, .adapt = &adapt_filters},
      {.name = "dockerswarm", .type = "moby.plain", .renames = filters, .adapt = &adapt_filters},
      {.name = "ec2", .type = "aws.plain", .renames = filters, .adapt = &adapt_filters},
      {.name = "ecs", .type = "aws.plain", .support = Support::none},
      {.name = "elasticache", .type = "aws.plain", .support = Support::none},
      {.name = "eureka", .type = "eureka.plain", .support = Support::when_run},
      {.name = "file", .type = "file.plain", .has_http_client = false},
      {.name = "gce", .type = "gce.plain", .has_http_client = false},
      {.name = "hetzner", .type = "hetzner.plain", .support = Support::when_run},
      {.name = "http", .type = "http.plain", .adapt = &adapt_http},
      {.name = "ionos", .type = "ionos.plain"},
      {.name = "kubernetes", .type = "kubernetes.plain", .adapt = &adapt_kubernetes},
      {.name = "kuma", .type = "xds.plain", .adapt = &adapt_kuma},
      {.name = "lightsail", .type = "aws.plain"},
      {.name = "linode", .type = "linode.plain"},
      {.name = "marathon", .type = "marathon.plain"},
      {.name = "msk", .type = "aws.plain", .support = Support::none},
      {.name = "nerve", .type = "zookeeper.plain", .has_http_client = false},
      {.name = "nomad", .type = "nomad.plain", .support = Support::when_run},
      {.name = "openstack", .type = "openstack.plain", .has_http_client = false},
      {.name = "outscale", .type = "outscale.plain", .support = Support::none},
      {.name = "ovhcloud", .type = "ovhcloud.plain", .has_http_client = false},
      {.name = "puppetdb", .type = "puppetdb.plain", .support = Support::when_run},
      {.name = "rds", .type = "aws.plain", .support = Support::none},
      {.name = "scaleway", .type = "scaleway.plain"},
      {.name = "serverset", .type = "zookeeper.plain", .has_http_client = false},
      {.name = "stackit", .type = "stackit.plain", .support = Support::none},
      {.name = "triton", .type = "triton.plain", .has_http_client = false},
      {.name = "uyuni", .type = "uyuni.plain", .support = Support::when_run},
      {.name = "vultr", .type = "vultr.plain", .support = Support::none},
  };
  return table;
}

const Mechanism* find_mechanism(std::string_view field) {
  if (!field.ends_with(suffix)) return nullptr;
  field.remove_suffix(suffix.size());
  auto found = std::ranges::find(mechanisms(), field, &Mechanism::name);
  return found == mechanisms().end() ? nullptr : &*found;
}

bool is_convertible(const Mechanism& mechanism, Purpose purpose) {
  return mechanism.support == Support::always ||
         (mechanism.support == Support::when_run && purpose == Purpose::run);
}

std::string field_of(const Mechanism& mechanism) {
  return fmt::format("{}{}", mechanism.name, suffix);
}

Component convert_one(const Mechanism& mechanism, const YamlNode& config, const Schema& schema,
                      SourceReader& reader) {
  Component component{fmt::format("discovery.{}", mechanism.name), {}};
  std::vector<Rename> renames = mechanism.renames;
  if (mechanism.has_http_client) renames.push_back(http_headers_elsewhere);
  reader.read(config, {mechanism.type, &schema, renames}, component.arguments);
  if (mechanism.has_http_client) settle_http_client(config, reader, component.arguments);
  if (mechanism.adapt != nullptr) mechanism.adapt(config, reader, component.arguments);
  if (!mechanism.is_complete) return component;
  if (auto right = check(schema, component.arguments); !right)
    reader.refuse(right.error().message());
  return component;
}

void check_digitalocean(const YamlNode& config, Purpose purpose, Diagnostics& diagnostics) {
  const auto check = [&](std::string_view what, bool is_given) {
    if (is_given)
      diagnostics.add_unsupported(fmt::format("digitalocean_sd_configs {} config", what),
                                  config.line);
  };
  check("basic_auth", config.find("basic_auth") != nullptr);
  const bool has_token = config.find("authorization") != nullptr ||
                         config.find("bearer_token") != nullptr ||
                         config.find("bearer_token_file") != nullptr;
  check("authorization", has_token && purpose == Purpose::text);
  check("oauth2", config.find("oauth2") != nullptr);
  check("tls_config", config.find("tls_config") != nullptr);
}

}  // namespace

bool is_service_discovery(std::string_view field) {
  return field == "static_configs" || find_mechanism(field) != nullptr;
}

void convert_service_discovery(const DiscoveryInput& input, SourceReader& reader,
                               std::vector<Component>& components, TargetList& targets) {
  for (const Mechanism& mechanism : mechanisms()) {
    const YamlNode* configs = input.scrape_config.find(field_of(mechanism));
    if (configs == nullptr || !is_convertible(mechanism, input.purpose)) continue;
    const std::string name = fmt::format("discovery.{}", mechanism.name);
    const Schema* schema = find_arguments(input.catalogue, name);
    if (schema == nullptr) {
      reader.refuse(fmt::format("this program has no {}", name));
      continue;
    }
    size_t count = 0;
    for (const YamlNode& config : reader.items(configs, mechanism.type)) {
      Component component = convert_one(mechanism, config, *schema, reader);
      component.arguments.label = numbered_label(input.label, count++);
      targets.add(component.id() + ".targets");
      components.push_back(std::move(component));
    }
  }
}

void check_service_discovery(const YamlNode& scrape_config, Purpose purpose,
                             Diagnostics& diagnostics) {
  for (const Mechanism& mechanism : mechanisms()) {
    const YamlNode* configs = scrape_config.find(field_of(mechanism));
    if (configs == nullptr) continue;
    for (const YamlNode& config : configs->items) {
      if (!is_convertible(mechanism, purpose)) {
        diagnostics.add_unsupported(fmt::format("{} service discovery", mechanism.name),
                                    config.line);
        continue;
      }
      if (mechanism.name == "digitalocean") check_digitalocean(config, purpose, diagnostics);
      if (mechanism.has_http_client) check_http_client(config, diagnostics);
    }
  }
}

}  // namespace alloy::convert::prometheus

#include "convert/otelcol/substitutes.h"

#include <algorithm>

#include "base/ascii.h"
#include "base/formats/reserved_headers.h"
#include "base/text.h"
#include "convert/otelcol/kinds.h"
#include "convert/otelcol/settings_reader.h"
#include "convert/otelcol/sources.h"

namespace alloy::convert::otelcol {
namespace {

// Our writers only know a sender's tenant, so other headers must be constant or from a file.
void add_headers(const Substitution& s, const YamlNode& setter, Settings endpoint,
                 YamlNode* tenant_rule) {
  YamlNode files;
  Settings headers = endpoint.at("headers");
  for (const YamlNode& rule : member_or_null(setter, "headers").items) {
    const std::string_view key = rule.text_of("key");
    const std::string_view action = rule.text_of("action");
    const auto is_same = [&](const YamlMember& each) {
      return ascii::lower(each.key) == ascii::lower(key);
    };
    const bool is_tenant = tenant_rule != nullptr && is_tenant_header(key);
    const bool is_there = std::ranges::any_of(headers.node().members, is_same) ||
                          (is_tenant && !tenant_rule->is_null());
    if (action == (is_there ? "insert" : "update")) continue;
    std::erase_if(headers.node().members, is_same);
    std::erase_if(files.members, is_same);
    if (is_tenant) *tenant_rule = {};
    if (action == "delete") continue;
    if (is_tenant && !rule.text_of("from_context").empty() && rule.find("value") == nullptr) {
      *tenant_rule = rule;
      continue;
    }
    if (tenant_rule != nullptr && rule.find("value_file") != nullptr &&
        rule.find("value") == nullptr) {
      copy_setting(rule, "value_file", Settings(files), key);
      copy_setting(rule, "default_value", headers, key);
      headers.set_default(key, "");
      continue;
    }
    if (rule.find("value") == nullptr)
      s.reader.mistake(rule.line, s.what + " can only send headers that have a value");
    copy_setting(rule, "value", headers, key);
  }
  if (!files.members.empty()) endpoint.at("collector_rules").set("header_files", std::move(files));
}

void reshape_writer_tls(Settings tls) {
  tls.use_up("insecure");  // The scheme of the URL decides about TLS.
  for (const std::string_view name : {"min_version", "max_version"})
    if (YamlNode* version = tls.find(name); version != nullptr && version->text.starts_with("1."))
      version->text.replace(0, 2, "TLS1");
  // max_version and the system CA pool only stay if they matter, since not every writer has them.
  if (tls.node().text_of("max_version") == "TLS13") tls.use_up("max_version");
  constexpr std::string_view pool = "include_system_ca_certs_pool";
  if (!tls.node().is_true(pool) || !(tls.has("ca_file") || tls.has("ca_pem"))) tls.use_up(pool);
}

// The Collector's clients use the environment's proxy by default, and Prometheus' only on request.
void use_proxy_of_environment(Settings client) {
  if (client.node().text_of("proxy_url").empty())
    client.set("proxy_from_environment", text_node("true"));
}

// Fills the block with the Collector's retry settings, which Prometheus' own client lacks.
void add_collector_rules(const YamlNode& retry, Settings endpoint) {
  YamlNode node;
  Settings rules(node);
  copy_setting(retry, "enabled", rules, "retry");
  for (const char* name : {"multiplier", "randomization_factor", "max_elapsed_time"})
    copy_setting(retry, name, rules, name);
  endpoint.if_given("tls_config", [&](Settings tls) {
    for (const char* name : {"max_version", "cipher_suites", "include_insecure_cipher_suites",
                             "curve_preferences", "include_system_ca_certs_pool"}) {
      copy_setting(tls.node(), name, rules, name);
      tls.remove(name);
    }
  });
  if (YamlNode* curves = rules.find("curve_preferences")) {
    // OpenSSL 3.0 lacks X25519MLKEM768, and a server can choose another curve.
    if (curves->items.size() > 1)
      std::erase_if(curves->items, [](const auto& each) { return each.text == "X25519MLKEM768"; });
    for (YamlNode& curve : curves->items)
      if (curve.text.starts_with('P')) curve.text.insert(0, "Curve");
  }
  endpoint.set("collector_rules", std::move(node));
}

// Returns an empty text if there is no such extension.
std::string_view type_of_extension(const Substitution& s, const YamlNode& id) {
  const Kind* kind = find_kind(Section::extension, type_of(id.text));
  return kind != nullptr && member_or_null(s.root, "extensions").find(id.text) != nullptr
             ? kind->type
             : "";
}

void add_role(const Substitution& s, const YamlNode& role, Settings sigv4) {
  copy_setting(role, "arn", sigv4, "role_arn");
  if (role.text_of("arn").empty()) return;
  copy_setting(role, "external_id", sigv4, "external_id");
  for (const std::string_view name : {"session_name", "sts_region", "web_identity_token_file"}) {
    if (role.text_of(name).empty()) continue;
    // Grafana Alloy's writer has none of these settings, and ours only takes sts_region with a
    // region.
    const bool has_region = !sigv4.node().text_of("region").empty();
    if (s.wiring == Wiring::as_collector && (name != "sts_region" || has_region)) {
      copy_setting(role, name, sigv4, name);
    } else {
      s.diagnostics.add_ignored(fmt::format("{} for {}", name, s.what), role.find(name)->line);
    }
  }
}

void add_token(const Substitution& s, const YamlNode& bearer, Settings endpoint) {
  const bool has_file = bearer.find("filename") != nullptr;
  const auto& tokens = member_or_null(bearer, "tokens").items;
  const YamlNode* token = tokens.empty() ? bearer.find("token") : &tokens.front();
  const YamlNode& header = member_or_null(bearer, "header");
  const bool is_usual = header.text.empty() || ascii::lower(header.text) == "authorization";
  if (!is_usual && !has_file && token != nullptr && !is_reserved_header(header.text)) {
    const std::string_view scheme = bearer.find("scheme") ? bearer.text_of("scheme") : "Bearer";
    const std::string_view whole = referenced_text(*token);
    const std::string value = fmt::format("{} {}", scheme, whole.empty() ? token->text : whole);
    YamlNode values = list_node({trim(value)}, token->line);
    values.items.front().tag = "!";
    return endpoint.at("http_headers").set(header.text, std::move(values));
  }
  Settings authorization = endpoint.at("authorization");
  copy_setting(bearer, "scheme", authorization, "type");
  copy_setting(bearer, "filename", authorization, "credentials_file");
  if (!has_file && token != nullptr) authorization.set("credentials", *token);
  if (!is_usual)
    s.diagnostics.add(Severity::warning,
                      s.what + " can only send this token in the header Authorization",
                      header.line);
}

// Our writers take no auth handler, so the extension's settings are copied to the endpoint.
void add_credentials(const Substitution& s, const YamlNode& id, Settings endpoint) {
  const YamlNode* extension = member_or_null(s.root, "extensions").find(id.text);
  const std::string_view type = type_of_extension(s, id);
  if (type == "basicauth") {
    endpoint.set("basic_auth", member_or_null(*extension, "client_auth"));
  } else if (type == "bearertokenauth") {
    add_token(s, *extension, endpoint);
  } else if (type == "oauth2client") {
    endpoint.set("oauth2", *extension);
    endpoint.at("oauth2").rename("tls", "tls_config");
  } else if (type == "sigv4auth") {
    copy_setting(*extension, "region", endpoint.at("sigv4"), "region");
    copy_setting(*extension, "service", endpoint.at("sigv4"), "service_name");
    add_role(s, member_or_null(*extension, "assume_role"), endpoint.at("sigv4"));
  } else {
    s.refuse("auth config", id.line);
  }
}

}  // namespace

const YamlNode& member_or_null(const YamlNode& map, std::string_view key) {
  static const YamlNode none;
  const YamlNode* found = map.find(key);
  return found == nullptr ? none : *found;
}

const YamlNode& Substitution::use(const YamlNode& map, std::string_view key) const {
  const YamlNode& value = member_or_null(map, key);
  note_use(value, used);
  return value;
}

YamlNode list_node(std::initializer_list<std::string_view> texts, size_t line) {
  YamlNode list{.kind = YamlNode::Kind::list, .line = line};
  for (const std::string_view text : texts)
    list.items.push_back({.kind = YamlNode::Kind::scalar, .text = std::string(text), .line = line});
  return list;
}

void add_member(Settings map, YamlMember member) {
  map.remove(member.key);
  map.node().members.push_back(std::move(member));
}

void copy_setting(const YamlNode& from, std::string_view name, Settings into,
                  std::string_view ours) {
  if (const YamlNode* given = from.find(name)) into.set(ours, *given);
}

void read_into(const Substitution& s, const YamlNode& settings, Component& component) {
  const Schema* schema = find_arguments(s.catalogue, component.name);
  if (schema == nullptr) return s.reader.refuse("this program has no " + component.name);
  SettingsReader(s.reader, s.diagnostics, s.what, s.find_handler, s.wiring, s.used)
      .read(settings, *schema, component.arguments);
}

bool is_tenant_header(std::string_view name) {
  return ascii::lower(name) == ascii::lower(tenant_header);
}

YamlNode writer_endpoint(const Substitution& s, YamlNode* tenant_rule) {
  if (s.settings.text_of("endpoint").empty())
    s.reader.mistake(s.settings.line, s.what + ": endpoint is missing");
  YamlNode node{.line = s.settings.line};
  Settings endpoint(node, s.used);
  copy_setting(s.settings, "endpoint", endpoint, "url");
  copy_setting(s.settings, "timeout", endpoint, "remote_timeout");
  copy_setting(s.settings, "tls", endpoint, "tls_config");
  copy_setting(s.settings, "proxy_url", endpoint, "proxy_url");
  if (const YamlNode& headers = s.use(s.settings, "headers"); !headers.is_null())
    endpoint.set("headers", as_map_of_texts(headers));
  endpoint.if_given("tls_config", reshape_writer_tls);
  const YamlNode& retry = member_or_null(s.settings, "retry_on_failure");
  if (tenant_rule != nullptr) {
    add_collector_rules(retry, endpoint);
  } else if (const YamlNode& enabled = s.use(retry, "enabled"); enabled.boolean() == false) {
    s.diagnostics.add_ignored("retry_on_failure.enabled", enabled.line);
  }
  const YamlNode* id = s.settings.find("auth");
  if (id != nullptr) note_use(*id, s.used);
  if (id != nullptr && type_of_extension(s, *id) == "headerssetter") {
    const YamlNode& setter = *s.root.find("extensions")->find(id->text);
    add_headers(s, setter, endpoint, tenant_rule);
    id = setter.find("additional_auth");
  }
  if (id != nullptr) add_credentials(s, *id, endpoint);
  if (s.wiring == Wiring::as_collector) {
    use_proxy_of_environment(endpoint);
    endpoint.if_given("oauth2", use_proxy_of_environment);
  }
  return node;
}

}  // namespace alloy::convert::otelcol

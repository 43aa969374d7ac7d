#include "convert/agent/remote_write_name.h"

#include <algorithm>
#include <span>
#include <vector>

#include <fmt/format.h>

#include "convert/source_fields.h"
#include "text/digest.h"

namespace alloy::convert::agent {
namespace {

// Writes a text as Go's encoder does, which also escapes characters that are special in HTML.
std::string json_text(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (c == '\n') {
      out += "\\n";
    } else if (c == '\t') {
      out += "\\t";
    } else if (c == '<' || c == '>' || c == '&' || static_cast<unsigned char>(c) < 0x20) {
      out += fmt::format("\\u{:04x}", static_cast<unsigned char>(c));
    } else {
      out += c;
    }
  }
  return out + '"';
}

// Formats a duration in the units of Prometheus: 90 s becomes "1m30s".
std::string duration_text(std::string_view text) {
  const auto duration = parse_any_duration(text);
  if (!duration) return std::string(text);
  struct Unit {
    std::string_view name;
    Duration length;
    bool must_fit;  // The unit is only used if it leaves no remainder.
  };
  constexpr Unit units[] = {{"y", 365 * 24h, true}, {"w", 7 * 24h, true}, {"d", 24h, true},
                            {"h", 1h, false},       {"m", 1min, false},   {"s", 1s, false},
                            {"ms", 1ms, false}};
  Duration rest = *duration;
  std::string out;
  for (const Unit& unit : units) {
    if (unit.must_fit && rest % unit.length != Duration::zero()) continue;
    if (const auto count = rest / unit.length; count > 0)
      out += fmt::format("{}{}", count, unit.name);
    rest %= unit.length;
  }
  return out.empty() ? "0s" : out;
}

class JsonObject {
 public:
  void add(std::string_view name, std::string_view value) {
    text_ += fmt::format("{}\"{}\":{}", text_.empty() ? "" : ",", name, value);
  }
  std::string text() const { return "{" + text_ + "}"; }

 private:
  std::string text_;
};

enum class Type : unsigned char { text, secret, boolean, number, duration, list };

struct Member {
  std::string_view source;
  std::string_view name;
  Type type;
  std::string_view otherwise = {};  // The value if nothing is set; empty means to omit it.
};

std::string encode(const YamlNode& node, Type type) {
  switch (type) {
    case Type::text:
      return json_text(node.text);
    case Type::secret:
      return json_text("<secret>");
    case Type::boolean:
      return node.boolean() == true ? "true" : "false";
    case Type::number:
      return node.text;
    case Type::duration:
      return json_text(duration_text(node.text));
    case Type::list:
      break;
  }
  std::string list;
  for (const YamlNode& item : node.items) list += (list.empty() ? "" : ",") + json_text(item.text);
  return "[" + list + "]";
}

void add_members(JsonObject& out, const YamlNode* map, std::span<const Member> members) {
  for (const Member& member : members) {
    const YamlNode* given = map == nullptr ? nullptr : map->find(member.source);
    const bool is_given = given != nullptr && !given->is_null() &&
                          (given->is_list() ? !given->items.empty() : !given->text.empty());
    const bool is_left_out = member.otherwise.empty() && is_given && member.type == Type::boolean &&
                             given->boolean() == false;
    if (is_given && !is_left_out)
      out.add(member.name, encode(*given, member.type));
    else if (!member.otherwise.empty())
      out.add(member.name, member.otherwise);
  }
}

std::string encode_map(const YamlNode& map, std::span<const Member> members) {
  JsonObject out;
  add_members(out, &map, members);
  return out.text();
}

// Encodes a map of strings as JSON with sorted keys: {"a":"b"}.
std::string encode_texts(const YamlNode& map) {
  std::vector<YamlMember> members = map.members;
  std::ranges::sort(members, {}, &YamlMember::key);
  JsonObject out;
  for (const YamlMember& member : members) out.add(member.key, json_text(member.value.text));
  return out.text();
}

constexpr Member basic_auth[] = {{"username", "username", Type::text},
                                 {"username_file", "username_file", Type::text},
                                 {"password", "password", Type::secret},
                                 {"password_file", "password_file", Type::text}};
constexpr Member authorization[] = {{"type", "type", Type::text, "\"Bearer\""},
                                    {"credentials", "credentials", Type::secret},
                                    {"credentials_file", "credentials_file", Type::text}};
constexpr Member bearer[] = {{"bearer_token", "credentials", Type::secret},
                             {"bearer_token_file", "credentials_file", Type::text}};
constexpr Member tls[] = {{"ca", "ca", Type::text},
                          {"cert", "cert", Type::text},
                          {"key", "key", Type::secret},
                          {"ca_file", "ca_file", Type::text},
                          {"cert_file", "cert_file", Type::text},
                          {"key_file", "key_file", Type::text},
                          {"server_name", "server_name", Type::text},
                          {"insecure_skip_verify", "insecure_skip_verify", Type::boolean, "false"},
                          {"min_version", "min_version", Type::text},
                          {"max_version", "max_version", Type::text}};
constexpr Member oauth2[] = {{"client_id", "client_id", Type::text},
                             {"client_secret", "client_secret", Type::secret},
                             {"client_secret_file", "client_secret_file", Type::text},
                             {"scopes", "scopes", Type::list},
                             {"token_url", "token_url", Type::text}};
constexpr Member proxy[] = {{"proxy_url", "proxy_url", Type::text, "null"},
                            {"no_proxy", "no_proxy", Type::text},
                            {"proxy_from_environment", "proxy_from_environment", Type::boolean}};

std::string encode_oauth2(const YamlNode& config) {
  JsonObject out;
  add_members(out, &config, oauth2);
  if (const YamlNode* parameters = config.find("endpoint_params"))
    out.add("endpoint_params", encode_texts(*parameters));
  const YamlNode* tls_config = config.find("tls_config");
  out.add("TLSConfig", encode_map(tls_config == nullptr ? YamlNode() : *tls_config, tls));
  add_members(out, &config, proxy);
  return out.text();
}

std::string encode_client(const YamlNode& config) {
  JsonObject out;
  if (const YamlNode* basic = config.find("basic_auth"))
    out.add("basic_auth", encode_map(*basic, basic_auth));
  if (const YamlNode* given = config.find("authorization")) {
    out.add("authorization", encode_map(*given, authorization));
  } else if (config.find("bearer_token") != nullptr ||
             config.find("bearer_token_file") != nullptr) {
    JsonObject token;
    token.add("type", "\"Bearer\"");
    add_members(token, &config, bearer);
    out.add("authorization", token.text());
  }
  if (const YamlNode* given = config.find("oauth2")) out.add("oauth2", encode_oauth2(*given));
  const YamlNode* tls_config = config.find("tls_config");
  out.add("tls_config", encode_map(tls_config == nullptr ? YamlNode() : *tls_config, tls));
  constexpr Member switches[] = {{"follow_redirects", "follow_redirects", Type::boolean, "true"},
                                 {"enable_http2", "enable_http2", Type::boolean, "false"}};
  add_members(out, &config, switches);
  add_members(out, &config, proxy);
  return out.text();
}

std::string encode_rules(const YamlNode* rules) {
  if (rules == nullptr || !rules->is_list()) return "null";
  constexpr Member members[] = {{"source_labels", "source_labels", Type::list},
                                {"separator", "separator", Type::text, "\";\""},
                                {"regex", "regex", Type::text, "\"(.*)\""},
                                {"modulus", "modulus", Type::number},
                                {"target_label", "target_label", Type::text},
                                {"replacement", "replacement", Type::text, "\"$1\""},
                                {"action", "action", Type::text, "\"replace\""}};
  std::string list;
  for (const YamlNode& rule : rules->items)
    list += (list.empty() ? "" : ",") + encode_map(rule, members);
  return "[" + list + "]";
}

constexpr Member queue[] = {{"capacity", "Capacity", Type::number, "10000"},
                            {"max_shards", "MaxShards", Type::number, "50"},
                            {"min_shards", "MinShards", Type::number, "1"},
                            {"max_samples_per_send", "MaxSamplesPerSend", Type::number, "2000"},
                            {"batch_send_deadline", "BatchSendDeadline", Type::duration, "\"5s\""},
                            {"min_backoff", "MinBackoff", Type::duration, "\"30ms\""},
                            {"max_backoff", "MaxBackoff", Type::duration, "\"5s\""},
                            {"retry_on_http_429", "RetryOnRateLimit", Type::boolean, "true"},
                            {"sample_age_limit", "SampleAgeLimit", Type::duration, "\"0s\""}};
constexpr Member metadata[] = {{"send", "Send", Type::boolean, "true"},
                               {"send_interval", "SendInterval", Type::duration, "\"1m\""},
                               {"max_samples_per_send", "MaxSamplesPerSend", Type::number, "2000"}};
constexpr Member sigv4[] = {{"region", "Region", Type::text, "\"\""},
                            {"access_key", "AccessKey", Type::text, "\"\""},
                            {"secret_key", "SecretKey", Type::secret, "\"\""},
                            {"profile", "Profile", Type::text, "\"\""},
                            {"role_arn", "RoleARN", Type::text, "\"\""},
                            {"external_id", "ExternalID", Type::text, "\"\""},
                            {"use_fips_sts_endpoint", "UseFIPSSTSEndpoint", Type::boolean, "false"},
                            {"service_name", "ServiceName", Type::text, "\"\""}};
constexpr Member google_iam[] = {{"credentials_file", "CredentialsFile", Type::text, "\"\""}};

// Returns "null" if the map isn't there, like a nil pointer in Go.
std::string encode_optional(const YamlNode& config, std::string_view name,
                            std::span<const Member> members) {
  const YamlNode* given = config.find(name);
  return given == nullptr || given->is_null() ? "null" : encode_map(*given, members);
}

std::string encode_azure(const YamlNode& config) {
  constexpr Member client_id = {"client_id", "ClientID", Type::text, "\"\""};
  constexpr Member tenant_id = {"tenant_id", "TenantID", Type::text, "\"\""};
  constexpr Member managed[] = {client_id};
  constexpr Member workload[] = {client_id,
                                 tenant_id,
                                 {"token_file_path", "TokenFilePath", Type::text,
                                  "\"/var/run/secrets/azure/tokens/azure-identity-token\""}};
  constexpr Member oauth[] = {
      client_id, {"client_secret", "ClientSecret", Type::secret, "\"\""}, tenant_id};
  constexpr Member sdk[] = {tenant_id};
  constexpr Member certificate[] = {
      client_id,
      tenant_id,
      {"certificate_path", "CertificatePath", Type::text, "\"\""},
      {"certificate_key_path", "CertificateKeyPath", Type::text, "\"\""},
      {"certificate_password", "CertificatePassword", Type::secret, "\"\""},
      {"send_certificate_chain", "SendCertificateChain", Type::boolean, "false"}};
  constexpr Member rest[] = {{"cloud", "Cloud", Type::text, "\"AzurePublic\""},
                             {"scope", "Scope", Type::text, "\"\""}};
  JsonObject out;
  out.add("ManagedIdentity", encode_optional(config, "managed_identity", managed));
  out.add("WorkloadIdentity", encode_optional(config, "workload_identity", workload));
  out.add("OAuth", encode_optional(config, "oauth", oauth));
  out.add("SDK", encode_optional(config, "sdk", sdk));
  out.add("Certificate", encode_optional(config, "certificate", certificate));
  add_members(out, &config, rest);
  return out.text();
}

std::string encode_config(const YamlNode& config) {
  const auto part = [&](std::string_view name, std::span<const Member> members) {
    const YamlNode* given = config.find(name);
    return encode_map(given == nullptr ? YamlNode() : *given, members);
  };
  JsonObject out;
  constexpr Member first[] = {{"url", "URL", Type::text, "null"},
                              {"remote_timeout", "RemoteTimeout", Type::duration, "\"30s\""}};
  add_members(out, &config, first);
  const YamlNode* headers = config.find("headers");
  out.add("Headers", headers == nullptr ? "null" : encode_texts(*headers));
  out.add("WriteRelabelConfigs", encode_rules(config.find("write_relabel_configs")));
  constexpr Member switches[] = {
      {"name", "Name", Type::text, "\"\""},
      {"send_exemplars", "SendExemplars", Type::boolean, "true"},
      {"send_native_histograms", "SendNativeHistograms", Type::boolean, "false"},
      {"round_robin_dns", "RoundRobinDNS", Type::boolean, "false"},
      {"protobuf_message", "ProtobufMessage", Type::text, "\"prometheus.WriteRequest\""}};
  add_members(out, &config, switches);
  out.add("HTTPClientConfig", encode_client(config));
  out.add("QueueConfig", part("queue_config", queue));
  out.add("MetadataConfig", part("metadata_config", metadata));
  out.add("SigV4Config", encode_optional(config, "sigv4", sigv4));
  const YamlNode* azure = config.find("azuread");
  out.add("AzureADConfig", azure == nullptr || azure->is_null() ? "null" : encode_azure(*azure));
  out.add("GoogleIAMConfig", encode_optional(config, "google_iam", google_iam));
  return out.text();
}

}  // namespace

std::string remote_write_name(std::string_view instance, const YamlNode& config) {
  constexpr size_t digits = 6;
  return fmt::format("{}-{}", instance, md5_hex(encode_config(config)).substr(0, digits));
}

}  // namespace alloy::convert::agent

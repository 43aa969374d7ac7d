#include "components/otelcol/exporter/datadog/span_names.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/formats/cut_at_character.h"
#include "base/text.h"
#include "components/otelcol/exporter/datadog/span.h"

namespace alloy::otelcol::exporter_datadog {
namespace {

constexpr uint32_t kind_server = 2;
constexpr uint32_t kind_client = 3;

std::string joined(std::string first, const std::string& second) {
  return second.empty() ? std::move(first) : std::move(first) + " " + second;
}

// Returns the name of an operation as it was before the conventions defined one.
std::string operation_by_kind(const SpanLookup& lookup, const otlp::Scope& scope,
                              const TraceArguments& arguments) {
  std::string name = lookup.get({"operation.name"});
  if (name.empty() && arguments.span_name_as_resource_name) name = lookup.span().name;
  if (name.empty()) {
    name = fmt::format("{}.{}", scope.name.empty() ? "opentelemetry" : scope.name,
                       kind_name(lookup.span().kind));
  }
  const auto other = arguments.span_name_remappings.find(name);
  if (other != arguments.span_name_remappings.end()) name = other->second;
  std::string clean;
  for (const char c : name) {
    const bool is_letter = std::isalpha(static_cast<unsigned char>(c)) != 0;
    const bool is_usual = is_letter || std::isdigit(static_cast<unsigned char>(c)) || c == '.';
    if (clean.empty() && !is_letter) continue;
    if (is_usual) {
      clean += c;
    } else if (clean.back() != '_') {
      clean += '_';
    }
  }
  while (clean.ends_with('_')) clean.pop_back();
  return clean.empty() ? "unnamed_operation" : clean.substr(0, 100);
}

}  // namespace

std::string SpanLookup::get(std::initializer_list<std::string_view> names) const {
  for (const std::string_view name : names) {
    const otlp::AnyValue* value = span_.attributes.find(name);
    if (value == nullptr) continue;
    if (std::string text = value->to_text(); !text.empty()) return text;
  }
  for (const std::string_view name : names) {
    const auto found = resource_.by_key.find(name);
    if (found == resource_.by_key.end()) continue;
    if (std::string text = found->second->to_text(); !text.empty()) return text;
  }
  return {};
}

std::string_view kind_name(uint32_t kind) {
  constexpr std::array<std::string_view, 6> names = {"unspecified", "internal", "server",
                                                     "client",      "producer", "consumer"};
  return names[kind < names.size() ? kind : 0];
}

std::string operation_name(const SpanLookup& lookup, const otlp::Scope& scope,
                           const TraceArguments& arguments) {
  if (arguments.span_name_as_resource_name || !arguments.span_name_remappings.empty()) {
    return operation_by_kind(lookup, scope, arguments);
  }
  const auto tag = [&](std::string_view name) { return normalized_tag(lookup.get({name})); };
  if (std::string name = tag("operation.name"); !name.empty()) return name;
  const bool is_client = lookup.span().kind == kind_client;
  const bool is_server = lookup.span().kind == kind_server;
  const std::string_view side = is_server ? "server" : "client";
  if (is_client || is_server) {
    if (!lookup.get({"http.request.method", "http.method"}).empty()) {
      return fmt::format("http.{}.request", side);
    }
  }
  if (const std::string system = tag("db.system"); is_client && !system.empty()) {
    return system + ".query";
  }
  const std::string system = tag("messaging.system");
  const std::string operation = tag("messaging.operation");
  if (!system.empty() && !operation.empty() && lookup.span().kind >= kind_server) {
    return system + "." + operation;
  }
  if (const std::string rpc = tag("rpc.system"); !rpc.empty() && (is_client || is_server)) {
    const std::string service = tag("rpc.service");
    if (rpc == "aws-api" && is_client) {
      return fmt::format("aws.{}.request", service.empty() ? "client" : service);
    }
    return fmt::format("{}.{}.request", rpc, side);
  }
  const std::string provider = tag("faas.invoked_provider");
  const std::string invoked = tag("faas.invoked_name");
  if (is_client && !provider.empty() && !invoked.empty()) {
    return fmt::format("{}.{}.invoke", provider, invoked);
  }
  if (const std::string trigger = tag("faas.trigger"); is_server && !trigger.empty()) {
    return trigger + ".invoke";
  }
  if (!tag("graphql.operation.type").empty()) return "graphql.server.request";
  if (is_client || is_server) {
    const std::string protocol = tag("network.protocol.name");
    return fmt::format("{}{}{}.request", protocol, protocol.empty() ? "" : ".", side);
  }
  // OpenTelemetry writes the kind with a capital letter.
  std::string kind(lookup.span().kind == 0 ? "internal" : kind_name(lookup.span().kind));
  kind.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(kind.front())));
  return kind;
}

std::string resource_name(const SpanLookup& lookup, const TraceArguments& arguments) {
  const bool is_by_convention =
      !arguments.span_name_as_resource_name && arguments.span_name_remappings.empty();
  std::string name = lookup.get({"resource.name"});
  if (!name.empty()) return std::string(cut_at_character(name, resource_length_max));
  if (std::string method = lookup.get({"http.request.method", "http.method"}); !method.empty()) {
    if (method == "_OTHER") method = "HTTP";
    const bool has_route = !is_by_convention || lookup.span().kind == kind_server;
    name = joined(method, has_route ? lookup.get({"http.route"}) : "");
  } else if (std::string operation = lookup.get({"messaging.operation"}); !operation.empty()) {
    name = joined(operation, lookup.get({"messaging.destination", "messaging.destination.name"}));
  } else if (std::string call = lookup.get({"rpc.method"}); !call.empty()) {
    name = joined(call, lookup.get({"rpc.service"}));
  } else if (std::string query = lookup.get({"graphql.operation.type"}); !query.empty()) {
    name = joined(query, lookup.get({"graphql.operation.name"}));
  } else if (is_by_convention && !lookup.get({"db.system"}).empty()) {
    name = lookup.get({"db.statement", "db.query.text"});
  }
  if (name.empty()) name = lookup.span().name;
  return std::string(cut_at_character(name, resource_length_max));
}

std::string span_type(const SpanLookup& lookup) {
  if (std::string type = lookup.get({"span.type"}); !type.empty()) return type;
  if (lookup.span().kind == kind_server) return "web";
  if (lookup.span().kind != kind_client) return "custom";
  const std::string system = normalized_tag(lookup.get({"db.system"}));
  if (system.empty()) return "http";
  constexpr std::array<std::string_view, 6> own = {"cassandra", "redis",         "memcached",
                                                   "mongodb",   "elasticsearch", "opensearch"};
  if (std::ranges::find(own, system) != own.end()) return system;
  constexpr std::array<std::string_view, 9> others = {
      "hive", "hbase", "neo4j", "couchbase", "couchdb", "cosmosdb", "dynamodb", "geode", "db"};
  return std::ranges::find(others, system) != others.end() ? "db" : "sql";
}

std::string without_literals(std::string_view sql) {
  std::string out;
  const auto is_word = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_';
  };
  for (size_t i = 0; i < sql.size();) {
    const char c = sql[i];
    if (c == '\'') {
      // Two quotes stand for one, and so does one behind a backslash.
      for (++i; i < sql.size(); ++i) {
        if (sql[i] == '\\') {
          ++i;
        } else if (sql[i] == '\'' && !sql.substr(i + 1).starts_with('\'')) {
          break;
        } else if (sql[i] == '\'') {
          ++i;
        }
      }
      ++i;
      out += '?';
    } else if (std::isdigit(static_cast<unsigned char>(c)) &&
               (out.empty() || !is_word(out.back()))) {
      while (i < sql.size() && (is_word(sql[i]) || sql[i] == '.')) ++i;
      out += '?';
    } else if (sql.substr(i).starts_with("--")) {
      i = std::min(sql.find('\n', i), sql.size());
    } else if (sql.substr(i).starts_with("/*")) {
      const size_t end = sql.find("*/", i + 2);
      i = end == std::string_view::npos ? sql.size() : end + 2;
    } else if (std::isspace(static_cast<unsigned char>(c))) {
      if (!out.empty() && out.back() != ' ') out += ' ';
      ++i;
    } else {
      out += c;
      ++i;
    }
  }
  return std::string(trim(out));
}

}  // namespace alloy::otelcol::exporter_datadog

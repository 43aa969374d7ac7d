#include "convert/otelcol/missing_guards.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/text.h"
#include "schema/find_field.h"

namespace alloy::convert::otelcol {
namespace {

std::vector<const Field*> flat_fields(std::span<const Field> fields) {
  std::vector<const Field*> flat;
  for (const Field& field : fields) {
    if (field.kind != FieldKind::inlined) flat.push_back(&field);
    std::ranges::copy(flat_fields(field.inlined_fields), std::back_inserter(flat));
  }
  return flat;
}

// The Collector has some levels that our blocks lack, such as `protocols`.
const YamlNode* find_at_any_depth(const YamlNode& node, std::string_view key) {
  if (const YamlNode* found = node.find(key)) return found;
  for (const YamlMember& member : node.members)
    if (const YamlNode* found = find_at_any_depth(member.value, key)) return found;
  return nullptr;
}

bool is_empty_reference(const YamlNode* node) {
  return node != nullptr && node->tag == empty_reference_tag;
}

bool has_lost_base(const YamlNode* node) { return node != nullptr && node->tag == lost_base_tag; }

bool has_lost_tls(const YamlNode& server) {
  const YamlNode* const tls = find_at_any_depth(server, "tls");
  if (has_lost_base(tls)) return !has_lost_base(&server) && tls->find("client_ca_file") == nullptr;
  return is_empty_reference(tls) || (tls != nullptr && tls->tag == referenced_null_tag);
}

bool mentions(const YamlNode& node, std::string_view id) {
  return node.text == id ||
         std::ranges::any_of(node.items, [&](const auto& item) { return mentions(item, id); }) ||
         std::ranges::any_of(node.members,
                             [&](const auto& member) { return mentions(member.value, id); });
}

// Returns the id of an authenticator that runs although no component names it, or an empty text.
std::string find_idle_authenticator(const YamlNode& root,
                                    const CollectorConverter::Origins& origins) {
  for (const auto& [ours, origin] : origins) {
    const auto uses_it = [&](const YamlMember& section) {
      return section.key != "service" && mentions(section.value, origin.second);
    };
    const bool serves_servers =
        (ours.starts_with("otelcol.auth.basic.") &&
         root.find("extensions")->find(origin.second)->find("htpasswd") != nullptr) ||
        ours.starts_with("otelcol.auth.bearer.");
    if (serves_servers && std::ranges::none_of(root.members, uses_it)) return origin.second;
  }
  return "";
}

struct DraftedBlock {
  std::string name;  // "receiver/otlp: http"
  std::string kind;  // "otelcol.receiver.otlp: http"
  const Schema& schema;
  Draft& draft;
  const YamlNode& settings;

  std::vector<DraftedBlock> inner_blocks() const {
    std::vector<DraftedBlock> blocks;
    for (const Field* field : flat_fields(schema.fields)) {
      const Schema* inside = field->kind == FieldKind::block ? schema_inside(*field) : nullptr;
      if (inside == nullptr || !draft.has(field->name)) continue;
      const YamlNode* own = find_at_any_depth(settings, field->name);
      blocks.push_back({fmt::format("{}: {}", name, field->name),
                        fmt::format("{}: {}", kind, field->name), *inside, draft.block(field->name),
                        own != nullptr ? *own : settings});
    }
    return blocks;
  }

  bool is_server() const {
    return std::ranges::any_of(flat_fields(schema.fields), &Field::is_listening_address);
  }

  // Returns a name that a server keeps when it is renamed, or an empty text if any port will do.
  std::string port_name() const {
    for (const Field* field : flat_fields(schema.fields)) {
      const Value address = field->is_listening_address ? draft.value(field->name) : Value();
      if (!address.is_string()) continue;
      const std::string port(address.as_string().substr(address.as_string().rfind(':') + 1));
      return port == "0" ? "" : "port " + port;
    }
    return "default port of " + kind;
  }

  // A literal without a value keeps nobody out, so it is no guard.
  bool has_guard(const Field& field) const {
    const auto* const entry = field.is_guard ? std::as_const(draft).find(field.name) : nullptr;
    if (entry == nullptr) return false;
    if (const auto* code = std::get_if<Expression>(&entry->content)) return code->text != "null";
    const Value value = draft.value(field.name);
    return !value.is_string() || !value.as_string().empty();
  }

  void add_guards(GuardNames& names) const {
    for (const Field* field : flat_fields(schema.fields))
      if (has_guard(*field)) names.insert(fmt::format("{}: {}", name, field->name));
    for (const DraftedBlock& inner : inner_blocks()) inner.add_guards(names);
  }
};

// Returns the guards of all servers in a block, by the names of the servers and by their ports.
GuardNames guards_of_servers(const DraftedBlock& block) {
  GuardNames names;
  if (!block.is_server()) {
    for (const DraftedBlock& inner : block.inner_blocks()) names.merge(guards_of_servers(inner));
    return names;
  }
  if (!find_field(block.schema, nullptr, "tls")) return names;
  block.add_guards(names);
  if (const std::string port = block.port_name(); !port.empty())
    DraftedBlock{port, block.kind, block.schema, block.draft, block.settings}.add_guards(names);
  return names;
}

struct ServerReview {
  MergedSources& sources;
  std::string idle_authenticator;
  GuardNames guards = {};  // These are of all servers: two on other hosts may share a port.

  // Returns an empty text if the server may run as it is written.
  std::string reason_to_shut(const DraftedBlock& server) {
    GuardNames own;
    server.add_guards(own);
    // The settings of Cloudflare's server are below `logs`.
    const bool is_incomplete =
        has_lost_base(&server.settings) || has_lost_base(server.settings.find("logs"));
    if (is_empty_reference(&server.settings) || (is_incomplete && own.empty()) ||
        has_lost_tls(server.settings))
      return "a reference for a whole section is empty";
    if (!sources.has_unfinished_source) return "";
    for (const std::string& prefix : {server.name + ": ", server.port_name() + ": "}) {
      for (const std::string& former : sources.former_guards)
        if (former.starts_with(prefix) && !guards.contains(former))
          return fmt::format("a source {} and {} is gone",
                             sources.has_empty_source ? "is empty" : "ends without a value",
                             former.substr(prefix.size()));
    }
    if (!sources.has_empty_source || idle_authenticator.empty() || !own.empty() ||
        !server.name.starts_with("receiver/") || !find_field(server.schema, nullptr, "auth"))
      return "";
    return fmt::format("a source is empty and nothing uses {}", idle_authenticator);
  }

  // Returns false if a server can only be shut by leaving its receiver out.
  bool review(const DraftedBlock& block) {
    if (!block.is_server()) {
      return std::ranges::all_of(block.inner_blocks(),
                                 [&](const DraftedBlock& inner) { return review(inner); });
    }
    // Every server that can have a guard can have TLS.
    const std::string reason =
        find_field(block.schema, nullptr, "tls") ? reason_to_shut(block) : "";
    if (reason.empty()) return true;
    sources.diagnostics.add(
        Severity::warning,
        fmt::format("{} refuses every client, because {}; write {{}} for what is meant to be empty",
                    block.name, reason),
        block.settings.line);
    const std::vector<const Field*> fields = flat_fields(block.schema.fields);
    const auto guard = std::ranges::find_if(fields, &Field::is_guard);
    if (guard == fields.end()) return false;
    if (has_lost_tls(block.settings)) block.draft.remove("tls");
    block.draft.set((*guard)->name, Expression{R"(encoding.from_json("null"))"});
    return true;
  }
};

bool is_or_has_guard(std::string_view key, const YamlNode& value) {
  constexpr std::string_view keys[] = {"auth", "authenticator", "client_ca_file", "secret"};
  if (contains(keys, key) && !value.is_null()) return true;
  return std::ranges::any_of(value.members, [](const YamlMember& member) {
    return is_or_has_guard(member.key, member.value);
  });
}

// The tree doesn't tell a bare key from one with a written `null`.
bool ends_in_bare_key(std::string_view text) {
  std::string_view last;
  for (const std::string_view line : split(text, '\n')) {
    const std::string_view content =
        trim(line.substr(0, std::min(line.find(" #"), line.find("\t#"))));
    if (!content.empty() && !content.starts_with('#') && content != "..." && content != "---")
      last = content;
  }
  return last.ends_with(':');
}

size_t shut_at_last_key(const YamlNode& earlier, YamlNode& source) {
  if (source.members.empty()) return 0;
  YamlMember& last = source.members.back();
  nest_path(last);
  const YamlNode* const before = earlier.find(last.key);
  // The `auth` of an exporter lets nobody in.
  if (before == nullptr || last.key == "exporters") return 0;
  if (!last.value.is_null()) return shut_at_last_key(*before, last.value);
  if (!is_or_has_guard(last.key, *before)) return 0;
  // An empty reference for `auth` would be an error, and earlier releases load this text.
  if (last.key == "auth")
    source.tag = lost_base_tag;
  else
    last.value.tag = empty_reference_tag;
  return last.line;
}

}  // namespace

size_t shut_if_end_erases_guard(const YamlNode& earlier, std::string_view text, YamlNode& source) {
  return ends_in_bare_key(text) ? shut_at_last_key(earlier, source) : 0;
}

GuardNames shut_where_guards_are_missing(std::vector<Component>& components,
                                         const CollectorConverter::Origins& origins,
                                         Catalogue catalogue, MergedSources& sources) {
  ServerReview servers{sources, find_idle_authenticator(sources.root, origins)};
  std::vector<std::pair<std::string, DraftedBlock>> blocks;  // Each has the id of its component.
  for (Component& component : components) {
    const auto origin = origins.find(component.id());
    const Schema* schema = find_arguments(catalogue, component.name);
    if (origin == origins.end() || schema == nullptr) continue;
    const auto& [section, id] = origin->second;
    const DraftedBlock block{fmt::format("{}/{}", name_of(section), id), component.name, *schema,
                             component.arguments, *sources.root.find(key_of(section))->find(id)};
    servers.guards.merge(guards_of_servers(block));
    blocks.emplace_back(component.id(), block);
  }
  std::set<std::string> left_out;
  for (const auto& [id, block] : blocks)
    if (!servers.review(block)) left_out.insert(id);
  std::erase_if(components, [&](const Component& each) { return left_out.contains(each.id()); });
  if (sources.has_unfinished_source)
    servers.guards.insert(sources.former_guards.begin(), sources.former_guards.end());
  return std::move(servers.guards);
}

}  // namespace alloy::convert::otelcol

#include "convert/otelcol/guards/missing_guards.h"

#include <algorithm>
#include <set>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/ascii.h"
#include "base/contains.h"
#include "base/formats/cut_credential.h"
#include "base/text.h"
#include "convert/otelcol/guards/hollow_credentials.h"
#include "schema/find_field.h"
#include "text/number_text.h"

namespace alloy::convert::otelcol {
namespace {

using GuardNames = std::set<std::string>;

// A remembered authentication setting with this prefix holds the credentials' size, not digests.
constexpr std::string_view credential_bytes_prefix = "credential bytes of ";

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

bool has_reference(const YamlNode& node) {
  return (node.text.starts_with("${") && node.text.ends_with('}')) ||
         std::ranges::any_of(node.members, has_reference, &YamlMember::value);
}

bool find_path_to(const YamlNode& wanted, const YamlNode& node, KeyPath& path) {
  for (const YamlMember& member : node.members) {
    path.push_back(member.key);
    if (&member.value == &wanted || find_path_to(wanted, member.value, path)) return true;
    path.pop_back();
  }
  return false;
}

// An explicit null along the path is deliberate, so the setting doesn't count as omitted.
bool is_left_out(const YamlNode& root, const KeyPath& place) {
  const YamlNode* node = &root;
  for (const std::string& key : place) {
    if (node->is_null()) return false;
    node = node->find(key);
    if (node == nullptr) return true;
  }
  return false;
}

void add_guards_below(const YamlNode& node, const std::string& prefix, KnownGuards& guards) {
  constexpr std::string_view keys[] = {"auth", "client_ca_file", "client_ca_pem", "secret"};
  if (prefix.size() > key_path_bytes_max) return;
  for (const YamlMember& member : node.members) {
    if (!contains(keys, member.key))
      add_guards_below(member.value, prefix + member.key + ": ", guards);
    else if (member.value.is_map() || !member.value.text.empty())
      guards.emplace(prefix + member.key, "");
  }
}

struct DraftedBlock {
  std::string name;  // The Collector's name, such as "receiver/otlp: http".
  std::string kind;  // Our name, such as "otelcol.receiver.otlp: http".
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

  // Returns a name for a server by its port, which survives a rename; empty if any port will do.
  std::string port_name() const {
    for (const Field* field : flat_fields(schema.fields)) {
      const Value address = field->is_listening_address ? draft.value(field->name) : Value();
      if (!address.is_string()) continue;
      const std::string port(address.as_string().substr(address.as_string().rfind(':') + 1));
      return port == "0" ? "" : "port " + port;
    }
    return "default port of " + kind;
  }

  // An empty literal protects nothing, so it doesn't count as an authentication setting.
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

// Returns the authentication settings of all servers in a block, by server name and by port.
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
  // The access settings of all servers, since two on different hosts may share a port.
  KnownGuards guards = {};
  GuardNames removed = {};  // Authentication settings that were removed on purpose.
  bool has_shut = false;
  std::set<std::string> handlers = {};  // Servers use these authenticators.

  // A file may end within a credential, and anybody can guess its first letters. Many editors write
  // no last line end either, so it only counts as cut if the credentials have become shorter.
  void refuse_cut_credential(const DraftedBlock& block) {
    const std::string credentials = credentials_in(block.draft);
    const std::string name = std::string(credential_bytes_prefix) + block.name;
    const auto former = sources.former_guards.find(name);
    for (const auto& [reference, file] : sources.referenced_files)
      if (file.bytes > 0)
        guards.try_emplace(std::string(credential_bytes_prefix) + reference,
                           std::to_string(file.bytes));
    // With leading zeros, the texts compare like the numbers.
    const std::string bytes = fmt::format("{:010}", credentials.size());
    const bool is_empty = trim(credentials).empty();
    if (!is_empty) guards[name] = bytes;
    if (former == sources.former_guards.end()) return;
    const bool has_shrunk = bytes < former->second;
    if (is_empty) guards[name] = former->second;
    const auto refuse = [&](std::string_view file, const auto& is_cut) {
      HollowLines cut;
      for (const std::string_view line : split(credentials, '\n'))
        if (!line.empty() && is_cut(line)) cut.emplace(line, HollowPart::all);
      if (!drop_hollow_credentials(block.draft, cut)) return false;
      guards[name] = former->second;
      sources.diagnostics.add(
          Severity::warning,
          fmt::format("{} refuses a credential that has become shorter, because {} "
                      "may be cut off within it; add a line end",
                      block.name, file),
          block.settings.line);
      return true;
    };
    for (const ConfigText& text : sources.texts)
      refuse(text.name, [&](std::string_view line) {
        return has_shrunk && text.unended_line.ends_with(line);
      });
    for (const auto& [reference, file] : sources.referenced_files) {
      const auto before =
          sources.former_guards.find(std::string(credential_bytes_prefix) + reference);
      if (before == sources.former_guards.end()) continue;
      const auto former_bytes = static_cast<size_t>(parse_integer(before->second).value_or(0));
      const std::string_view end = file.unended_line;
      const auto is_cut = [&](std::string_view line) {
        return (end.ends_with(line) || line.ends_with(end)) &&
               has_shrunk_to_guessable(line, former_bytes, file.bytes, block.draft.has("htpasswd"));
      };
      if (file.bytes == 0 || (!end.empty() && refuse(reference, is_cut)))
        guards[before->first] = before->second;
    }
  }

  void refuse_hollow_credentials(const DraftedBlock& block) {
    refuse_cut_credential(block);
    if (!drop_hollow_credentials(block.draft, sources.hollow_lines)) return;
    sources.diagnostics.add(Severity::warning,
                            block.name +
                                " refuses a credential whose references are all empty; write "
                                "${env:NAME:-} for one that may be empty",
                            block.settings.line);
  }

  // A former security setting only counts as removed on purpose if no file may be cut off before
  // it.
  std::string find_cut_guard(const DraftedBlock& server, GuardNames& gone) const {
    KeyPath path;
    // The settings of Cloudflare's server are below `logs`.
    const YamlNode* const logs = server.settings.find("logs");
    find_path_to(logs != nullptr ? *logs : server.settings, sources.root, path);
    const std::string written = fmt::format("{}", fmt::join(path, ": "));
    for (const std::string& owner : {server.name, server.port_name(), written}) {
      const std::string prefix = owner + ": ";
      for (auto each = sources.former_guards.lower_bound(prefix);
           each != sources.former_guards.end() && each->first.starts_with(prefix); ++each) {
        const std::string guard = each->first.substr(prefix.size());
        if (guards.contains(each->first) || guards.contains(server.name + ": " + guard)) continue;
        KeyPath place = path;
        for (const std::string_view key : split(guard, ':')) place.emplace_back(trim(key));
        if (const ConfigText* cut = find_cut_text(sources.texts, place, each->second))
          return fmt::format(
              "{} is gone, and {} may have been cut off before it; write null to "
              "remove it, or end that text with a line \"...\"",
              guard, cut->name);
        gone.insert(each->first);
        if (owner == written && is_left_out(sources.root, place))
          sources.diagnostics.add(
              Severity::warning,
              fmt::format("a later source replaces the section of {} without its {}; "
                          "write null there if that is meant",
                          server.name, guard),
              server.settings.line);
      }
    }
    return "";
  }

  // Returns why the server must refuse all clients, or "" if it may run as configured.
  std::string reason_to_shut(const DraftedBlock& server, GuardNames& gone) const {
    if (std::string reason = find_cut_guard(server, gone); !reason.empty()) return reason;
    constexpr std::string_view advice = "write {} for what is meant to be empty";
    GuardNames own;
    server.add_guards(own);
    const bool is_incomplete =
        has_lost_base(&server.settings) || has_lost_base(server.settings.find("logs"));
    if (is_empty_reference(&server.settings) || (is_incomplete && own.empty()) ||
        has_lost_tls(server.settings))
      return fmt::format(
          "a reference for its section is empty, or erased by the last key of a "
          "later source; {}",
          advice);
    if (!sources.has_empty_source || !own.empty() || !server.name.starts_with("receiver/"))
      return "";
    if (!idle_authenticator.empty() && find_field(server.schema, nullptr, "auth"))
      return fmt::format("a source is empty and nothing uses {}; {}", idle_authenticator, advice);
    // Nothing tells this from an optional source that is rightly empty, which has to keep working.
    sources.diagnostics.add(
        Severity::warning,
        fmt::format("{} is open to everybody, and an empty source may have been meant to guard "
                    "it; {}",
                    server.name, advice),
        server.settings.line);
    return "";
  }

  // The access settings of missing servers are remembered, since the file may just be truncated.
  KnownGuards guards_to_remember() const {
    KnownGuards all;
    bool keeps_former = has_shut;
    for (const auto& [name, digests] : sources.former_guards) {
      // Security settings named after a section are skipped, since each load finds them again.
      const std::string_view owner = std::string_view(name).substr(0, name.find(": "));
      const size_t slash = owner.find('/');
      if (guards.contains(name) || removed.contains(name) ||
          name.starts_with(credential_bytes_prefix) ||
          (slash == std::string_view::npos && !owner.contains("port ")))
        continue;
      all.emplace(name, digests);
      if (slash == std::string_view::npos) continue;
      const KeyPath component = {fmt::format("{}s", owner.substr(0, slash)),
                                 std::string(owner.substr(slash + 1))};
      keeps_former |= may_be_cut_within(sources.texts, component, digests);
    }
    if (!keeps_former) all.clear();
    all.insert(guards.begin(), guards.end());
    return all;
  }

  // Returns false if a server can only be disabled by omitting its whole receiver.
  bool review(const DraftedBlock& block) {
    if (!block.is_server()) {
      return std::ranges::all_of(block.inner_blocks(),
                                 [&](const DraftedBlock& inner) { return review(inner); });
    }
    refuse_hollow_credentials(block);
    if (const Draft::Entry* const auth = std::as_const(block.draft).find("auth"))
      if (const auto* handler = std::get_if<Expression>(&auth->content))
        handlers.insert(handler->text);
    // Servers are recognised by `tls`, which every block with access control also has.
    GuardNames gone;
    const std::string reason =
        find_field(block.schema, nullptr, "tls") ? reason_to_shut(block, gone) : "";
    // A server that is disabled keeps its former security settings on record for the next load.
    if (reason.empty()) {
      removed.merge(gone);
      return true;
    }
    has_shut = true;
    sources.diagnostics.add(Severity::warning,
                            fmt::format("{} refuses every client, because {}", block.name, reason),
                            block.settings.line);
    const std::vector<const Field*> fields = flat_fields(block.schema.fields);
    const auto guard = std::ranges::find_if(fields, &Field::is_guard);
    if (guard == fields.end()) return false;
    if (has_lost_tls(block.settings)) block.draft.remove("tls");
    block.draft.set((*guard)->name, Expression{R"(encoding.from_json("null"))"});
    return true;
  }
};

}  // namespace

void mark_erasing_end(const YamlNode& earlier, YamlNode& source) {
  if (source.members.empty()) return;
  YamlMember& last =
      source.members[static_cast<size_t>(last_member(source) - source.members.data())];
  nest_path(last);
  const YamlNode* const before = earlier.find(last.key);
  if (before == nullptr || last.key == "auth") return;  // `auth` can't be an empty reference.
  mark_erasing_end(*before, last.value);
  const std::string& text = last.value.text;
  const bool is_half_key = last.value.line > last.line && !text.empty() &&
                           ascii::is_letter(text[0]) && !text.contains('/');
  const bool is_cut =
      last.value.is_null() || is_half_key || (text.starts_with('$') && !text.contains('}'));
  if (is_cut && has_reference(*before)) last.value.tag = empty_reference_tag;
}

void add_written_guards(const YamlNode& tree, const KeyPath& path, KnownGuards& guards) {
  std::string prefix;
  for (const std::string& key : path) prefix += key + ": ";
  add_guards_below(tree, prefix, guards);
}

KnownGuards shut_where_guards_are_missing(std::vector<Component>& components,
                                          const CollectorConverter::Origins& origins,
                                          Catalogue catalogue, MergedSources& sources) {
  ServerReview servers{sources, find_idle_authenticator(sources.root, origins)};
  std::vector<std::pair<std::string, DraftedBlock>> blocks;  // Keyed by component id.
  for (Component& component : components) {
    const auto origin = origins.find(component.id());
    const Schema* schema = find_arguments(catalogue, component.name);
    if (origin == origins.end() || schema == nullptr) continue;
    const auto& [section, id] = origin->second;
    const DraftedBlock block{fmt::format("{}/{}", name_of(section), id), component.name, *schema,
                             component.arguments, *sources.root.find(key_of(section))->find(id)};
    const KeyPath path = {std::string(key_of(section)), id};
    for (const std::string& name : guards_of_servers(block))
      servers.guards[name] += digests_around(sources.texts, path);
    blocks.emplace_back(component.id(), block);
  }
  std::set<std::string> left_out;
  for (const auto& [id, block] : blocks)
    if (!servers.review(block)) left_out.insert(id);
  for (const auto& [id, block] : blocks)
    if (servers.handlers.contains(id + ".handler")) servers.refuse_hollow_credentials(block);
  std::erase_if(components, [&](const Component& each) { return left_out.contains(each.id()); });
  return servers.guards_to_remember();
}

}  // namespace alloy::convert::otelcol

#include "convert/otelcol/joined_totals.h"

#include <algorithm>
#include <set>

#include "base/contains.h"
#include "convert/otelcol/kinds.h"
#include "convert/otelcol/substitutes.h"

namespace alloy::convert::otelcol {
namespace {

// Tells whether the settings, or an authenticator that they name, use the sender's identity.
bool reads_sender(const YamlNode& root, const YamlNode& node, std::set<std::string>& followed) {
  if (node.text.contains("request[") || node.text.contains("otelcol.client.")) return true;
  for (const YamlMember& member : node.members) {
    const std::string& key = member.key;
    const YamlNode& value = member.value;
    // Outside of an authenticator, from_attribute copies an attribute of the data.
    const bool is_source = key == "from_context" ||
                           (key == "from_attribute" && !followed.empty()) ||
                           key == "include_metadata_keys" || key.ends_with("_from_metadata_key");
    if (is_source && !(value.text.empty() && value.items.empty())) return true;
    const bool is_reference =
        (key == "authenticator" || key == "additional_auth") && followed.insert(value.text).second;
    const YamlNode& extensions = member_or_null(root, "extensions");
    if (reads_sender(root, is_reference ? member_or_null(extensions, value.text) : value, followed))
      return true;
  }
  return std::ranges::any_of(
      node.items, [&](const YamlNode& item) { return reads_sender(root, item, followed); });
}

std::set<std::string> readers_in(const YamlNode& root, std::string_view section) {
  std::set<std::string> ids;
  for (const YamlMember& each : member_or_null(root, section).members)
    if (std::set<std::string> followed; reads_sender(root, each.value, followed))
      ids.insert(each.key);
  return ids;
}

bool counts_spans(std::string_view connector) {
  const std::string_view type = find_kind(Section::connector, type_of(connector))->type;
  return type == "spanmetrics" || type == "servicegraph";
}

// The exporters of one pipeline, split by whether they need separate totals per sender.
struct DividedExporters {
  YamlNode apart = list_node({}, 0);
  YamlNode joined = list_node({}, 0);
  bool has_grouping_batch = false;
};

class TotalsJoiner {
 public:
  explicit TotalsJoiner(YamlNode& root)
      : root_(root),
        processors_(readers_in(root, "processors")),
        exporters_(readers_in(root, "exporters")) {
    exporters_.merge(readers_in(root, "connectors"));
  }

  // What a connector needs depends on the connectors behind it, so those are settled first.
  void join_from(const std::string& first) {
    std::vector<std::pair<std::string, bool>> waiting = {{first, false}};
    while (!waiting.empty()) {
      const auto [id, is_due] = waiting.back();
      waiting.pop_back();
      if (is_due) join({id, settings_of(id)->line, *settings_of(id)});
      if (!seen_.insert(id).second || settings_of(id) == nullptr) continue;
      waiting.emplace_back(id, true);
      for (size_t i = 0; i < pipelines().size(); ++i) {
        if (!contains(ids(i, "receivers"), id, &YamlNode::text)) continue;
        for (const YamlNode& next : ids(i, "exporters")) waiting.emplace_back(next.text, false);
      }
    }
  }

 private:
  void join(YamlMember connector) {
    std::vector<std::pair<size_t, DividedExporters>> behind;
    bool is_needed_apart = false;
    bool is_grouped = false;
    for (size_t i = 0; i < pipelines().size(); ++i) {
      if (!contains(ids(i, "receivers"), connector.key, &YamlNode::text)) continue;
      DividedExporters divided = divide(pipelines()[i].value);
      is_grouped |= divided.has_grouping_batch;
      if (!has_totals(i, "receivers", connector.key)) {
        // If a connector needs the client's identity for one signal, it needs it for all.
        is_grouped |= !divided.apart.items.empty();
        continue;
      }
      is_needed_apart |= !divided.apart.items.empty();
      if (!divided.joined.items.empty()) behind.emplace_back(i, std::move(divided));
    }
    const std::string id = connector.key;
    if (is_needed_apart) exporters_.insert(id);
    if (is_grouped) grouping_connectors_.insert(id);
    // Of the pass-through connectors, only `forward` can be copied; the others name their
    // pipelines.
    const bool is_changed = counts_spans(id) ? is_needed_apart || is_grouped
                                             : is_needed_apart && type_of(id) == "forward";
    if (behind.empty() || !is_changed) return;
    const std::string copy = is_needed_apart ? id + "/@joined" : id;
    connector.key = copy;
    seen_.insert(copy);
    if (counts_spans(id)) Settings(connector.value).set_default("join_senders", "true");
    add_member(Settings(root_).at("connectors"), std::move(connector));
    if (!is_needed_apart) return;
    for (size_t i = 0; i < pipelines().size(); ++i)
      if (has_totals(i, "exporters", id)) ids(i, "exporters").push_back(text_node(copy));
    for (const auto& [i, divided] : behind) {
      std::vector<YamlNode>& receivers = ids(i, "receivers");
      if (divided.apart.items.empty()) {
        std::ranges::find(receivers, id, &YamlNode::text)->text = copy;
        continue;
      }
      // Other receivers go on feeding all exporters.
      if (std::ranges::count(receivers, id, &YamlNode::text) == std::ssize(receivers)) {
        ids(i, "exporters") = divided.apart.items;
      } else {
        std::erase_if(receivers, [&](const YamlNode& each) { return each.text == id; });
        copy_pipeline(i, id, divided.apart);
      }
      copy_pipeline(i, copy, divided.joined);
    }
  }

  // A `forward` connector may carry other signals besides the totals; those aren't rerouted.
  bool has_totals(size_t pipeline, std::string_view key, const std::string& connector) {
    return contains(ids(pipeline, key), connector, &YamlNode::text) &&
           (type_of(connector) != "forward" || type_of(pipelines()[pipeline].key) == "metrics");
  }
  const YamlNode* settings_of(std::string_view connector) const {
    return member_or_null(root_, "connectors").find(connector);
  }
  std::vector<YamlMember>& pipelines() {
    return Settings(root_).at("service").at("pipelines").node().members;
  }
  std::vector<YamlNode>& ids(size_t pipeline, std::string_view key) {
    return Settings(pipelines()[pipeline].value).find(key)->items;
  }

  DividedExporters divide(const YamlNode& pipeline) const {
    DividedExporters divided;
    bool is_read = false;
    bool is_forgotten = false;
    for (const YamlNode& id : member_or_null(pipeline, "processors").items) {
      is_read |= !is_forgotten && processors_.contains(id.text);
      if (type_of(id.text) != "batch") continue;
      const YamlNode& batch = member_or_null(member_or_null(root_, "processors"), id.text);
      const YamlNode& keys = member_or_null(batch, "metadata_keys");
      (keys.items.empty() && keys.text.empty() ? is_forgotten : divided.has_grouping_batch) = true;
    }
    for (const YamlNode& id : member_or_null(pipeline, "exporters").items) {
      const bool is_apart = is_read || (!is_forgotten && exporters_.contains(id.text));
      (is_apart ? divided.apart : divided.joined).items.push_back(id);
      divided.has_grouping_batch |= grouping_connectors_.contains(id.text);
    }
    return divided;
  }

  void copy_pipeline(size_t index, const std::string& receiver, const YamlNode& exporters) {
    YamlMember copy = pipelines()[index];
    copy.key += "/@" + receiver;
    Settings(copy.value).set("receivers", list_node({receiver}, copy.line));
    Settings(copy.value).set("exporters", exporters);
    pipelines().push_back(std::move(copy));
  }

  YamlNode& root_;
  // These are the ids of the components that use the sender's identity.
  const std::set<std::string> processors_;
  std::set<std::string> exporters_;  // Includes connectors that feed these exporters.
  // Connectors that need the sender's identity, but not for keeping totals.
  std::set<std::string> grouping_connectors_;
  std::set<std::string> seen_;
};

}  // namespace

void join_totals_without_tenants(YamlNode& root) {
  TotalsJoiner joiner(root);
  for (const YamlMember& connector : std::vector(member_or_null(root, "connectors").members))
    if (counts_spans(connector.key)) joiner.join_from(connector.key);
}

}  // namespace alloy::convert::otelcol

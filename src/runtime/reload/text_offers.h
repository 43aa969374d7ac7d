// A component that reads text from a file or a server doesn't export a new text at once, but offers
// it. Its users get it together with the texts that have changed with it (text_changes.h), and with
// --config.on-failure=keep only once their copies have accepted it.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

namespace alloy {
struct ComponentType;
}  // namespace alloy

namespace alloy::runtime {

class ComponentNode;
class Module;

struct TextOffer {
  std::shared_ptr<ComponentNode> node;
  std::shared_ptr<const void> exports;
  std::shared_ptr<const void> replaced;  // Void once the node's exports aren't these.
  bool is_refused = false;
  // The ids of all sources whose contents have changed together with this one (included), like the
  // keys of a ConfigMap.
  std::shared_ptr<const std::set<std::string>> change = nullptr;
  // The text belongs to new blocks of these imports; "" stands for the configuration. See
  // outdated_blocks.h.
  std::set<std::string> ties = {};
  bool is_urgent = false;  // Apply despite `ties`, e.g. to revoke a password.
};
using TextOffers = std::map<std::string, TextOffer>;  // Keyed by the component's global id.

bool exports_only_texts(const ComponentType& type);
// Returns the changed texts that wait to be applied in a module and all its nested modules.
TextOffers text_offers_of(const std::shared_ptr<Module>& root);
// Removes and returns the texts with these ids, and those that have changed together with them.
TextOffers take_changes_of(TextOffers& texts, const std::set<std::string>& ids);
// Removes and returns the texts that the next trial should do without. Those that were refused
// before go first, so that they block no later change.
TextOffers take_suspects(TextOffers& texts, std::set<std::string> suspects);

}  // namespace alloy::runtime

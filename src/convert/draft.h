// A configuration while it is being written: components with the arguments that were converted so
// far, and the text that they make.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/error.h"
#include "component/component.h"
#include "schema/fields.h"
#include "values/value.h"

namespace alloy::convert {

// The component types that a configuration may be made of.
using Catalogue = std::span<const ComponentType* const>;

// The source text of an expression, usually a reference to another component.
struct Expression {
  std::string text;
};

// The content of a block, in any order; it is written in the schema's order. One-of blocks have
// their full name ("stage.json") and keep their order.
class Draft {
 public:
  struct Entry;

  // Sets an attribute; a null value removes it.
  void set(std::string_view name, Value value);
  void set(std::string_view name, Expression expression);
  // Appends a block with this name. The reference is valid until the next call.
  Draft& add(std::string_view name);
  void add(std::string_view name, Draft block);
  // Returns the block with this name and creates it if necessary.
  Draft& block(std::string_view name);
  // Removes the attribute or all blocks with this name.
  void remove(std::string_view name);

  const Entry* find(std::string_view name) const;
  bool has(std::string_view name) const { return find(name) != nullptr; }
  // The value of an attribute; null if it is not set, or an expression.
  Value value(std::string_view name) const;
  bool empty() const;
  const std::vector<Entry>& entries() const { return entries_; }

  std::string label;
  // If true, the block is written even if it is empty.
  bool is_kept = true;

 private:
  Entry* find(std::string_view name);

  std::vector<Entry> entries_;
};

struct Draft::Entry {
  std::string name;
  std::variant<Value, Expression, Draft> content;
};

// A component, or a block of the configuration such as `logging`.
struct Component {
  std::string name;  // The type, such as "prometheus.scrape".
  Draft arguments;   // The arguments, and the component's label.

  std::string id() const;  // Returns name and label, such as "prometheus.scrape.default".
};

// Returns the components as configuration text, omitting values that equal their default. Fails for
// a component that this program doesn't have, or an argument of the wrong type.
Result<std::string> write(const std::vector<Component>& components, Catalogue catalogue);

// Returns the schema of a component type's arguments, or null if there is no such type.
const Schema* find_arguments(Catalogue catalogue, std::string_view component);

// Checks the arguments as far as this is possible for a single block.
Result<> check(const Schema& schema, const Draft& draft);

}  // namespace alloy::convert

// The custom components that a module can use: its own declares, those around it, and imports.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/mutex.h"
#include "runtime/graph/block_text.h"
#include "runtime/graph/searchable_scope.h"
#include "syntax/ast.h"

namespace alloy::runtime {

class DeclareScope;
using DeclareScopePointer = std::shared_ptr<const DeclareScope>;

// The reason for an evaluation: a load that a caller waits for, or a change while the configuration
// runs.
enum class Occasion : unsigned char { load, change };

// The current content of an import, which may change at any time.
class ImportSlot {
 public:
  // Returns the last good content. Null if there is none, or if a load has refused newer content.
  DeclareScopePointer get(Occasion occasion) const {
    MutexLock lock(mutex_);
    return occasion == Occasion::load && is_outdated_ ? nullptr : content_;
  }
  void set(DeclareScopePointer content) {
    MutexLock lock(mutex_);
    content_ = std::move(content);
    is_outdated_ = false;
  }
  // Records that the import has newer content, which is not a valid module.
  void set_outdated() {
    MutexLock lock(mutex_);
    is_outdated_ = true;
  }

 private:
  mutable Mutex mutex_;
  DeclareScopePointer content_ GUARDED_BY(mutex_);
  bool is_outdated_ GUARDED_BY(mutex_) = false;
};

// A `declare` block, with the scope in which it finds other declares.
struct Template {
  const syntax::BlockStatement* block = nullptr;
  syntax::FilePointer file;
  DeclareScopePointer scope;
};

class DeclareScope : public std::enable_shared_from_this<DeclareScope> {
 public:
  DeclareScope(DeclareScopePointer outer, std::string module_path,
               std::shared_ptr<const SearchableScope> variables = nullptr)
      : outer_(std::move(outer)),
        module_path_(std::move(module_path)),
        variables_(std::move(variables)) {}

  // Returns false if the scope already has a declare with this label.
  bool add_declare(const syntax::BlockStatement& block, const syntax::FilePointer& file);
  void add_import(std::string label, std::shared_ptr<ImportSlot> slot);

  // Tells whether components called "<name>" or "<name>.…" are custom ones.
  bool is_custom_prefix(std::string_view name) const;
  // Returns the template of a component: "greet", or "namespace.greet" for an imported one. Its
  // block is null if it doesn't exist (yet).
  Template find(std::string_view component_name, Occasion occasion) const;

  // The value of the variable `module_path` for what is declared here.
  const std::string& module_path() const { return module_path_; }
  // Additional variables for expressions inside the declared components: the items of surrounding
  // foreach blocks.
  const std::shared_ptr<const SearchableScope>& variables() const { return variables_; }

 private:
  using Declare = BlockText::Tree;
  Template find_declare(std::string_view name) const;

  DeclareScopePointer outer_;
  std::string module_path_;
  std::shared_ptr<const SearchableScope> variables_;
  std::map<std::string, Declare, std::less<>> declares_;
  std::map<std::string, std::shared_ptr<ImportSlot>, std::less<>> imports_;
};

// Splits "m.greet" into "m" and "greet", and "greet" into "" and "greet".
std::pair<std::string_view, std::string_view> split_namespace(std::string_view component_name);

}  // namespace alloy::runtime

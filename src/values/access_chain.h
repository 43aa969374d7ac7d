// The nodes of a chain of accesses: those of a, a.b and a.b.c for a.b.c.
#pragma once

#include <array>
#include <vector>

#include "syntax/ast.h"

namespace alloy {

// The common short chains need no memory of their own.
class AccessChain {
 public:
  explicit AccessChain(const syntax::AccessExpression& last) {
    size_ = 1;
    for (const auto* node = &last; node != nullptr;) {
      const syntax::Expression* inner = node->value;
      ++size_;
      node = syntax::as<syntax::AccessExpression>(*inner);
    }
    if (size_ > small_.size()) large_.resize(size_);
    const syntax::Expression* node = &last;
    for (size_t i = size_; i-- > 0;) {
      nodes()[i] = node;
      if (const auto* access = syntax::as<syntax::AccessExpression>(*node)) node = access->value;
    }
  }

  size_t size() const { return size_; }
  const syntax::Expression& operator[](size_t index) const {
    return *(large_.empty() ? small_[index] : large_[index]);
  }
  // Returns the name at this index of the chain. The index must not be 0.
  const syntax::Identifier& name(size_t index) const {
    return static_cast<const syntax::AccessExpression&>((*this)[index]).name;
  }

 private:
  const syntax::Expression** nodes() { return large_.empty() ? small_.data() : large_.data(); }

  size_t size_ = 0;
  std::array<const syntax::Expression*, 12> small_{};
  std::vector<const syntax::Expression*> large_;
};

}  // namespace alloy

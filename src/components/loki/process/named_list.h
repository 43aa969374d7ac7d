// A list in which each name stands once. A sender decides how long it gets, so a long one has an
// index.
#pragma once

#include <algorithm>
#include <span>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace alloy::loki::process {

// An element has a `name`, whose text must outlive it.
template <class Element>
class NamedList {
 public:
  std::span<const Element> elements() const { return elements_; }
  void assign(std::span<const Element> elements) {
    elements_.assign(elements.begin(), elements.end());
    if (indexed_ > 0) places_ = Places();
    indexed_ = 0;
  }
  const Element* find(std::string_view name) const {
    const size_t place = place_of(name);
    return place == elements_.size() ? nullptr : &elements_[place];
  }
  void set(const Element& element) {
    const size_t place = place_of(element.name);
    if (place == elements_.size())
      elements_.push_back(element);
    else
      elements_[place] = element;
  }

 private:
  using Places = std::unordered_map<std::string_view, size_t>;
  static constexpr size_t searched_max = 64;

  size_t place_of(std::string_view name) const {
    if (elements_.size() <= searched_max)
      return std::ranges::find(elements_, name, &Element::name) - elements_.begin();
    for (; indexed_ < elements_.size(); ++indexed_)
      places_.emplace(elements_[indexed_].name, indexed_);
    const auto found = places_.find(name);
    return found == places_.end() ? elements_.size() : found->second;
  }

  std::vector<Element> elements_;
  mutable Places places_;
  mutable size_t indexed_ = 0;
};

}  // namespace alloy::loki::process

// Remembers what writers have done to the labels of series. The page "Cost" counts series as they
// leave, but an aggregation gets them as they were before.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <unordered_map>

#include "signals/labels.h"

namespace alloy::cost {

// Not thread-safe.
class WriterChanges {
 public:
  // If series differ in this, the last one in this list counts.
  enum class Origin : uint8_t { data, changed, added };

  // Takes the sorted labels with which a series has come and left.
  void note(std::span<const Label> before, std::span<const Label> after);
  void add(const WriterChanges& other);

  Origin origin_of(const Label& label) const;
  const std::set<std::string, std::less<>>& removed() const { return removed_; }

 private:
  // The inner key is the hash of a label, or 0 for all values.
  std::map<std::string, std::unordered_map<uint64_t, Origin>, std::less<>> origins_;
  std::set<std::string, std::less<>> removed_;
};

// The receivers of writers implement this interface.
class ChangesLabels {
 public:
  virtual ~ChangesLabels() = default;
  // The function is thread-safe.
  virtual void add_changes_to(WriterChanges& changes) = 0;
};

}  // namespace alloy::cost

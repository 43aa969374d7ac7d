// The result of a discovery, in groups. Each group contains the targets of one source, such as a
// file or pod, and is added and removed as a whole. Unchanged groups stay the same object, so they
// can be recognised without looking inside.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "signals/targets.h"

namespace alloy::discovery {

struct TargetGroup {
  std::string source;
  std::vector<Target> targets;
};

class TargetGroups {
 public:
  // Replaces groups by source and removes those without targets. Returns whether anything changed.
  bool update(std::vector<TargetGroup> groups);
  // Like update(), but also removes the groups that aren't in `groups`.
  bool replace(std::vector<TargetGroup> groups);
  // The targets of all groups, ordered by source.
  std::vector<Target> list() const;
  std::set<std::string> sources() const;

 private:
  bool put(TargetGroup group);

  std::map<std::string, std::vector<Target>, std::less<>> groups_;
};

// A target under construction. Names and values given as views must outlive build(). Its texts
// count against the thread's TargetAllowance, so the functions that copy them may throw.
class TargetBuilder {
 public:
  // Starts over with the labels that a group's targets have in common.
  void reset(std::span<const Label> common = {}) {
    labels_.reset(common);
    kept_bytes_ = 0;
  }
  // Sets a label. Empty values are kept, as in service discovery.
  void put(std::string_view name, std::string_view value) { labels_.put(name, value); }
  void put_copy(std::string_view name, std::string_view value) { put(keep(name), keep(value)); }
  // Adds a label whose name is `prefix` plus `name`, with invalid characters replaced by "_".
  void put_sanitized(std::string_view prefix, std::string_view name, std::string_view value);
  // Adds a label with the result of join_tags(), unless there are no tags.
  void put_tags(std::string_view name, std::span<const std::string_view> tags,
                std::string_view separator);
  std::string_view keep(std::string_view text);
  // Builds the target. Since targets repeat their object's labels, the total size of large targets
  // is limited per builder. Beyond that limit, large targets are returned empty.
  Target build();
  std::span<const Label> labels() const { return labels_.labels(); }

 private:
  LabelBuilder labels_;
  size_t long_targets_bytes_ = 0;
  size_t kept_bytes_ = 0;
};

// Replaces characters that are invalid in label names: "a.b/c" becomes "a_b_c".
std::string sanitize_label_name(std::string_view name);

// Joins tags with the separator also at both ends (",a,b,"), so that regular expressions can match
// a whole tag. Without tags, the result is two separators.
std::string join_tags(std::span<const std::string_view> tags, std::string_view separator);

// Returns "host:port", with brackets around an IPv6 address.
std::string join_host_port(std::string_view host, std::string_view port);
std::string join_host_port(std::string_view host, int64_t port);

}  // namespace alloy::discovery

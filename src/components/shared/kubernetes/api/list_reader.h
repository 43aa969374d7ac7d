// Reads a list of objects while it arrives. The API server sends a list from its cache in one
// piece, whatever `limit` says, and that is hundreds of megabytes in a large cluster.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "components/shared/kubernetes/objects.h"

namespace alloy::kubernetes {

// The limit for the JSON of one object. etcd stores 1.5 MiB at most by default.
inline constexpr size_t object_bytes_max = size_t{32} << 20;

struct ObjectList {
  std::vector<ClusterObjectPointer> objects;
  std::string version;
  std::string next;  // The token for the next page, or empty on the last page.
};

// Parses a list incrementally, and buffers the JSON of only one object at a time.
class ListReader {
 public:
  // `keep` gets each object with its JSON as soon as it is read, and returns the one to put into
  // the list.
  using Keep = std::function<ClusterObjectPointer(ClusterObjectPointer, std::string_view)>;
  explicit ListReader(const ObjectType& type, Keep keep = nullptr)
      : type_(type), keep_(std::move(keep)) {}

  // Takes the next bytes, which may end anywhere.
  Result<> take(std::string_view piece);
  // Fails if the list is incomplete.
  Result<ObjectList> finish();

 private:
  // Follows strings and brackets; returns whether this byte is outside of strings.
  bool step(char byte);
  Result<> end_item();

  const ObjectType& type_;
  const Keep keep_;
  ObjectList list_;
  std::string envelope_;  // The document without the elements of `items`.
  std::string item_;
  int64_t depth_ = 0;
  bool is_in_string_ = false;
  bool is_escaped_ = false;
  bool is_in_items_ = false;
};

}  // namespace alloy::kubernetes

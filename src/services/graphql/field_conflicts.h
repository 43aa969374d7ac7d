// Finds fields that want the same name in the answer for different things.
#pragma once

#include <set>
#include <utility>
#include <vector>

#include "services/graphql/query_errors.h"
#include "text/graphql/document.h"

namespace alloy::graphql {

class FieldConflicts {
 public:
  FieldConflicts(const Document& document, QueryErrors& errors)
      : document_(document), errors_(errors) {}

  // Checks the fields of one selection, together with those of its fragments, against each other.
  void check(const std::vector<Selection>& selections);

 private:
  struct Entry {
    const Selection* field;
    size_t spread;  // The fragment that the field comes from; 0 means none.
    size_t order;   // The field's position in the request.
  };
  using Entries = std::vector<Entry>;

  void collect(const std::vector<Selection>& selections, size_t spread, size_t& spread_count,
               std::set<std::string_view>& visited, Entries& out);
  Entries fields_of(const std::vector<Selection>& selections);
  // Returns why the two fields can't share a response name, or an empty text if they can.
  std::string reason(const Selection& a, const Selection& b);
  // Tells whether the request may take more steps. If not, this is reported once.
  bool may_go_on(Place place, size_t steps = 1);

  const Document& document_;
  QueryErrors& errors_;
  // Field pairs already compared.
  std::set<std::pair<const Selection*, const Selection*>> compared_;
  size_t steps_ = 0;
};

}  // namespace alloy::graphql

// Sends log records and spans as documents to the Bulk API of Elasticsearch or OpenSearch. Of a
// request that is repeated, only the documents that the server doesn't have yet are sent again.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "component/component.h"
#include "components/otelcol/shared/arguments/client_arguments.h"
#include "components/otelcol/shared/exporting/bounded_sender.h"
#include "signals/otlp/messages.h"

namespace alloy::otelcol {

struct BulkDocument {
  std::string index;
  std::string json;
  std::string id = {};        // If empty, the server chooses the id.
  std::string problem = {};   // Says why there is no document for the item.
  bool is_item = true;        // False for an item's further documents, which aren't counted.
  std::string pipeline = {};  // If empty, that of the BulkOptions applies.

  size_t bytes() const {
    return index.size() + json.size() + id.size() + problem.size() + pipeline.size();
  }
};

// The resource and scope of an item. The batch owns all members.
struct ItemOrigin {
  const otlp::Resource& resource;
  std::string_view resource_schema_url;
  const otlp::Scope& scope;
  std::string_view scope_schema_url;
  WallTime now;

  // Looks up an attribute in the item, then in its scope, then in its resource.
  const otlp::AnyValue* find(const otlp::Attributes& of_item, std::string_view key) const;
};

// Makes the documents of items. The same item must give the same number of them each time.
class DocumentMapping {
 public:
  virtual ~DocumentMapping() = default;
  // Both overloads return false when the budget is exceeded.
  virtual bool add(const ItemOrigin& origin, const otlp::LogRecord& record,
                   OutputList<BulkDocument>& documents) const = 0;
  virtual bool add(const ItemOrigin& origin, const otlp::Span& span,
                   OutputList<BulkDocument>& documents) const = 0;
};

struct BulkOptions {
  HttpClientArguments client;
  // Requests rotate over these and the client's URL.
  std::vector<std::string> other_endpoints = {};
  std::string action = "create";
  std::string pipeline = {};
  std::shared_ptr<const DocumentMapping> mapping;
};

// Fails unless `endpoint` is the URL of a server.
Result<> check_bulk_endpoint(const std::string& endpoint);

Result<BoundedSender> make_bulk_sender(BulkOptions options, const Options& component);

}  // namespace alloy::otelcol

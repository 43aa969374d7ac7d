// A request that is being filled, of one tenant and lane, in a file that outlives the process.
//
// Each signal defines how its items are written into batch_.bytes(), and which of these bytes are
// sent.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/clock.h"
#include "components/shared/outgoing/full_requests.h"

namespace alloy::outgoing {

class OpenRequest;

// A tenant and its open requests, indexed by lane. A lane without a request is null.
struct Tenant {
  std::string name;
  std::vector<OpenRequest*> lanes = {};
};
using TenantPointer = std::shared_ptr<Tenant>;

class OpenRequest {
 public:
  explicit OpenRequest(queue::OpenBatch::Options options) : batch_(std::move(options)) {}
  // Data that wouldn't survive the process is lost, so its deliveries fail.
  virtual ~OpenRequest();
  OpenRequest(const OpenRequest&) = delete;
  OpenRequest& operator=(const OpenRequest&) = delete;

  bool is_empty() const { return info_.counts == decltype(info_.counts)(); }
  const std::string& tenant() const { return tenant_->name; }

 protected:
  // Begins a request in an empty file.
  virtual void start() = 0;
  // Makes the bytes written so far a well-formed request, and returns their number.
  virtual size_t flush() = 0;
  // Returns the function that packs the bytes into a record. It is called after the last flush().
  virtual Pack finish() = 0;

  queue::OpenBatch batch_;
  queue::RecordInfo info_;  // Describes all written data, committed or not.

 private:
  friend class Outbox;

  void commit();
  void keep(const DeliveryPointer& delivery);
  // Moves the written data to `full`, and continues with the empty file of `full`.
  void move_to(FullRequest& full);

  TenantPointer tenant_;
  SteadyTime opened_at_;   // The time when the first item was written.
  bool is_dirty_ = false;  // The request has uncommitted data.
  bool is_idle_ = false;   // The request was empty at the last sweep and still is.
  // Acknowledgements that wait because their batches wouldn't survive a crash yet.
  std::vector<DeliveryPointer> deliveries_;
};

}  // namespace alloy::outgoing

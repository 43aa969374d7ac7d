// Parses SQS messages about new objects in a bucket.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "components/otelcol/receiver/awss3/arguments.h"
#include "components/shared/aws/signed_client.h"

namespace alloy::otelcol::receiver_awss3 {

struct NewObject {
  std::string bucket;
  std::string name;
};

// Parses an S3 event notification, which may have been sent through SNS
// (docs.aws.amazon.com/AmazonS3/latest/userguide/notification-content-structure.html). Returns an
// empty list if it contains no new object, and fails if it is invalid.
Result<std::vector<NewObject>> parse_notice(std::string_view json);

class NoticeQueue {
 public:
  static Result<std::shared_ptr<NoticeQueue>> create(const QueueArguments& arguments,
                                                     const Options& component);
  struct Notice {
    std::string receipt;
    std::string body;
  };
  // Returns at most `max` messages, and no more than the arguments allow.
  Task<Result<std::vector<Notice>>> receive(int64_t max, StopToken stop);
  // Hides the messages from other consumers for this time.
  Task<Result<>> hide(std::vector<std::string> receipts, std::chrono::seconds time, StopToken stop);
  // Deletes the message from the queue.
  Task<Result<>> remove(std::string receipt, StopToken stop);

 private:
  NoticeQueue(std::unique_ptr<aws::SignedClient> client, const QueueArguments& arguments)
      : client_(std::move(client)), arguments_(arguments) {}
  Task<Result<std::string>> call(std::string action, std::string body, Duration timeout,
                                 StopToken stop);

  const std::unique_ptr<aws::SignedClient> client_;
  const QueueArguments arguments_;
};

}  // namespace alloy::otelcol::receiver_awss3

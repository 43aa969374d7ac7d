// Speaks the JSON protocol of SQS ("Making Amazon SQS API requests using the AWS JSON protocol" in
// its developer guide).
#include "components/otelcol/receiver/awss3/notices.h"

#include <algorithm>

#include <fmt/format.h>

#include "net/url.h"
#include "text/json/json_builder.h"
#include "text/json_document.h"

namespace alloy::otelcol::receiver_awss3 {
namespace {

// Returns the new objects in the records, or an empty list.
std::vector<NewObject> objects_of(const JsonNode& root) {
  std::vector<NewObject> objects;
  for (const JsonNode record : root["Records"].elements()) {
    if (record["eventSource"].text() != "aws:s3") continue;
    if (!record["eventName"].text().starts_with("ObjectCreated:")) continue;
    const JsonNode s3 = record["s3"];
    // Object names are URL-encoded, as in a query string.
    const std::string_view name = s3["object"]["key"].text();
    objects.push_back({std::string(s3["bucket"]["name"].text()),
                       net::unescape_query(name).value_or(std::string(name))});
  }
  return objects;
}

}  // namespace

Result<std::vector<NewObject>> parse_notice(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  std::vector<NewObject> objects = objects_of(document.root());
  const JsonNode message = document.root()["Message"];
  if (!document.root()["Records"] && message) {
    TRY(const auto inner, JsonDocument::parse(message.text()));
    objects = objects_of(inner.root());
    TRY(inner.check());
  }
  TRY(document.check());
  return objects;
}

Result<std::shared_ptr<NoticeQueue>> NoticeQueue::create(const QueueArguments& arguments,
                                                         const Options& component) {
  TRY(auto client, aws::SignedClient::create({.service = "sqs",
                                              .host = {},
                                              .endpoint = arguments.endpoint,
                                              .region = arguments.region,
                                              .credentials = {}},
                                             component.executor, component.clock));
  return std::shared_ptr<NoticeQueue>(new NoticeQueue(std::move(client), arguments));
}

Task<Result<std::string>> NoticeQueue::call(std::string action, std::string body, Duration timeout,
                                            StopToken stop) {
  CO_TRY(const std::string service, co_await client_->url(stop));
  net::Request request{.method = "POST", .url = service + "/", .body = body, .timeout = timeout};
  request.headers.add("Content-Type", "application/x-amz-json-1.0");
  request.headers.add("X-Amz-Target", "AmazonSQS." + action);
  CO_TRY(auto answer, co_await client_->send(std::move(request), std::move(stop)));
  CO_TRY(aws::check_answer(answer));
  co_return std::move(answer.body);
}

Task<Result<std::vector<NoticeQueue::Notice>>> NoticeQueue::receive(int64_t max, StopToken stop) {
  const int64_t wait = arguments_.wait_time_seconds.value_or(20);
  CO_TRY(const std::string answer,
         co_await call(
             "ReceiveMessage",
             fmt::format(R"({{"QueueUrl":{},"MaxNumberOfMessages":{},)"
                         R"("WaitTimeSeconds":{}}})",
                         json_string(arguments_.queue_url),
                         std::min(max, arguments_.max_number_of_messages.value_or(10)), wait),
             std::chrono::seconds(wait + 10), std::move(stop)));
  CO_TRY(const auto document, JsonDocument::parse(answer));
  std::vector<Notice> notices;
  for (const JsonNode message : document.root()["Messages"].elements()) {
    notices.push_back(
        {std::string(message["ReceiptHandle"].text()), std::string(message["Body"].text())});
  }
  CO_TRY(document.check());
  co_return notices;
}

Task<Result<>> NoticeQueue::hide(std::vector<std::string> receipts, std::chrono::seconds time,
                                 StopToken stop) {
  std::string entries;
  for (size_t i = 0; i < receipts.size(); ++i) {
    entries += fmt::format(R"({}{{"Id":"{}","ReceiptHandle":{},"VisibilityTimeout":{}}})",
                           i == 0 ? "" : ",", i, json_string(receipts[i]), time.count());
  }
  // What the answer says about single messages doesn't matter: they were removed meanwhile, or
  // somebody else has them already.
  CO_TRY(co_await call("ChangeMessageVisibilityBatch",
                       fmt::format(R"({{"QueueUrl":{},"Entries":[{}]}})",
                                   json_string(arguments_.queue_url), entries),
                       time, std::move(stop)));
  co_return Result<>();
}

Task<Result<>> NoticeQueue::remove(std::string receipt, StopToken stop) {
  CO_TRY(co_await call("DeleteMessage",
                       fmt::format(R"({{"QueueUrl":{},"ReceiptHandle":{}}})",
                                   json_string(arguments_.queue_url), json_string(receipt)),
                       30s, std::move(stop)));
  co_return Result<>();
}

}  // namespace alloy::otelcol::receiver_awss3

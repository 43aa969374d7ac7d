// Lists and gets the objects of a bucket.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "components/otelcol/receiver/awss3/arguments.h"
#include "components/shared/aws/signed_client.h"

namespace alloy::otelcol::receiver_awss3 {

class Bucket {
 public:
  static Result<std::shared_ptr<Bucket>> create(const DownloaderArguments& arguments,
                                                const Options& component);

  struct Page {
    std::vector<std::string> names;
    std::string next;  // The token of the next page, or empty.
  };
  Task<Result<Page>> list(std::string prefix, std::string token, StopToken stop);
  // Fails with not_found, with invalid if S3 refuses the object or all access, or full if too
  // large.
  Task<Result<std::string>> get(std::string name, StopToken stop);
  // These two send no request unless the arguments ask for tags. They fail like get().
  Task<Result<bool>> is_ingested(std::string name, StopToken stop);
  Task<Result<>> mark_ingested(std::string name, StopToken stop);

 private:
  Bucket(std::unique_ptr<aws::SignedClient> client, const DownloaderArguments& arguments)
      : client_(std::move(client)), arguments_(arguments) {}
  // A request with a body is a PUT.
  Task<Result<std::string>> fetch(std::string path_and_query, StopToken stop,
                                  std::string body = {});

  const std::unique_ptr<aws::SignedClient> client_;
  const DownloaderArguments arguments_;
};

// Parses a ListBucketResult (docs.aws.amazon.com/AmazonS3/latest/API/API_ListObjectsV2.html).
Result<Bucket::Page> parse_listing(std::string_view xml);

}  // namespace alloy::otelcol::receiver_awss3

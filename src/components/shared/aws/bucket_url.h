// Returns the URL of a bucket in S3, or in a store with the same protocol.
#pragma once

#include <string>
#include <string_view>

namespace alloy::aws {

enum class BucketStyle : unsigned char {
  host_name,  // The bucket is in the host name if possible, as AWS prefers.
  path,
};

// Returns the bucket's URL without a trailing slash. `service` is the URL of the store.
std::string bucket_url(std::string service, std::string_view bucket, BucketStyle style);

}  // namespace alloy::aws

#include "components/otelcol/receiver/awss3/bucket.h"

#include <algorithm>

#include <fmt/format.h>

#include "components/shared/aws/bucket_url.h"
#include "text/base64.h"
#include "text/digest.h"
#include "text/hex.h"
#include "text/xml.h"

namespace alloy::otelcol::receiver_awss3 {
namespace {

constexpr std::string_view status_tag = "otel-collector:status";

// Tells whether the same request would get the same answer, as far as the status says it.
bool is_refusal(int status) {
  return status >= 400 && status < 500 && status != 404 && status != 408 && status != 429;
}

}  // namespace

Result<std::shared_ptr<Bucket>> Bucket::create(const DownloaderArguments& arguments,
                                               const Options& component) {
  TRY(auto client, aws::SignedClient::create({.service = "s3",
                                              .host = {},
                                              .endpoint = arguments.endpoint,
                                              .region = arguments.region,
                                              .credentials = {}},
                                             component.executor, component.clock));
  return std::shared_ptr<Bucket>(new Bucket(std::move(client), arguments));
}

Task<Result<std::string>> Bucket::fetch(std::string path_and_query, StopToken stop,
                                        std::string body) {
  CO_TRY(std::string service, co_await client_->url(stop));
  const auto style =
      arguments_.s3_force_path_style ? aws::BucketStyle::path : aws::BucketStyle::host_name;
  std::string url = aws::bucket_url(std::move(service), arguments_.s3_bucket, style);
  const bool has_path = url.find('/', url.find("://") + 3) != std::string::npos;
  if (!has_path && !path_and_query.starts_with('/')) url += '/';
  // S3 names the encoding that an object was stored with, whatever the request accepts.
  net::Request request{
      .url = url + path_and_query, .timeout = 1min, .decoding = net::Decoding::none};
  if (!body.empty()) {
    request.method = "PUT";
    request.body = body;
    request.headers.add("Content-MD5", encode_base64(from_hex(md5_hex(body)).value_or(""),
                                                     Base64Alphabet::standard));
  }
  CO_TRY(auto answer, co_await client_->send(std::move(request), std::move(stop)));
  if (auto checked = aws::check_answer(answer); !checked) {
    if (!is_refusal(answer.status)) co_return std::unexpected(std::move(checked).error());
    co_return fail(checked.error().message(), ErrorKind::invalid);
  }
  co_return std::move(answer.body);
}

Task<Result<Bucket::Page>> Bucket::list(std::string prefix, std::string token, StopToken stop) {
  std::string query = fmt::format("?list-type=2&prefix={}", aws::escape(prefix, ""));
  if (!token.empty()) query += "&continuation-token=" + aws::escape(token, "");
  CO_TRY(const std::string xml, co_await fetch(std::move(query), std::move(stop)));
  co_return parse_listing(xml);
}

Task<Result<std::string>> Bucket::get(std::string name, StopToken stop) {
  co_return co_await fetch("/" + aws::escape(name, "/"), std::move(stop));
}

Task<Result<bool>> Bucket::is_ingested(std::string name, StopToken stop) {
  if (!arguments_.skip_ingesting_tagged_objects) co_return false;
  CO_TRY(const std::string xml,
         co_await fetch("/" + aws::escape(name, "/") + "?tagging=", std::move(stop)));
  CO_TRY(const XmlElement root, parse_xml(xml));
  co_return std::ranges::any_of(root["TagSet"].children, [](const XmlElement& tag) {
    return tag["Key"].text == status_tag && tag["Value"].text == "ingested";
  });
}

Task<Result<>> Bucket::mark_ingested(std::string name, StopToken stop) {
  if (!arguments_.tag_object_after_ingestion) co_return Result<>();
  const std::string xml =
      fmt::format(R"(<Tagging xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><TagSet>)"
                  "<Tag><Key>{}</Key><Value>ingested</Value></Tag></TagSet></Tagging>",
                  status_tag);
  CO_TRY(co_await fetch("/" + aws::escape(name, "/") + "?tagging=", std::move(stop), xml));
  co_return Result<>();
}

Result<Bucket::Page> parse_listing(std::string_view xml) {
  TRY(const XmlElement root, parse_xml(xml));
  Bucket::Page page;
  for (const XmlElement& child : root.children) {
    if (child.name == "Contents") page.names.push_back(child["Key"].text);
  }
  if (root["IsTruncated"].text == "true") page.next = root["NextContinuationToken"].text;
  return page;
}

}  // namespace alloy::otelcol::receiver_awss3

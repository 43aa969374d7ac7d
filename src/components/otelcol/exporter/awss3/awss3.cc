// otelcol.exporter.awss3 puts telemetry into a bucket of S3, each batch an object.
#include <map>

#include <fmt/format.h>

#include "base/text.h"
#include "components/otelcol/exporter/awss3/arguments.h"
#include "components/otelcol/exporter/awss3/marshaler.h"
#include "components/otelcol/exporter/awss3/object_name.h"
#include "components/otelcol/shared/exporting/exporter.h"
#include "components/otelcol/shared/exporting/piecewise_sender.h"
#include "components/otelcol/shared/exporting/resource_groups.h"
#include "components/otelcol/shared/exporting/vendor_client.h"
#include "components/shared/aws/bucket_url.h"
#include "components/shared/aws/signed_client.h"
#include "net/http/body_codec.h"
#include "text/base64.h"
#include "text/digest.h"
#include "text/hex.h"
#include "text/patterns/path_part.h"

namespace alloy::otelcol::exporter_awss3 {
namespace {

struct Place {
  std::string bucket;
  std::string prefix;
  auto operator<=>(const Place&) const = default;
};

std::vector<std::string> place_attributes_of(const Arguments& arguments) {
  const auto& names = arguments.resource_attrs_to_s3;
  return names ? std::vector{names->s3_bucket, names->s3_prefix} : std::vector<std::string>();
}

std::map<Place, std::string> places_of(std::string_view encoded, const Place& usual,
                                       const Arguments& arguments) {
  if (!arguments.resource_attrs_to_s3) return {{usual, std::string(encoded)}};
  std::map<Place, std::string> places;
  for (const auto& [values, group] : group_resources(encoded, place_attributes_of(arguments))) {
    places[{values[0].empty() ? usual.bucket : values[0],
            values[1].empty() ? usual.prefix : values[1]}] += group;
  }
  return places;
}

// Bucket and prefix may come from telemetry, so they are checked against path traversal.
Result<> check_place(const Place& place, const Place& usual) {
  const bool is_name = place.bucket.find_first_of("/\\?#% \t\r\n") == std::string::npos;
  if (place.bucket != usual.bucket && (!is_name || !is_harmless_in_path(place.bucket)))
    return fail(fmt::format("{} can't be the name of a bucket", quote(place.bucket)));
  if (place.prefix != usual.prefix && !is_harmless_in_path(place.prefix))
    return fail(fmt::format("the prefix {} would lead out of its folder", quote(place.prefix)));
  return {};
}

struct Upload {
  Place place;
  Marshaler marshaler = Marshaler::otlp_json;
  ObjectNames names;
  std::string compression;  // Empty means no compression.
};

class BucketSender final : public PieceWriter {
 public:
  BucketSender(std::unique_ptr<aws::SignedClient> client, Upload upload, const Arguments& arguments,
               Clock& clock)
      : client_(std::move(client)),
        upload_(std::move(upload)),
        arguments_(arguments),
        clock_(clock) {}

  Sending write(const ExportRequest& piece, OutputBudget& budget, StopToken stop) override {
    std::vector<StoredObject> objects;
    const BucketSender& first = first_writer(piece, *this);
    for (const auto& [place, encoded] :
         places_of(piece.encoded, first.upload_.place, first.arguments_)) {
      objects.push_back({place, marshal(upload_.marshaler, piece.signal, encoded, budget),
                         otlp::count_items(piece.signal, encoded)});
      if (budget.is_exceeded()) break;
    }
    return send(piece, std::move(objects), stop);
  }

  bool repeats_resources(otlp::Signal) const override {
    return upload_.marshaler == Marshaler::sumo_ic;
  }

 private:
  struct StoredObject {
    Place place;
    Result<std::string> body;
    size_t items = 0;
  };

  Sending send(ExportRequest request, std::vector<StoredObject> objects, StopToken stop) {
    size_t number = 0;
    for (auto& [place, body, items] : objects) {
      if (number++ < *request.parts_sent) continue;
      std::optional<Refusal> refusal;
      if (auto checked = check_place(place, first_writer(request, *this).upload_.place); !checked)
        body = std::unexpected(std::move(checked).error());
      if (body && !upload_.compression.empty()) {
        body = net::pack_body(upload_.compression, *body, 0);
      }
      if (body) {
        refusal = co_await put(&place, request.signal, &*body, stop);
      } else {
        refusal = refusal_of(body.error());
        refusal->is_permanent = true;
      }
      if (!request.is_done_with_part(items, refusal)) co_return refusal;
    }
    co_return std::nullopt;
  }

  Task<std::optional<Refusal>> put(const Place* place, otlp::Signal signal, const std::string* body,
                                   StopToken stop) {
    const UploaderArguments& uploader = arguments_.s3_uploader;
    auto service = co_await client_->url(stop);
    if (!service) co_return refusal_of(service.error());
    if (uploader.disable_ssl && service->starts_with("https://")) service->erase(4, 1);
    const auto style =
        uploader.s3_force_path_style ? aws::BucketStyle::path : aws::BucketStyle::host_name;
    const std::string name =
        make_object_name(upload_.names, place->prefix, otlp::name_of(signal), clock_.wall());
    net::Request request{
        .method = "PUT",
        .url = fmt::format("{}/{}?x-id=PutObject", aws::bucket_url(*service, place->bucket, style),
                           aws::escape(name, "/")),
        .body = *body,
        .timeout = arguments_.timeout};
    request.expect_receipt();
    // Archives for Sumo Logic stay compressed when they are downloaded.
    if (!upload_.compression.empty() && upload_.marshaler != Marshaler::sumo_ic) {
      request.headers.add("Content-Encoding", upload_.compression);
    }
    // A bucket with Object Lock takes nothing without a checksum.
    request.headers.add("Content-MD5", encode_base64(from_hex(md5_hex(*body)).value_or(""),
                                                     Base64Alphabet::standard));
    if (!uploader.acl.empty()) request.headers.add("X-Amz-Acl", uploader.acl);
    if (!uploader.storage_class.empty()) {
      request.headers.add("X-Amz-Storage-Class", uploader.storage_class);
    }
    const auto response = co_await client_->send(std::move(request), std::move(stop));
    // No status is final, since the bucket or the permission to write may be created later.
    co_return judge_vendor_answer(response, {}, clock_.wall());
  }

  const std::unique_ptr<aws::SignedClient> client_;
  const Upload upload_;
  const Arguments arguments_;
  Clock& clock_;
};

Result<Upload> upload_of(const Arguments& arguments) {
  const UploaderArguments& uploader = arguments.s3_uploader;
  TRY(const Marshaler marshaler, parse_marshaler(arguments.marshaler.type));
  const std::string compression =
      uploader.compression.text == "none" ? "" : uploader.compression.text;
  const std::string_view ending = compression == "gzip" ? ".gz" : compression.empty() ? "" : ".zst";
  TimeZonePointer zone = TimeZone::local();
  if (!uploader.s3_partition_timezone.empty()) {
    TRY(zone, TimeZone::load(uploader.s3_partition_timezone));
  }
  return Upload{
      .place = {uploader.s3_bucket, uploader.s3_prefix},
      .marshaler = marshaler,
      .names = {.base_prefix = uploader.s3_base_prefix,
                .partition_format = uploader.s3_partition_format,
                .zone = std::move(zone),
                .file_prefix = uploader.file_prefix,
                .suffix = fmt::format("{}{}", suffix_of(marshaler), ending),
                .unique_name = uploader.unique_key_func_name.empty() ? UniqueName::number
                                                                     : UniqueName::uuid_v7},
      .compression = compression};
}

class AwsS3Exporter final : public ExporterComponent<Arguments> {
 public:
  explicit AwsS3Exporter(Options options) : ExporterComponent(std::move(options), "awss3") {}

 private:
  void identify(const Arguments& arguments,
                outgoing::DestinationIdentity& destination) const override {
    const UploaderArguments& to = arguments.s3_uploader;
    for (const std::string* part : {&to.endpoint, &to.s3_bucket, &to.s3_base_prefix, &to.s3_prefix})
      destination.add_url(*part);
    destination.add_account(to.role_arn);
  }

  SignalQueue::Settings queue_settings(const Arguments& arguments,
                                       std::shared_ptr<RequestSender> sender) override {
    SignalQueue::Settings settings =
        ExporterComponent::queue_settings(arguments, std::move(sender));
    settings.place_attributes = place_attributes_of(arguments);
    return settings;
  }

  Result<BoundedSender> make_sender(const Arguments& arguments) override {
    TRY(auto upload, upload_of(arguments));
    const UploaderArguments& uploader = arguments.s3_uploader;
    const bool tries_once = uploader.retry_mode == "nop";
    TRY(auto client,
        aws::SignedClient::create(
            {.service = "s3",
             .host = {},
             .endpoint = uploader.endpoint,
             .region = uploader.region,
             .credentials = {.role_arn = uploader.role_arn},
             .retry_policy = {.attempts_max =
                                  tries_once ? 1 : static_cast<int>(uploader.retry_max_attempts),
                              .pause_max = uploader.retry_max_backoff}},
            options().executor, clock()));
    return BoundedSender::writing(
        std::make_shared<BucketSender>(std::move(client), std::move(upload), arguments, clock()));
  }
};

}  // namespace
}  // namespace alloy::otelcol::exporter_awss3

namespace alloy {

extern constexpr ComponentType otelcol_exporter_awss3 = {
    .name = "otelcol.exporter.awss3",
    .doc = "Writes telemetry to an S3 bucket.",
    .stability = Stability::experimental,
    .supports_live_debugging = true,
    .arguments = &schema_of<otelcol::exporter_awss3::Arguments>,
    .exports = &schema_of<otelcol::ConsumerExports>,
    .create = create<otelcol::exporter_awss3::AwsS3Exporter>,
};

}  // namespace alloy

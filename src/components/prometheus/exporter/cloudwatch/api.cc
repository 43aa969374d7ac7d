#include "components/prometheus/exporter/cloudwatch/api.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/contains.h"
#include "base/system/environment.h"
#include "base/text.h"
#include "components/prometheus/exporter/cloudwatch/places.h"
#include "components/shared/aws/signed_client.h"
#include "components/shared/clouds/page_tokens.h"
#include "components/shared/clouds/retries.h"
#include "net/url.h"
#include "text/json/json_builder.h"
#include "text/json_document.h"
#include "text/number_text.h"
#include "text/patterns/search_expression.h"
#include "text/xml.h"

namespace alloy::prometheus::exporter_cloudwatch {
namespace {

constexpr Duration request_timeout = 30s;
constexpr std::string_view form_type = "application/x-www-form-urlencoded";

struct Refusal {
  std::string code;
  std::string message;
};

// AWS says what was wrong in XML, JSON or CBOR, depending on the service.
Refusal read_refusal(const std::string& body) {
  if (const auto root = parse_xml(body); root && !(*root)["Error"]["Code"].text.empty())
    return {(*root)["Error"]["Code"].text, (*root)["Error"]["Message"].text};
  if (const auto document = JsonDocument::parse(body); document)
    if (const JsonNode root = document->root(); root["__type"])
      return {std::string(root["__type"].text()), std::string(root["message"].text())};
  if (const auto value = parse_cbor(body); value && !(*value)["__type"].text.empty())
    return {(*value)["__type"].text, (*value)["message"].text};
  return {};
}

Error error_of(const net::Response& response) {
  const Refusal refusal = read_refusal(response.body);
  return Error(refusal.code.empty() ? "status " + response.status_line
                                    : fmt::format("{}: {}", refusal.code, refusal.message));
}

// Returns the query for the first page of resources.
JsonObject resource_query(const Service& service, const std::map<std::string, std::string>& tags) {
  JsonList filters;
  for (const auto& [name, value] : tags) filters.raw(JsonObject().text("Key", name).json());
  return JsonObject()
      .number("ResourcesPerPage", 100)
      .texts("ResourceTypeFilters", split(service.resources, ' '))
      .list("TagFilters", filters);
}

void write_metric(const Metric& metric, CborWriter& out) {
  out.text("Namespace").text(metric.service).text("MetricName").text(metric.name);
  out.text("Dimensions").array(metric.dimensions.size());
  for (const auto& [name, value] : metric.dimensions)
    out.map(2).text("Name").text(name).text("Value").text(value);
}

Metric read_metric(const CborValue& value) {
  Metric metric{.service = value["Namespace"].text, .name = value["MetricName"].text};
  for (const CborValue& dimension : value["Dimensions"].elements)
    metric.dimensions.emplace(dimension["Name"].text, dimension["Value"].text);
  return metric;
}

bool is_plain(std::string_view statistic) {
  constexpr std::array<std::string_view, 5> plain = {"Average", "Maximum", "Minimum", "SampleCount",
                                                     "Sum"};
  return contains(plain, statistic);
}

}  // namespace

Task<Result<std::string>> Api::post(std::string service, std::string path, net::Headers headers,
                                    std::string body, StopToken stop) {
  if (!credentials_) {
    CO_TRY(credentials_, aws::CredentialSource::create({.role_arn = role_.role_arn,
                                                        .external_id = role_.external_id,
                                                        .region = region_,
                                                        .use_fips_endpoint = uses_fips_},
                                                       executor_, real_clock()));
    CO_TRY(client_,
           net::HttpClient::create(executor_.any(), {.proxy = {.from_environment = true}}));
  }
  const ServicePlace place = find_place(service, region_, uses_fips_, environment);
  CO_TRY(const net::Url url, net::parse_url(place.url + path));
  // The requests of a scrape easily are more than AWS allows at once.
  clouds::Retries retries(real_clock());
  while (true) {
    CO_TRY(const auto credentials, co_await credentials_->get(stop));
    net::Request request{.method = "POST",
                         .url = place.url + path,
                         .headers = headers,
                         .body = body,
                         .timeout = request_timeout};
    for (const net::Header& header : aws::sign({.method = "POST",
                                                .url = url,
                                                .headers = headers,
                                                .body = body,
                                                .region = place.region,
                                                .service = service},
                                               credentials, real_clock().wall()))
      request.headers.set(header.name, header.value);
    auto response = co_await client_->fetch(std::move(request), stop);
    if (response && response->is_success()) co_return std::move(response->body);
    if (response && response->status == 403) credentials_->forget();
    const auto pause = retries.next_pause(
        response, response && aws::is_throttling(read_refusal(response->body).code));
    if (pause && co_await real_clock().sleep(*pause, stop) == Wake::elapsed) continue;
    co_return std::unexpected(
        (response ? error_of(*response) : std::move(response).error()).with_context(service));
  }
}

Task<Result<CborValue>> Api::ask_cloudwatch(std::string operation, CborWriter api_query,
                                            StopToken stop) {
  net::Headers headers;
  headers.set("Content-Type", "application/cbor");
  headers.set("Accept", "application/cbor");
  headers.set("Smithy-Protocol", "rpc-v2-cbor");
  CO_TRY(
      const std::string answer,
      co_await post("monitoring", "/service/GraniteServiceVersion20100801/operation/" + operation,
                    std::move(headers), api_query.bytes(), std::move(stop)));
  co_return parse_cbor(answer);
}

Task<Result<std::string>> Api::query(std::string service, std::string form, StopToken stop) {
  net::Headers headers;
  headers.set("Content-Type", std::string(form_type));
  co_return co_await post(std::move(service), "/", std::move(headers), std::move(form),
                          std::move(stop));
}

Task<Result<Account>> Api::account(StopToken stop) {
  if (account_) co_return *account_;
  CO_TRY(const std::string identity,
         co_await query("sts", "Action=GetCallerIdentity&Version=2011-06-15", stop));
  CO_TRY(const XmlElement root, parse_xml(identity));
  Account account{.id = root["GetCallerIdentityResult"]["Account"].text};
  // The account alias is optional: the role may lack the permission, or the account an alias.
  const auto aliases =
      co_await query("iam", "Action=ListAccountAliases&Version=2010-05-08", std::move(stop));
  if (aliases)
    if (const auto answer = parse_xml(*aliases))
      account.alias = (*answer)["ListAccountAliasesResult"]["AccountAliases"]["member"].text;
  account_ = account;
  co_return account;
}

Task<Result<std::vector<Resource>>> Api::find_scaling_groups(StopToken stop) {
  std::vector<Resource> found;
  std::string token;
  for (PageTokens pages;;) {
    ++counts_.auto_scaling;
    std::string form = "Action=DescribeAutoScalingGroups&Version=2011-01-01&MaxRecords=100";
    if (!token.empty()) form += "&NextToken=" + aws::escape(token);
    CO_TRY(const std::string answer, co_await query("autoscaling", std::move(form), stop));
    CO_TRY(const XmlElement root, parse_xml(answer));
    const XmlElement& result = root["DescribeAutoScalingGroupsResult"];
    for (const XmlElement& group : result["AutoScalingGroups"].children) {
      Resource& resource = found.emplace_back();
      resource.arn = group["AutoScalingGroupARN"].text;
      for (const XmlElement& tag : group["Tags"].children)
        resource.tags.emplace(tag["Key"].text, tag["Value"].text);
    }
    token = result["NextToken"].text;
    if (token.empty()) break;
    CO_TRY(pages.add(token));
  }
  co_return found;
}

Task<Result<std::vector<Resource>>> Api::find_resources(const Service* service,
                                                        std::map<std::string, std::string> tags,
                                                        StopToken stop) {
  std::vector<Resource> found;
  if (service->metrics == "AWS/AutoScaling") {
    CO_TRY(found, co_await find_scaling_groups(stop));
  } else if (!service->resources.empty()) {
    const JsonObject api_query = resource_query(*service, tags);
    std::string token;
    for (PageTokens pages;;) {
      const std::string body = JsonObject(api_query).optional_text("PaginationToken", token).json();
      net::Headers headers;
      headers.set("Content-Type", "application/x-amz-json-1.1");
      headers.set("X-Amz-Target", "ResourceGroupsTaggingAPI_20170126.GetResources");
      ++counts_.get_resources;
      CO_TRY(const std::string answer,
             co_await post("tagging", "/", std::move(headers), body, stop));
      CO_TRY(const JsonDocument document, JsonDocument::parse(answer));
      for (const JsonNode& item : document.root()["ResourceTagMappingList"].elements()) {
        Resource& resource = found.emplace_back();
        resource.arn = item["ResourceARN"].text();
        for (const JsonNode& tag : item["Tags"].elements())
          resource.tags.emplace(tag["Key"].text(), tag["Value"].text());
      }
      token = document.root()["PaginationToken"].text();
      if (token.empty()) break;
      CO_TRY(pages.add(token));
    }
  }
  for (const auto& [name, value] : tags) {
    CO_TRY(const auto wanted, SearchExpression::create(value));
    std::erase_if(found, [&](const Resource& resource) {
      const auto tag = resource.tags.find(name);
      return tag == resource.tags.end() || !wanted.matches(tag->second);
    });
  }
  co_return found;
}

Task<Result<std::vector<Metric>>> Api::list_metrics(std::string service, std::string name,
                                                    bool recently_active_only, StopToken stop) {
  std::vector<Metric> found;
  std::string token;
  for (PageTokens pages;;) {
    CborWriter api_query;
    api_query.map(2 + (recently_active_only ? 1 : 0) + (token.empty() ? 0 : 1));
    api_query.text("Namespace").text(service).text("MetricName").text(name);
    if (recently_active_only) api_query.text("RecentlyActive").text("PT3H");
    if (!token.empty()) api_query.text("NextToken").text(token);
    ++counts_.list_metrics;
    CO_TRY(const CborValue answer,
           co_await ask_cloudwatch("ListMetrics", std::move(api_query), stop));
    for (const CborValue& item : answer["Metrics"].elements) found.push_back(read_metric(item));
    token = answer["NextToken"].text;
    if (token.empty()) break;
    CO_TRY(pages.add(token));
  }
  co_return found;
}

Task<Result<std::vector<std::optional<Point>>>> Api::get_data(std::vector<Query> queries,
                                                              int64_t start, int64_t end,
                                                              StopToken stop) {
  std::vector<std::optional<Point>> points(queries.size());
  counts_.metrics_requested += queries.size();
  std::string token;
  for (PageTokens pages;;) {
    CborWriter asked;
    asked.map(4 + (token.empty() ? 0 : 1));
    asked.text("StartTime").time(start).text("EndTime").time(end);
    asked.text("ScanBy").text("TimestampDescending");
    asked.text("MetricDataQueries").array(queries.size());
    for (size_t i = 0; i < queries.size(); ++i) {
      const Query& api_query = queries[i];
      asked.map(3).text("Id").text(fmt::format("id_{}", i)).text("ReturnData").boolean(true);
      asked.text("MetricStat").map(3).text("Period");
      asked.integer(static_cast<uint64_t>(api_query.period)).text("Stat").text(api_query.statistic);
      asked.text("Metric").map(3);
      write_metric(api_query.metric, asked);
    }
    if (!token.empty()) asked.text("NextToken").text(token);
    ++counts_.get_metric_data;
    CO_TRY(const CborValue answer,
           co_await ask_cloudwatch("GetMetricData", std::move(asked), stop));
    for (const CborValue& result : answer["MetricDataResults"].elements) {
      const std::string& id = result["Id"].text;
      const auto index = parse_integer(id.starts_with("id_") ? id.substr(3) : "").value_or(-1);
      const auto& values = result["Values"].elements;
      const auto& times = result["Timestamps"].elements;
      if (index < 0 || index >= std::ssize(points) || values.empty() || times.empty()) continue;
      std::optional<Point>& point = points[static_cast<size_t>(index)];
      if (point) continue;
      point = Point{.value = values.front().number,
                    .seconds = static_cast<int64_t>(times.front().number)};
    }
    token = answer["NextToken"].text;
    if (token.empty()) break;
    CO_TRY(pages.add(token));
  }
  co_return points;
}

std::vector<CborWriter> statistics_queries(const Query& api_query,
                                           const std::vector<std::string>& statistics,
                                           int64_t start, int64_t end) {
  std::vector<std::string> plain;
  std::vector<std::string> other;
  for (const std::string& name : statistics) (is_plain(name) ? plain : other).push_back(name);
  std::vector<CborWriter> queries;
  for (const auto& [member, names] :
       {std::pair<std::string_view, const std::vector<std::string>&>("Statistics", plain),
        {"ExtendedStatistics", other}}) {
    if (names.empty()) continue;
    CborWriter& asked = queries.emplace_back();
    asked.map(7);
    write_metric(api_query.metric, asked);
    asked.text("StartTime").time(start).text("EndTime").time(end);
    asked.text("Period").integer(static_cast<uint64_t>(api_query.period));
    asked.text(member).array(names.size());
    for (const std::string& name : names) asked.text(name);
  }
  return queries;
}

Task<Result<std::map<std::string, Point>>> Api::get_statistics(Query api_query,
                                                               std::vector<std::string> statistics,
                                                               int64_t start, int64_t end,
                                                               StopToken stop) {
  std::map<std::string, Point> newest;
  for (CborWriter& asked : statistics_queries(api_query, statistics, start, end)) {
    ++counts_.get_metric_statistics;
    CO_TRY(const CborValue answer,
           co_await ask_cloudwatch("GetMetricStatistics", std::move(asked), stop));
    for (const CborValue& point : answer["Datapoints"].elements) {
      const auto seconds = static_cast<int64_t>(point["Timestamp"].number);
      for (const std::string& name : statistics) {
        const CborValue& value = is_plain(name) ? point[name] : point["ExtendedStatistics"][name];
        if (value.kind != CborValue::Kind::number) continue;
        Point& known = newest[name];
        if (seconds >= known.seconds) known = {.value = value.number, .seconds = seconds};
      }
    }
  }
  co_return newest;
}

}  // namespace alloy::prometheus::exporter_cloudwatch

#include "components/otelcol/receiver/awscloudwatch/log_service.h"

#include <algorithm>

#include <fmt/format.h>

#include "components/shared/clouds/page_tokens.h"
#include "text/json/json_builder.h"
#include "text/json_document.h"
#include "text/xml.h"

namespace alloy::otelcol::receiver_awscloudwatch {
namespace {

// The limit for a response.
constexpr int64_t groups_max = 50;

}  // namespace

std::string Selection::key() const {
  std::string text = group;
  if (!prefix.empty()) text += "|" + prefix;
  for (const std::string& name : names) text += "|=" + name;
  return text;
}

std::vector<Selection> selections_of(const std::string& group, const StreamArguments& streams) {
  std::vector<Selection> selections;
  for (const std::string& prefix : streams.prefixes) selections.push_back({group, {}, prefix});
  if (!streams.names.empty() || streams.prefixes.empty()) {
    selections.push_back({group, streams.names, ""});
  }
  return selections;
}

Result<std::shared_ptr<LogService>> LogService::create(const Arguments& arguments,
                                                       const Options& component) {
  const aws::CredentialOptions credentials = {.profile = arguments.profile,
                                              .machine_endpoint = arguments.imds_endpoint};
  TRY(auto client, aws::SignedClient::create({.service = "logs",
                                              .host = {},
                                              .endpoint = {},
                                              .region = arguments.region,
                                              .credentials = credentials},
                                             component.executor, component.clock));
  TRY(auto tokens, aws::SignedClient::create({.service = "sts",
                                              .host = {},
                                              .endpoint = {},
                                              .region = arguments.region,
                                              .credentials = credentials},
                                             component.executor, component.clock));
  return std::shared_ptr<LogService>(
      new LogService(std::move(client), std::move(tokens), arguments.logs.max_events_per_request));
}

Task<Result<std::string>> LogService::call(std::string action, std::string body, StopToken stop) {
  CO_TRY(const std::string url, co_await client_->url(stop));
  net::Request request{.method = "POST", .url = url + "/", .body = body, .timeout = 1min};
  request.headers.add("Content-Type", "application/x-amz-json-1.1");
  request.headers.add("X-Amz-Target", "Logs_20140328." + action);
  CO_TRY(auto answer, co_await client_->send(std::move(request), std::move(stop)));
  CO_TRY(aws::check_answer(answer));
  co_return std::move(answer.body);
}

Task<Result<LogService::Page>> LogService::events(const Selection* selection, Window window,
                                                  std::string token, StopToken stop) {
  JsonObject body;
  body.text(selection->group.starts_with("arn:") ? "logGroupIdentifier" : "logGroupName",
            selection->group);
  body.number("startTime", window.start);
  body.number("endTime", window.end).number("limit", events_max_);
  if (!selection->names.empty()) body.texts("logStreamNames", selection->names);
  body.optional_text("logStreamNamePrefix", selection->prefix).optional_text("nextToken", token);
  CO_TRY(const std::string json, co_await call("FilterLogEvents", body.json(), std::move(stop)));
  co_return parse_events(json);
}

Result<LogService::Page> parse_events(std::string_view json) {
  TRY(const auto document, JsonDocument::parse(json));
  LogService::Page page{.events = {}, .next = std::string(document.root()["nextToken"].text())};
  for (const JsonNode event : document.root()["events"].elements()) {
    if (!event["timestamp"] || !event["eventId"] || !event["message"]) continue;
    page.events.push_back({.id = std::string(event["eventId"].text()),
                           .stream = std::string(event["logStreamName"].text()),
                           .message = std::string(event["message"].text()),
                           .milliseconds = event["timestamp"].integer()});
  }
  TRY(document.check());
  return page;
}

Task<Result<std::vector<std::string>>> LogService::groups(DiscoveryArguments wanted,
                                                          std::string account, StopToken stop) {
  const int64_t limit = wanted.limit;
  const bool names_owners = wanted.include_linked_accounts && !account.empty();
  std::vector<std::string> groups;
  std::string token;
  PageTokens pages;
  do {
    JsonObject body;
    body.number("limit", groups_max).optional_text("logGroupNamePrefix", wanted.prefix);
    // The API takes a prefix or a pattern, not both, so with a prefix the pattern is applied
    // locally.
    if (wanted.prefix.empty()) body.optional_text("logGroupNamePattern", wanted.pattern);
    if (wanted.include_linked_accounts) body.flag("includeLinkedAccounts", true);
    if (!wanted.account_identifiers.empty())
      body.texts("accountIdentifiers", wanted.account_identifiers);
    body.optional_text("nextToken", token);
    CO_TRY(const std::string json, co_await call("DescribeLogGroups", body.json(), stop));
    CO_TRY(const auto document, JsonDocument::parse(json));
    for (const JsonNode group : document.root()["logGroups"].elements()) {
      const std::string name(group["logGroupName"].text());
      if (!wanted.prefix.empty() && !name.contains(wanted.pattern)) continue;
      // AWS only finds another account's group by its ARN. Our own keep their saved positions.
      std::string_view arn = group["arn"].text();
      if (arn.ends_with(":*")) arn.remove_suffix(2);
      const bool is_foreign = names_owners && !arn.empty() && !arn.contains(":" + account + ":");
      groups.push_back(is_foreign ? std::string(arn) : name);
    }
    token = document.root()["nextToken"].text();
    CO_TRY(pages.add(token));
    CO_TRY(document.check());
  } while (!token.empty() && std::ssize(groups) < limit);
  if (std::ssize(groups) > limit) groups.resize(static_cast<size_t>(limit));
  co_return groups;
}

Task<std::string> LogService::account(StopToken stop) {
  const auto url = co_await tokens_->url(stop);
  if (!url) co_return std::string();
  net::Request request{.url = *url + "/?Action=GetCallerIdentity&Version=2011-06-15",
                       .timeout = 30s};
  const auto answer = co_await tokens_->send(std::move(request), std::move(stop));
  if (!answer || !answer->is_success()) co_return std::string();
  const auto root = parse_xml(answer->body);
  if (!root) co_return std::string();
  co_return (*root)["GetCallerIdentityResult"]["Account"].text;
}

}  // namespace alloy::otelcol::receiver_awscloudwatch

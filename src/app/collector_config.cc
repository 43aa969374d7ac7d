#include "app/collector_config.h"

#include <cstdlib>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/foreign_config.h"
#include "app/service_blocks.h"
#include "app/trial_load.h"
#include "base/contains.h"
#include "base/file.h"
#include "component/registry.h"
#include "convert/otelcol/translation.h"
#include "net/http/client/http_client.h"
#include "runtime/validation/validate.h"

namespace alloy::app {
namespace {

Task<> fetch_config(AnyExecutor executor, std::string url, Result<net::Response>* answer) {
  auto client = net::HttpClient::create(std::move(executor), {.proxy = {.from_environment = true}});
  if (!client) {
    *answer = std::unexpected(std::move(client).error());
    co_return;
  }
  net::Request request{.url = std::move(url), .timeout = 30s, .body_size_max = 16 << 20};
  *answer = co_await (*client)->fetch(std::move(request), StopToken{});
}

Result<std::string> download_config(const std::string& url) {
  TRY(const auto executor, Executor::create(1, 1));
  Result<net::Response> answer = fail("");
  executor->run(fetch_config(executor->any(), url, &answer));
  if (!answer) return std::unexpected(std::move(answer).error());
  if (answer->status != 200)
    return fail(fmt::format("the server answered {}", answer->status_line));
  return std::move(answer->body);
}

convert::otelcol::Providers real_providers() {
  return {.read_variable = [](const std::string& name) -> std::optional<std::string> {
            const char* value = std::getenv(name.c_str());
            if (value == nullptr) return std::nullopt;
            return value;
          },
          .read_file = [](const std::string& path) { return read_file(path); },
          .download = download_config};
}

using convert::otelcol::OwnTelemetry;

Result<CollectorConfig> translate_and_check(const convert::otelcol::MergedSources& merged,
                                            CollectorCheck check, OwnTelemetry own) {
  TRY(const auto translation,
      convert::otelcol::Translation::create(merged, convertible_blocks(), own));
  CollectorConfig config{
      .source = runtime::config_from_text("translated.alloy", translation.text()),
      .warnings = translation.warnings(),
      .replacements = merged.replacements,
      .describe = [translation](const syntax::Diagnostic& mistake) {
        return translation.describe(mistake.range.start.line, mistake.message);
      }};
  // The Collector has no levels of stability to allow.
  const runtime::ValidateOptions rules = {.components = built_in_components(),
                                          .components_left_out = components_left_out(),
                                          .services = describe_service_blocks(),
                                          .stability_min = Stability::experimental,
                                          .community_enabled = true,
                                          .is_strict = true};
  syntax::Diagnostics found = runtime::validate(config.source, rules);
  if (check == CollectorCheck::trial_load && !found.has_errors())
    found.merge(find_errors_by_loading(config.source, rules));
  std::vector<std::string> errors;
  for (const syntax::Diagnostic& each : found) {
    auto& texts = each.severity == syntax::Severity::error ? errors : config.warnings;
    std::string text = config.describe(each);
    if (!contains(texts, text)) texts.push_back(std::move(text));
  }
  if (errors.empty()) return config;
  return fail(fmt::format("{}", fmt::join(errors, "\n")), ErrorKind::invalid);
}

}  // namespace

Result<CollectorConfig> read_collector_config(const CollectorSources& sources,
                                              CollectorCheck check) {
  if (sources.locations.empty())
    return fail("at least one config flag must be provided", ErrorKind::invalid);
  TRY(const auto merged,
      convert::otelcol::merge_sources(sources.locations, sources.settings, real_providers()));
  auto whole = translate_and_check(merged, check, OwnTelemetry::pushed);
  if (whole) return whole;
  // A Collector that can't report about itself as it is told should still do its work.
  TRY(CollectorConfig config, translate_and_check(merged, check, OwnTelemetry::left_out));
  config.warnings.push_back("the program's own telemetry isn't pushed: " + whole.error().message());
  return config;
}

}  // namespace alloy::app

#include "runtime/validation/validate_portable.h"

#include <array>
#include <set>

#include "base/contains.h"
#include "runtime/graph/blocks.h"
#include "runtime/lifecycle.h"
#include "runtime/testing/test_files.h"
#include "syntax/dynamic_block.h"
#include "syntax/literal.h"
#include "syntax/parser.h"
#include "syntax/parts.h"
#include "syntax/printer.h"
#include "values/references.h"
#include "values/stdlib.h"

namespace alloy::runtime {
namespace {

// The components and settings that the release of Grafana Alloy which we match doesn't have.
constexpr std::array additions = std::to_array<std::string_view>({
    "argument/type",
    "beyla.ebpf/beyla_path",
    "beyla.ebpf/discovery/default_exclude_instrument/target_pids",
    "beyla.ebpf/discovery/default_exclude_services/target_pids",
    "beyla.ebpf/discovery/exclude_instrument/target_pids",
    "beyla.ebpf/discovery/exclude_services/target_pids",
    "beyla.ebpf/discovery/instrument/target_pids",
    "beyla.ebpf/discovery/services/target_pids",
    "beyla.ebpf/discovery/survey/target_pids",
    "beyla.ebpf/ebpf/log_enricher/services/service/target_pids",
    "beyla.ebpf/ebpf/payload_extraction/http/enrichment/rule",
    "beyla.ebpf/ebpf/payload_extraction/http/genai",
    "beyla.ebpf/injector/exclude_instrument/target_pids",
    "beyla.ebpf/injector/instrument/target_pids",
    "beyla.ebpf/injector/propagators",
    "beyla.ebpf/injector/sampler",
    "beyla.ebpf/metrics/buckets/gen_ai_client_duration_histogram",
    "beyla.ebpf/metrics/buckets/gen_ai_token_usage_histogram",
    "beyla.ebpf/metrics/native_histograms",
    "beyla.ebpf/metrics/network/geo_ip/cache_ttl",
    "beyla.ebpf/metrics/network/geo_ip/ipinfo_path",
    "beyla.ebpf/metrics/network/geo_ip/maxmind_asn_path",
    "beyla.ebpf/metrics/network/geo_ip/maxmind_country_path",
    "beyla.ebpf/metrics/network/reverse_dns/cache_ttl",
    "beyla.ebpf/metrics/span_service_cache_size",
    "beyla.ebpf/stats/geo_ip/cache_ttl",
    "beyla.ebpf/stats/geo_ip/ipinfo_path",
    "beyla.ebpf/stats/geo_ip/maxmind_asn_path",
    "beyla.ebpf/stats/geo_ip/maxmind_country_path",
    "beyla.ebpf/stats/reverse_dns/cache_ttl",
    "otelcol.connector.failover",
    "otelcol.connector.forward",
    "otelcol.connector.routing",
    "otelcol.connector.spanlogs/debug_metrics",
    "otelcol.exporter.clickhouse",
    "otelcol.exporter.elasticsearch",
    "otelcol.exporter.googlecloud/metric/managed_prometheus",
    "otelcol.exporter.jaeger",
    "otelcol.exporter.nop",
    "otelcol.exporter.opensearch",
    "otelcol.exporter.prometheus_endpoint",
    "otelcol.exporter.zipkin",
    "otelcol.extension.health_check",
    "otelcol.extension.k8s_leader_elector",
    "otelcol.extension.own_metrics",
    "otelcol.extension.pprof",
    "otelcol.extension.zpages",
    "otelcol.processor.gen_ai_normalizer",
    "otelcol.processor.tail_sampling/clustering",
    "otelcol.processor.tail_sampling/waiting_traces",
    "otelcol.receiver.docker_stats",
    "otelcol.receiver.hostmetrics",
    "otelcol.receiver.httpcheck",
    "otelcol.receiver.k8s_cluster",
    "otelcol.receiver.k8s_events",
    "otelcol.receiver.k8sobjects",
    "otelcol.receiver.kafkametrics",
    "otelcol.receiver.kubeletstats",
    "otelcol.receiver.postgresql",
    "otelcol.receiver.redis",
    "prometheus.aggregate",
    "prometheus.budget",
    "prometheus.remote_write/endpoint/tenant",
    "remote.kubernetes.lease",
});

// Recognises `x != null && x.a`: the right side looks into what the left one compares with null.
// Other uses only differ from Grafana Alloy for certain values, which the text doesn't show.
bool relies_on_stopping_early(const syntax::BinaryExpression& step) {
  using syntax::TokenKind;
  if (step.operation != TokenKind::logical_and && step.operation != TokenKind::logical_or)
    return false;
  const syntax::Expression* left = step.left;
  while (const auto* paren = syntax::as<syntax::ParenExpression>(*left)) left = paren->inner;
  const auto* test = syntax::as<syntax::BinaryExpression>(*left);
  if (test != nullptr && test->operation == step.operation)
    test = syntax::as<syntax::BinaryExpression>(*test->right);
  const auto* with = test ? syntax::as<syntax::LiteralExpression>(*test->right) : nullptr;
  if (with == nullptr || with->literal_kind != TokenKind::null) return false;
  const std::string tested = syntax::print(*test->left);
  const std::string right = syntax::print(*step.right);
  return right.contains(tested + ".") || right.contains(tested + "[");
}

class UnportableFinder {
 public:
  // The names that the files define hide the functions and blocks that we have added.
  void learn_names(syntax::Body body) {
    for (const syntax::Statement* statement : body) {
      const auto* block = syntax::as<syntax::BlockStatement>(*statement);
      if (block == nullptr) continue;
      if (block->name == "declare" || block->name.starts_with("import."))
        defined_.emplace(block->label);
      if (const auto* name = literal_of(*block, "var", syntax::TokenKind::string);
          name != nullptr && block->name == "foreach")
        defined_.insert(syntax::unquote(name->text).value_or(""));
      learn_names(block->body);
    }
  }

  syntax::Diagnostics find_in(const syntax::File& file) {
    file_ = file.name();
    visit_module(file.body());
    return std::exchange(found_, {});
  }

 private:
  void visit_module(syntax::Body body) {
    for (const syntax::Statement* statement : body) {
      const auto* block = syntax::as<syntax::BlockStatement>(*statement);
      if (block == nullptr) continue;
      if (block->name == "declare") {
        visit_module(block->body);
        continue;
      }
      const bool is_custom = defined_.contains(block->name.substr(0, block->name.find('.'))) &&
                             !is_config_block(block->name);
      if (!is_custom && (block->name == locals_name || is_addition(block->name)))
        add(block->name_span(), block->name);
      if (block->name == "import.string") visit_imported(*block);
      visit_settings(block->body, is_custom ? "" : std::string(block->name));
      if (block->name != "foreach") visit_references(block->body);
    }
  }

  void visit_settings(syntax::Body body, const std::string& path) {
    for (const syntax::Statement* const& statement : body) {
      const auto* block = syntax::as<syntax::BlockStatement>(*statement);
      if (path == "foreach" && block != nullptr && block->name == "template") {
        visit_module(block->body);
        continue;
      }
      if (path == "foreach") visit_references({&statement, 1});
      if (const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement)) {
        if (is_addition(fmt::format("{}/{}", path, attribute->name.name)))
          add({attribute->name.position, attribute->name.end()},
              fmt::format("argument \"{}\" in {}", attribute->name.name, path));
        visit(*attribute->value);
        continue;
      }
      const std::string inner = fmt::format("{}/{}", path, block->name);
      if (syntax::is_dynamic(*block) || is_lifecycle(block) || is_addition(inner))
        add(block->name_span(), fmt::format("block \"{}\"", block->name));
      visit_settings(block->body, inner);
    }
  }

  void visit_imported(const syntax::BlockStatement& import) {
    const auto* content = literal_of(import, "content", syntax::TokenKind::string);
    if (content == nullptr) return;
    const auto file =
        syntax::parse_file(std::string(import.label), syntax::unquote(content->text).value_or(""));
    if (!file) return;
    UnportableFinder inside;
    inside.learn_names((*file)->body());
    for (const syntax::Diagnostic& found : inside.find_in(**file))
      found_.add_error({file_, import.start, import.left_curly},
                       "in the imported text, " + found.to_string());
  }

  void visit_references(syntax::Body body) {
    for (const Reference& reference : references(body)) {
      const std::string_view first = reference.names.front().name;
      if (is_added_standard(first) && !defined_.contains(first))
        add(reference.span(), "function " + reference.to_string());
    }
  }

  void visit(const syntax::Expression& expression) {
    const syntax::Span start{expression.start, expression.start.plus(1)};
    if (expression.kind == syntax::ExpressionKind::conditional) add(start, "conditions with if");
    if (expression.kind == syntax::ExpressionKind::loop) add(start, "loops with for");
    if (const auto* last = syntax::as<syntax::BinaryExpression>(expression)) {
      for (const syntax::BinaryExpression* step : syntax::chain_of(*last))
        if (relies_on_stopping_early(*step))
          add({step->operation_position, step->operation_position.plus(1)},
              fmt::format("{} that stops early", syntax::name_of(step->operation)));
    }
    for (const syntax::Expression* part : syntax::parts_of(expression)) visit(*part);
  }

  void add(syntax::Span span, std::string_view what) {
    found_.add_error({file_, span.start, span.end}, fmt::format("Grafana Alloy has no {}", what));
  }

  std::set<std::string, std::less<>> defined_;
  std::string file_;
  syntax::Diagnostics found_;
};

}  // namespace

bool is_addition(std::string_view path) { return contains(additions, path); }

syntax::Diagnostics find_unportable(const ConfigSource& source) {
  UnportableFinder finder;
  std::vector<syntax::FilePointer> files;
  syntax::Diagnostics found;
  for (const syntax::SourcePointer& text : source.files) {
    if (is_test_file(*text)) {
      found.add_error({text->name, {}, {}},
                      "Grafana Alloy would load this test file as a configuration");
    } else if (const auto file = syntax::parse_file(text)) {
      finder.learn_names(files.emplace_back(*file)->body());
    }
  }
  for (const syntax::FilePointer& file : files) found.merge(finder.find_in(*file));
  return found;
}

}  // namespace alloy::runtime

#include "schema/changed_meanings.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "schema/find_field.h"

namespace alloy {
namespace {

struct ChangedMeaning {
  std::string_view since;       // The release that changed the meaning.
  std::string_view subject;     // The keyword under which the changelog describes the change.
  std::string_view schema_has;  // A field name that identifies the kind of block.
  std::string_view attribute;
  std::string_view literal_has;
  std::string_view beside = {};   // Another field that must be set too.
  std::string_view without = {};  // The warning only applies if this field is absent.
  std::string_view message;
  std::string_view remedy;
};

constexpr std::string_view authority_wins = "insecure has no effect beside an authority";
constexpr std::string_view remove_authority = "remove the authority for a server without TLS";

constexpr ChangedMeaning changed_meanings[] = {
    {.since = "1.0.0",
     .subject = "a gRPC exporter whose `endpoint` begins with `http://`",
     .schema_has = "balancer_name",
     .attribute = "endpoint",
     .literal_has = "http://",
     .without = "tls",
     .message = "with http://, TLS is tried first, and plain text if the server has none",
     .remedy = "write https:// for TLS, or add tls { insecure = true } for plain text"},
    {.since = "1.0.0",
     .subject = "`insecure` beside `ca_file`, also for Kafka, syslog and Solace",
     .schema_has = "ca_file",
     .attribute = "insecure",
     .literal_has = "true",
     .beside = "ca_file",
     .message = authority_wins,
     .remedy = remove_authority},
    {.since = "1.0.0",
     .subject = "`insecure` beside `ca_pem`",
     .schema_has = "ca_pem",
     .attribute = "insecure",
     .literal_has = "true",
     .beside = "ca_pem",
     .message = authority_wins,
     .remedy = remove_authority},
    {.since = "1.0.0",
     .subject = "MySQL with `tls=skip-verify`",
     .schema_has = "data_source_name",
     .attribute = "data_source_name",
     .literal_has = "tls=skip-verify",
     .message = "tls=skip-verify fails if the server has no TLS",
     .remedy = "write tls=preferred to allow plain text"},
};

// An empty text counts as not written.
bool is_written(syntax::Body body, std::string_view name) {
  return std::ranges::any_of(body, [name](const syntax::Statement* statement) {
    const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement);
    if (attribute == nullptr) {
      const auto* block = syntax::as<syntax::BlockStatement>(*statement);
      return block->name == name || block->label == name;
    }
    const auto* literal = syntax::as<syntax::LiteralExpression>(*attribute->value);
    return attribute->name.name == name && (literal == nullptr || literal->text != "\"\"");
  });
}

}  // namespace

std::string table_of_changed_meanings() {
  std::string table =
      "| since | if you have | this changes | what to do |\n| --- | --- | --- | --- |\n";
  for (const ChangedMeaning& change : changed_meanings)
    table += fmt::format("| {} | {} | {} | {} |\n", change.since, change.subject, change.message,
                         change.remedy);
  return table;
}

syntax::Diagnostics find_changed_meanings(const Schema& schema, syntax::Body body,
                                          std::string_view file) {
  syntax::Diagnostics found;
  std::set<const ChangedMeaning*> tried;  // Each rule scans the body, so try it only once.
  for (const syntax::Statement* statement : body) {
    const auto* attribute = syntax::as<syntax::AttributeStatement>(*statement);
    if (attribute == nullptr) continue;
    const auto* literal = syntax::as<syntax::LiteralExpression>(*attribute->value);
    for (const ChangedMeaning& change : changed_meanings) {
      const bool is_met = attribute->name.name == change.attribute && literal != nullptr &&
                          literal->text.contains(change.literal_has) &&
                          tried.insert(&change).second &&
                          find_field(schema, nullptr, change.schema_has) &&
                          (change.beside.empty() || is_written(body, change.beside)) &&
                          (change.without.empty() || !is_written(body, change.without));
      if (!is_met) continue;
      found.add({.severity = syntax::Severity::warning,
                 .range = {std::string(file), statement->start, statement->end},
                 .message = std::string(change.message),
                 .notes = {std::string(change.remedy)}});
    }
  }
  return found;
}

}  // namespace alloy

// Walks the arguments of all components and blocks, and asks for the marks that protect users.
#include <filesystem>
#include <map>
#include <set>

#include <doctest/doctest.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "app/service_blocks.h"
#include "base/contains.h"
#include "base/file.h"
#include "base/memory/memory_ceiling.h"
#include "base/system/hidden_machine.h"
#include "base/text.h"
#include "component/named_components.h"
#include "component/registry.h"
#include "runtime/graph/blocks.h"
#include "schema/find_field.h"
#include "text/evaluation_budget.h"

namespace alloy::app {
namespace {

// Gets a path such as "otelcol.receiver.otlp/http/auth".
using FieldVisit = std::function<void(const std::string& path, const Field& field)>;

const MemberType& innermost(const MemberType& type) {
  return type.element != nullptr && type.kind != MemberKind::custom ? innermost(*type.element)
                                                                    : type;
}

void visit_fields(const Schema& schema, const std::string& path, std::set<const Schema*> around,
                  const FieldVisit& visit) {
  if (!around.insert(&schema).second) return;  // Stages contain stages.
  for (const Field& field : schema.fields) {
    const std::string own = field.name.empty() ? path : fmt::format("{}/{}", path, field.name);
    const MemberType& type = innermost(*field.type);
    if (type.kind == MemberKind::structure)
      visit_fields(type.schema(), own, around, visit);
    else
      visit(own, field);
  }
}

void visit_all_arguments(const FieldVisit& visit) {
  for (const ComponentType* type : built_in_components())
    visit_fields(*type->arguments, std::string(type->name), {}, visit);
  for (const auto& [name, schema] : describe_service_blocks())
    if (schema != nullptr) visit_fields(*schema, std::string(name), {}, visit);
  for (const char* name : {"tracing", "import.http", "import.git"})
    visit_fields(*runtime::config_block_schema(name), name, {}, visit);
}

// Collects the schemas of a block and of all blocks in it, each with the first path to it.
void collect_schemas(const Schema& schema, const std::string& path,
                     std::map<const Schema*, std::string>& found) {
  if (!found.try_emplace(&schema, path).second) return;
  for (const Field& field : schema.fields) {
    const MemberType& type = innermost(*field.type);
    if (type.kind == MemberKind::structure)
      collect_schemas(type.schema(), fmt::format("{}/{}", path, field.name), found);
  }
}

// Returns the string that the member is or holds, after it has made one. It is null for other
// types.
std::string* make_string_in(const MemberType& type, void* member) {
  if (innermost(type).kind != MemberKind::string) return nullptr;
  if (type.kind == MemberKind::string) return static_cast<std::string*>(member);
  if (type.kind == MemberKind::optional)
    return make_string_in(*type.element, type.optional->emplace(member));
  if (type.kind == MemberKind::map)
    return make_string_in(*type.element, type.map->insert(member, "a"));
  type.list->assign(member, 1);
  return make_string_in(*type.element, type.list->element(member, 0));
}

// Returns a block with the text in one field. Its other required strings have a harmless word.
std::shared_ptr<void> block_with(const Schema& schema, const Field& wanted, std::string_view text) {
  std::shared_ptr<void> block = schema.create();
  for (const Field& field : schema.fields) {
    if (&field != &wanted && field.presence != Presence::required) continue;
    if (std::string* const string = make_string_in(*field.type, field.member(block.get())))
      *string = &field == &wanted ? text : "a";
  }
  return block;
}

// Each is short, and multiplies in a pattern, a glob, a template, JSON or YAML.
std::vector<std::string> multiplying_texts() {
  const auto times = [](size_t count, std::string_view text) {
    return fmt::format("{}", fmt::join(std::vector(count, text), ""));
  };
  std::string aliases = "a0: &a0 [x]\n";
  for (int i = 0; i < 30; ++i) aliases += fmt::format("a{1}: &a{1} [*a{0}, *a{0}]\n", i, i + 1);
  return {times(200, "\\pL{1000}"), times(40, "{a,b}"),      times(30'000, "("),
          times(30'000, "["),       times(3000, "{{if 1}}"), aliases};
}

bool sounds_secret(std::string_view name) {
  constexpr std::string_view words[] = {
      "auth",       "bearer",   "community", "credential", "credentials",      "dsn", "key", "pass",
      "passphrase", "password", "secret",    "token",      "connection_string"};
  const std::string_view last = name.substr(name.rfind('_') + 1);
  return contains(words, last) || contains(words, name) || name.starts_with("data_source_name") ||
         name == "key_pem";
}

}  // namespace

TEST_CASE("every argument that sounds like a credential is a secret or hidden") {
  // These are ids of keys, paths of files or names of attributes, and prove nothing.
  constexpr std::string_view harmless[] = {"/key",
                                           "/access_key",
                                           "/application_key",
                                           "/client_private_key",
                                           "/docker_tls_key",
                                           "/duration_key",
                                           "/regex_key",
                                           "/routing_key",
                                           "/service_key",
                                           "/span_name_key",
                                           "/status_key",
                                           "/trace_id_key",
                                           "_from_metadata_key",
                                           "prometheus.exporter.snmp/target/auth"};
  visit_all_arguments([&](const std::string& path, const Field& field) {
    const MemberKind kind = innermost(*field.type).kind;
    const bool may_show_text = kind == MemberKind::string || kind == MemberKind::optional_secret ||
                               kind == MemberKind::any;
    if (!may_show_text || field.secrecy == Secrecy::whole || !sounds_secret(field.name)) return;
    const bool is_harmless =
        std::ranges::any_of(harmless, [&](std::string_view end) { return path.ends_with(end); });
    CHECK_MESSAGE(is_harmless, path, " needs the type Secret or the mark hidden()");
  });
}

TEST_CASE("every argument that decides who is let in is a guard that can be told from none") {
  const auto owner_of = [](const std::string& path) { return path.substr(0, path.find('/')); };
  std::set<std::string> servers = {"http"};
  visit_all_arguments([&](const std::string& path, const Field& field) {
    if (field.is_listening_address) servers.insert(owner_of(path));
  });
  // These prove who the component itself is.
  constexpr std::string_view own_credentials[] = {"/key_pem", "/tpm/", "/remote/", "/proxy/"};
  size_t guards = 0;
  visit_all_arguments([&](const std::string& path, const Field& field) {
    const auto is_in_path = [&](std::string_view part) { return path.contains(part); };
    const bool is_authority = field.name.starts_with("client_ca") ||
                              field.name == "client_auth_type" || is_in_path("/tls_config/ca_");
    // The type gives a guard away whatever its name is.
    const MemberType& type = innermost(*field.type);
    const bool is_credential =
        type.kind == MemberKind::secret || type.kind == MemberKind::optional_secret ||
        field.secrecy == Secrecy::whole || type.name.contains("auth.Handler");
    const bool decides = servers.contains(owner_of(path)) &&
                         (is_authority || is_credential || sounds_secret(field.name)) &&
                         std::ranges::none_of(own_credentials, is_in_path);
    CHECK_MESSAGE((field.is_guard || !decides), path, " needs the mark guard()");
    if (!field.is_guard) return;
    ++guards;
    CHECK_MESSAGE(field.type->kind == MemberKind::optional, path, " must be a std::optional");
  });
  CHECK(guards > 10);
}

// Clients can have these functions called, through `configuration/check` and the language server.
TEST_CASE("Texts: no check of a block takes much memory or stack for a short text") {
  std::map<const Schema*, std::string> schemas;
  for (const ComponentType* type : built_in_components())
    collect_schemas(*type->arguments, std::string(type->name), schemas);
  const HiddenMachine machine(true);
  const std::vector<std::string> texts = multiplying_texts();
  size_t tried = 0;
  for (const auto& [schema, path] : schemas) {
    for (const Field& field : schema->fields) {
      if (innermost(*field.type).kind != MemberKind::string) continue;
      ++tried;
      for (const std::string& text : texts) {
        const std::shared_ptr<void> block = block_with(*schema, field, text);
        EvaluationBudget budget({.steps = 1'000'000, .bytes = 16 << 20});
        const ThreadBudget charged(&budget);
        const auto checked = under_ceiling(64 << 20, [&] {
          if (schema->check_strictly != nullptr) schema->check_strictly(block.get());
          if (schema->validate != nullptr) (void)schema->validate(block.get());
        });
        CHECK_MESSAGE(checked, path, "/", field.name, ": ", text.substr(0, 20));
      }
    }
  }
  CHECK(tried > 1000);
}

// That file lists the doors at which tests/e2e/doors_test.py knocks.
TEST_CASE("Doors: every guard is tried on every way in") {
  std::set<std::string> guards;
  visit_all_arguments([&](const std::string& path, const Field& field) {
    // Only otelcol components have gRPC servers. The others ignore that block.
    const bool is_served = path.starts_with("otelcol.") || !path.contains("/grpc/");
    if (field.is_guard && is_served) guards.insert(path);
  });
  const std::string listed = "\n" + read_file(ALLOY_SOURCE_DIR "/tests/e2e/doors.txt").value();
  for (const std::string& guard : guards)
    CHECK_MESSAGE(listed.contains("\n" + guard + "\n"), guard,
                  " is missing in tests/e2e/doors.txt");
}

TEST_CASE("Accounts: every argument of a sender that may choose an account is classified") {
  const std::string text = read_file(ALLOY_SOURCE_DIR "/tests/account_arguments.txt").value();
  std::map<std::string_view, std::set<std::string_view>> lists;
  for (const std::string_view line : split(text, '\n'))
    for (const std::string_view word : split(line, ' '))
      lists[line.substr(0, line.find(':'))].insert(word);
  size_t checked = 0;
  for (const ComponentType* type : built_in_components()) {
    bool is_sender = type->name.starts_with("otelcol.auth.") || type->name.ends_with("write");
    visit_fields(*type->arguments, "", {}, [&](const std::string& path, const Field&) {
      is_sender |= path.contains("/sending_queue/");
    });
    visit_fields(*type->arguments, "", {}, [&](const std::string& path, const Field& field) {
      using enum MemberKind;
      const MemberKind kind = innermost(*field.type).kind;
      const auto is_in_name = [&](std::string_view word) { return field.name.contains(word); };
      if (!is_sender || kind == boolean || kind == integer || kind == duration ||
          path.contains("/tpm/") || std::ranges::none_of(lists["words"], is_in_name))
        return;
      ++checked;
      CHECK_MESSAGE(
          (lists[type->name].contains(field.name) || lists["renewable"].contains(field.name) ||
           lists["other"].contains(field.name)),
          type->name, path, " is missing in tests/account_arguments.txt");
    });
  }
  CHECK(checked > 150);
}

TEST_CASE("the runtime, the plan and the services name no component outside of comments") {
  size_t files = 0;
  for (const char* folder : {"runtime", "app/plan", "services"}) {
    for (const auto& entry : std::filesystem::recursive_directory_iterator(
             fmt::format("{}/src/{}", ALLOY_SOURCE_DIR, folder))) {
      const std::string path = entry.path();
      if (!path.ends_with(".h") && (!path.ends_with(".cc") || path.ends_with("_test.cc"))) continue;
      ++files;
      const std::string text = read_file(path).value();
      std::string code;
      // The formatter puts two blanks before a comment.
      for (const std::string_view line : split(text, '\n'))
        if (!line.starts_with("//")) code += line.substr(0, line.find("  // "));
      for (const ComponentType* type : built_in_components())
        CHECK_MESSAGE(!code.contains(type->name), path, " names ", type->name);
    }
  }
  CHECK(files > 100);
}

TEST_CASE("what a component does with targets agrees with its schemas") {
  using enum TargetRole;
  for (const ComponentType* type : built_in_components()) {
    CAPTURE(type->name);
    const auto exports = [&](std::string_view name) {
      return type->exports != nullptr && find_field(*type->exports, nullptr, name);
    };
    const TargetRole role = target_role_of(type->name);
    if (role == finds || role == finds_files) CHECK(exports("targets"));
    if (role == relabels) CHECK((exports("output") && exports("rules")));
    if (role == relabels || role == scrapes)
      CHECK(find_field(*type->arguments, nullptr, "targets"));
  }
}

}  // namespace alloy::app

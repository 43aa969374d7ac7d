// Writes docs/components/: the page of a component consists of its name and stability, the text in
// its folder (src/components/<family>/[<group>/]<name>/<name>.md), the tables of its arguments
// and exports, which come from its schema, and its labels and metrics. Also writes docs/reference/.
//
//   component_reference SOURCE_FOLDER OUT_FOLDER            writes the pages
//   component_reference --check SOURCE_FOLDER OUT_FOLDER    exits 1 when one is missing or stale
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include <fmt/ranges.h>

#include "base/stability.h"
#include "collector_types.h"
#include "component/registry.h"
#include "component_lists.h"
#include "manual_pages.h"
#include "schema/changed_meanings.h"
#include "schema/reference.h"
#include "schema/unsupported.h"

namespace {

namespace fs = std::filesystem;
using alloy::ComponentType;

std::string read(const fs::path& path) {
  std::ifstream in(path, std::ios::binary);
  return {std::istreambuf_iterator<char>(in), {}};
}

// "prometheus.exporter.self" -> "prometheus/exporter/self/self.md"
fs::path own_page(std::string name) {
  std::ranges::replace(name, '.', '/');
  const fs::path folder = name;
  return folder / (folder.filename().string() + ".md");
}

std::string stability_of(const ComponentType& type) {
  if (type.is_community) {
    return "maintained by the community; needs `--feature.community-components.enabled`";
  }
  if (type.stability == alloy::Stability::generally_available) return "generally available";
  const std::string_view level = alloy::name_of(type.stability);
  return fmt::format("{0}; needs `--stability.level={0}`", level);
}

std::string page_of(const ComponentType& type, const fs::path& source,
                    const alloy::ComponentLists& lists) {
  std::string text = read(source / "src/components" / own_page(std::string(type.name)));
  while (!text.empty() && text.back() == '\n') text.pop_back();
  std::string page = fmt::format("# {}\n\n**Stability:** {}\n\n{}{}", type.name, stability_of(type),
                                 type.is_ours ? "**Not in Grafana Alloy.**\n\n" : "",
                                 text.empty() ? type.doc : text);
  page += lists.family_links(type);
  page += fmt::format("\n\n## Arguments\n\n{}", alloy::reference_markdown(*type.arguments, "###"));
  if (type.exports) {
    page += fmt::format("\n## Exports\n\n{}", alloy::exports_markdown(*type.exports));
  }
  return page + lists.labels_section(type) + lists.exported_metrics_section(type, text) +
         lists.metrics_section(type);
}

std::string index_of(const std::map<std::string, const ComponentType*>& types) {
  std::string page =
      "# Components\n\nThis page and those of the components are written by `make docs`. To change "
      "them, edit the texts and schemas in `src/components/`. [Unsupported "
      "arguments](unsupported.md) lists what has no effect or is refused.\n";
  std::string family;
  for (const auto& [name, type] : types) {
    const std::string first = name.substr(0, name.find('.'));
    if (std::exchange(family, first) != first) {
      page += fmt::format("\n## {}\n\n| component | what it does |\n| --- | --- |\n", first);
    }
    page += fmt::format("| [{}]({}.md) | {} |\n", name, name, type->doc);
  }
  return page;
}

using ComponentTypes = std::map<std::string, const ComponentType*>;

// Returns one row for each argument and reason, with all components that share them.
std::string table_of_marked(const ComponentTypes& types, alloy::Support support) {
  using Argument = std::pair<std::string, std::string_view>;
  std::map<Argument, std::set<std::string>> users;
  for (const auto& [name, type] : types) {
    for (const auto& [path, field] : alloy::fields_at_any_depth(*type->arguments)) {
      if (field->support != support) continue;
      users[{std::string(field->name), field->reason}].insert(fmt::format("[{0}]({0}.md)", name));
    }
  }
  std::multimap<std::string, std::string> rows;
  for (const auto& [argument, components] : users) {
    rows.emplace(fmt::to_string(fmt::join(components, ", ")),
                 fmt::format("`{}` | {}", argument.first, argument.second));
  }
  std::string table = "| components | argument | reason |\n| --- | --- | --- |\n";
  for (const auto& [components, rest] : rows)
    table += fmt::format("| {} | {} |\n", components, rest);
  return table;
}

std::string unsupported_page(const ComponentTypes& types) {
  return fmt::format(
      "# Unsupported arguments\n\nGrafana Alloy has these arguments, and this program does without "
      "them. `make docs` writes this page from the schemas.\n\n## Refused\n\nOnly the default is "
      "accepted. `alloy validate --strict` reports any other value as an error.\n\n{}\n"
      "## Without effect\n\nThese are accepted. `alloy validate --strict`, the language server and "
      "the log of `alloy run` warn of them.\n\n{}",
      table_of_marked(types, alloy::Support::refused),
      table_of_marked(types, alloy::Support::ignored));
}

std::string listeners_page(const ComponentTypes& types) {
  std::string page =
      "# Listeners\n\nThese components open ports. "
      "[Security](../protection.md#servers-of-components) "
      "has their default addresses. `make docs` writes this page from the schemas.\n\n"
      "| component | address | guards |\n| --- | --- | --- |\n";
  for (const auto& [name, type] : types) {
    std::vector<std::string> addresses;
    std::vector<std::string> guards;
    for (const auto& [path, field] : alloy::fields_at_any_depth(*type->arguments)) {
      if (field->is_listening_address) addresses.push_back(fmt::format("`{}`", path));
      if (field->is_guard) guards.push_back(fmt::format("`{}`", path));
    }
    if (addresses.empty()) continue;
    page += fmt::format("| [{0}]({0}.md) | {1} | {2} |\n", name, fmt::join(addresses, ", "),
                        fmt::join(guards, ", "));
  }
  return page;
}

// Replaces the first table of the changelog, and leaves the rest as it was written by hand.
std::string with_changed_meanings(std::string changelog) {
  const size_t begin = changelog.find("| since |");
  if (begin == std::string::npos)
    throw std::runtime_error("the changelog has lost its first table");
  return changelog.replace(begin, changelog.find("\n\n", begin) + 1 - begin,
                           alloy::table_of_changed_meanings());
}

}  // namespace

int main(int argc, char** argv) try {
  const bool check = argc == 4 && std::string_view(argv[1]) == "--check";
  if (argc != 3 && !check) {
    fmt::print(stderr, "usage: {} [--check] SOURCE_FOLDER OUT_FOLDER\n", argv[0]);
    return 2;
  }
  const fs::path source = argv[argc - 2];
  const fs::path out = argv[argc - 1];

  std::map<std::string, const ComponentType*> types;
  for (const ComponentType* type : alloy::built_in_components()) {
    types.emplace(type->name, type);
  }
  const alloy::ComponentLists lists(source);
  std::map<fs::path, std::string> pages;
  const alloy::CollectorTypes collector_types(source);
  for (const auto& [name, type] : types)
    pages[out / (name + ".md")] = page_of(*type, source, lists) + collector_types.section(name);
  pages[out / "README.md"] = index_of(types);
  pages[out / "listeners.md"] = listeners_page(types);
  pages[out / "unsupported.md"] = unsupported_page(types);
  pages[source / "CHANGELOG.md"] = with_changed_meanings(read(source / "CHANGELOG.md"));
  const fs::path reference = out.parent_path() / "reference";
  pages[reference / "collector-types.md"] = collector_types.page();
  for (const auto& [name, page] : alloy::manual_pages(source)) pages[reference / name] = page;

  bool stale = false;
  for (const auto& [path, page] : pages) {
    if (read(path) == page) continue;
    stale = true;
    if (check) {
      fmt::print(stderr, "{} is stale: run `make docs`\n", path.string());
    } else {
      fs::create_directories(path.parent_path());
      std::ofstream(path, std::ios::binary) << page;
    }
  }
  for (const auto& entry : fs::directory_iterator(out)) {
    if (pages.contains(entry.path())) continue;
    stale = true;
    fmt::print(stderr, "{} belongs to no component\n", entry.path().string());
    if (!check) fs::remove(entry.path());
  }
  return check && stale ? 1 : 0;
} catch (const std::exception& error) {
  fmt::print(stderr, "{}\n", error.what());
  return 1;
}

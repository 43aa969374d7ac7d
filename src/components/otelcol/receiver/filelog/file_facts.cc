#include "components/otelcol/receiver/filelog/file_facts.h"

#include <filesystem>
#include <grp.h>
#include <pwd.h>
#include <sys/stat.h>

#include <fmt/format.h>

#include "base/text.h"

namespace alloy::otelcol::receiver_filelog {
namespace {

std::string name_of_path(const std::string& path) { return path.substr(path.rfind('/') + 1); }

std::string owner_name(uid_t id) {
  passwd entry{};
  passwd* found = nullptr;
  char buffer[4096];
  ::getpwuid_r(id, &entry, buffer, sizeof buffer, &found);
  return found ? found->pw_name : std::to_string(id);
}

std::string group_name(gid_t id) {
  group entry{};
  group* found = nullptr;
  char buffer[4096];
  ::getgrgid_r(id, &entry, buffer, sizeof buffer, &found);
  return found ? found->gr_name : std::to_string(id);
}

}  // namespace

Result<std::unique_ptr<FileInspector>> FileInspector::create(
    const Arguments& arguments, const operators::OperatorContext& around) {
  auto inspector = std::unique_ptr<FileInspector>(new FileInspector(arguments));
  if (!arguments.header) return inspector;
  TRY(inspector->header_, SearchExpression::create(arguments.header->pattern));
  TRY(inspector->header_operators_,
      operators::Chain::create(arguments.header->metadata_operators, around));
  if (arguments.start_at == "end")
    return fail("'header' cannot be specified with 'start_at: end'", ErrorKind::invalid);
  return inspector;
}

std::shared_ptr<const FileFacts> FileInspector::inspect(const std::string& path,
                                                        std::string_view header) const {
  auto facts = std::make_shared<FileFacts>();
  const auto add = [&](bool is_wanted, std::string_view key, std::string value) {
    if (is_wanted) facts->attributes.emplace_back(key, std::move(value));
  };
  std::error_code error;
  const std::string resolved = std::filesystem::canonical(path, error).string();
  add(arguments_.include_file_name, "log.file.name", name_of_path(path));
  add(arguments_.include_file_path, "log.file.path", path);
  add(arguments_.include_file_name_resolved, "log.file.name_resolved", name_of_path(resolved));
  add(arguments_.include_file_path_resolved, "log.file.path_resolved", resolved);
  struct stat info{};
  if (::stat(path.c_str(), &info) == 0) {
    add(arguments_.include_file_owner_name, "log.file.owner.name", owner_name(info.st_uid));
    add(arguments_.include_file_owner_group_name, "log.file.owner.group.name",
        group_name(info.st_gid));
    add(arguments_.include_file_permissions, "log.file.permissions",
        fmt::format("{:03o}", info.st_mode & 0777U));
  }
  if (header_) read_header(header, *facts);
  return facts;
}

void FileInspector::read_header(std::string_view text, FileFacts& facts) const {
  std::vector<operators::Entry> entries;
  for (std::string_view rest = text; rest.contains('\n');) {
    const std::string_view line = trim(rest.substr(0, rest.find('\n')));
    rest.remove_prefix(rest.find('\n') + 1);
    entries.push_back({.body = otlp::AnyValue::text(facts.of_header.scratch.keep(line))});
  }
  header_operators_->process(entries, facts.of_header);
  // The entries are copied, since the facts may outlive the operators that own attribute names.
  for (operators::Entry& each : facts.of_header.entries) {
    each = operators::keep_entry(each, facts.of_header.scratch);
  }
}

}  // namespace alloy::otelcol::receiver_filelog

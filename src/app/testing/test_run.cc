#include "app/testing/test_run.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <optional>

#include "base/file.h"
#include "text/patterns/glob.h"

namespace alloy::app::testing {
namespace {

namespace fs = std::filesystem;

Result<std::vector<std::string>> find_test_files(const std::vector<std::string>& paths) {
  std::vector<std::string> files;
  for (const std::string& path : paths) {
    std::error_code error;
    const fs::file_status status = fs::status(path, error);
    if (!fs::exists(status)) return fail(fmt::format("there is no {}", path), ErrorKind::not_found);
    if (!fs::is_directory(status)) {
      files.push_back(path);
      continue;
    }
    std::vector<std::string> found;
    fs::recursive_directory_iterator it(path, fs::directory_options::skip_permission_denied, error);
    for (const fs::recursive_directory_iterator end; !error && it != end; it.increment(error)) {
      const std::string file = it->path().lexically_normal().string();
      std::error_code ignored;
      if (file.ends_with("_test.alloy") && it->is_regular_file(ignored)) found.push_back(file);
    }
    if (error) return fail(fmt::format("{}: {}", path, error.message()));
    std::ranges::sort(found);
    std::ranges::move(found, std::back_inserter(files));
  }
  return files;
}

// EnvironmentVariables of the environment, as long as this lives.
class EnvironmentVariables {
 public:
  explicit EnvironmentVariables(const std::map<std::string, std::string>& values) {
    for (const auto& [name, value] : values) {
      const char* before = std::getenv(name.c_str());
      before_.emplace_back(name,
                           before != nullptr ? std::optional<std::string>(before) : std::nullopt);
      ::setenv(name.c_str(), value.c_str(), 1);
    }
  }
  ~EnvironmentVariables() {
    for (const auto& [name, value] : before_)
      value ? ::setenv(name.c_str(), value->c_str(), 1) : ::unsetenv(name.c_str());
  }
  EnvironmentVariables(const EnvironmentVariables&) = delete;
  EnvironmentVariables& operator=(const EnvironmentVariables&) = delete;

 private:
  std::vector<std::pair<std::string, std::optional<std::string>>> before_;
};

// A folder for what components keep, gone at the end.
class StorageFolder {
 public:
  static Result<std::unique_ptr<StorageFolder>> create() {
    std::string path = (fs::temp_directory_path() / "alloy-test.XXXXXX").string();
    if (::mkdtemp(path.data()) == nullptr) return std::unexpected(Error::from_errno(path));
    return std::unique_ptr<StorageFolder>(new StorageFolder(std::move(path)));
  }
  ~StorageFolder() {
    std::error_code ignored;
    fs::remove_all(path_, ignored);
  }
  StorageFolder(const StorageFolder&) = delete;
  StorageFolder& operator=(const StorageFolder&) = delete;

  const std::string& path() const { return path_; }

 private:
  explicit StorageFolder(std::string path) : path_(std::move(path)) {}
  const std::string path_;
};

std::string render(const syntax::Diagnostics& diagnostics, const syntax::SourcePointer& source) {
  return syntax::render(diagnostics, {&source, 1}, syntax::Colour::off);
}

// Returns the text that an import exports in place of the module on the network.
Result<ComponentFields> module_exports(const std::string& id, const std::string& path) {
  TRY(const runtime::ConfigSource source, runtime::read_config(path));
  std::string content;
  for (const syntax::SourcePointer& file : source.files) content += file->text + "\n";
  return ComponentFields{.at = id, .values = {{"content", Value::string(content)}}};
}

class TestRun {
 public:
  TestRun(const TestRunOptions& options, Glob names, TestContext context)
      : options_(options), names_(std::move(names)), context_(std::move(context)) {}

  // Nothing if the file has no test that is asked for.
  std::optional<FileResult> run(const std::string& path) {
    FileResult result{.path = path};
    if (const auto done = run_into(path, result); !done) result.trouble = done.error().message();
    if (result.trouble.empty() && result.tests.empty()) return std::nullopt;
    return result;
  }

 private:
  Result<> run_into(const std::string& path, FileResult& result) {
    TRY(std::string text, read_file(path));
    const syntax::SourcePointer source = syntax::make_source(path, std::move(text));
    EvaluationBudget budget;
    auto file = parse_test_file(source, budget);
    if (!file) return fail(render(file.error(), source));
    std::erase_if(file->tests, [this](const Test& test) { return !names_.matches(test.name); });
    if (file->tests.empty()) return {};
    if (file->config_path.empty())
      return fail("which configuration is it about? say config = \"PATH\"");
    TRY(const runtime::ConfigSource config, options_.read(file->config_path));
    for (const auto& [id, module_path] : file->module_paths) {
      TRY(ComponentFields exports, module_exports(id, module_path));
      file->exports.push_back(std::move(exports));
    }
    const EnvironmentVariables variables(file->environment);
    for (const Test& test : file->tests)
      result.tests.push_back(run_test(*file, test, config, context_));
    return {};
  }

  const TestRunOptions& options_;
  const Glob names_;
  TestContext context_;
};

}  // namespace

Result<std::vector<FileResult>> run_tests(const TestRunOptions& options) {
  TRY(const Glob names, Glob::parse(options.names));
  TRY(const std::vector<std::string> paths, find_test_files(options.paths));
  TRY(const auto storage, StorageFolder::create());
  std::vector<FileResult> results;
  SeriesStore store;
  ManualExecutor thread;
  TestRun run(options, names,
              {.thread = thread,
               .store = store,
               .storage_path = storage->path(),
               .services = options.services,
               .stability_min = options.stability_min,
               .community_enabled = options.community_enabled});
  for (const std::string& path : paths)
    if (auto result = run.run(path)) results.push_back(*std::move(result));
  return results;
}

}  // namespace alloy::app::testing

#include "runtime/config_source.h"

#include <algorithm>
#include <filesystem>
#include <thread>

#include "base/file.h"
#include "base/linux/file_info.h"
#include "base/memory/memory_share.h"
#include "runtime/testing/test_files.h"
#include "text/digest.h"

namespace alloy::runtime {
namespace fs = std::filesystem;

namespace {

Result<std::vector<std::string>> files_of(const std::string& directory) {
  std::vector<std::string> paths;
  std::error_code error;
  for (fs::directory_iterator it(directory, error), end; !error && it != end; it.increment(error)) {
    std::error_code ignored;
    if (it->path().extension() == ".alloy" && !it->is_directory(ignored))
      paths.push_back(it->path().lexically_normal().string());
  }
  if (error) {
    errno = error.value();
    return std::unexpected(Error::from_errno(fmt::format("open {}", directory)));
  }
  std::ranges::sort(paths);
  return paths;
}

// Editors on other systems put a byte order mark in front.
std::string without_mark(std::string text) {
  if (text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);
  return text;
}

bool is_regular(const syntax::SourcePointer& source) {
  std::error_code ignored;
  return fs::is_regular_file(source->name, ignored);
}

// The watcher, a reload and the running configuration each hold a copy of the texts.
uint64_t texts_bytes_max() {
  constexpr uint64_t texts_bytes_min = 32 << 20;
  return std::max(bytes_of_share({.parts = 4, .bytes_max = file_bytes_max}), texts_bytes_min);
}

// The files share one limit, because links and repositories repeat a large file for free.
Result<> check_size(const std::vector<std::string>& paths) {
  uint64_t bytes = 0;
  for (const std::string& path : paths) {
    std::error_code unknown;
    if (const uint64_t size = fs::file_size(path, unknown); !unknown) bytes += size;
    if (bytes > texts_bytes_max()) {
      return fail(fmt::format("with {}, the configuration or the module has more than {} MiB", path,
                              texts_bytes_max() >> 20),
                  ErrorKind::full);
    }
  }
  return {};
}

}  // namespace

size_t ConfigSource::size() const {
  size_t bytes = 0;
  for (const auto& file : files) bytes += file->text.size();
  return bytes;
}

std::string ConfigSource::sha256() const {
  std::string all;
  for (const auto& file : files) all += file->text;
  return sha256_hex(all);
}

ConfigSource config_from_text(std::string name, std::string text, std::string module_path) {
  return {.files = {syntax::make_source(std::move(name), without_mark(std::move(text)))},
          .module_path = std::move(module_path)};
}

std::string module_path_of(const std::string& path) {
  std::error_code ignored;
  if (fs::is_directory(path, ignored)) return path;
  const std::string folder = fs::path(path).parent_path().lexically_normal().string();
  return folder.empty() ? "." : folder;
}

Result<ConfigSource> read_config(const std::string& path) {
  std::error_code error;
  const fs::file_status status = fs::status(path, error);
  if (status.type() == fs::file_type::not_found || error) {
    errno = error ? error.value() : ENOENT;
    return std::unexpected(Error::from_errno(fmt::format("stat {}", path)));
  }
  ConfigSource source;
  std::vector<std::string> paths = {path};
  const bool is_directory = status.type() == fs::file_type::directory;
  if (is_directory) {
    TRY(paths, files_of(path));
  }
  TRY(check_size(paths));
  source.module_path = module_path_of(path);
  for (const auto& file : paths) {
    TRY(auto text, read_file(file, texts_bytes_max()));
    auto read = syntax::make_source(file, without_mark(std::move(text)));
    if (is_directory && file.ends_with("_test.alloy") && is_test_file(*read)) continue;
    source.files.push_back(std::move(read));
  }
  return source;
}

bool is_open_for_writing(const syntax::SourcePointer& source) {
  return is_being_written(source->name);
}

Result<ConfigSource> read_finished_config(const std::string& path,
                                          const std::function<void(const std::string&)>& warn) {
  constexpr std::chrono::milliseconds pause(300);
  constexpr std::chrono::seconds wait_max(5);
  for (std::chrono::milliseconds waited{};; waited += pause) {
    TRY(auto source, read_config(path));
    if (std::ranges::none_of(source.files, is_open_for_writing)) {
      // A process may have finished writing a file since it was read. A pipe can't be read twice.
      if (!std::ranges::all_of(source.files, is_regular)) return source;
      TRY(const auto again, read_config(path));
      if (again.sha256() == source.sha256()) return source;
    }
    if (waited >= wait_max) {
      if (warn) warn(path + " is still open for writing, so what is loaded may be only a part");
      return source;
    }
    std::this_thread::sleep_for(pause);
  }
}

}  // namespace alloy::runtime

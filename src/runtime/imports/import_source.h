// The source of an import's content: a string, a file or folder, ...
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "runtime/config_source.h"
#include "runtime/environment.h"
#include "runtime/nodes/node.h"
#include "runtime/reload/preparation.h"
#include "schema/decode.h"

namespace alloy::runtime {

class ImportSource {
 public:
  virtual ~ImportSource() = default;

  // Takes the import's arguments and gets its content for the first time with them. The content's
  // module_path is where its own relative paths start; empty: where the importer's do.
  virtual Task<std::expected<ConfigSource, Failure>> evaluate(BlockContext context) = 0;
  // Calls `on_content` whenever there is new content, and `on_error` when it can't be got.
  virtual Task<> run(std::function<Task<>(ConfigSource)> on_content,
                     std::function<void(const Error&)> on_error, StopToken stop) = 0;
  // Called just before content is used. A source that has staged the module's other files moves
  // them into place, and returns the content at its final location.
  virtual Task<Result<ConfigSource>> install(ConfigSource content) { co_return content; }
  // Stores content that proved to be a valid module, so that a later start works without the
  // source.
  virtual Task<Result<>> keep_copy(ConfigSource) { co_return Result<>(); }
  virtual bool has_task() const { return true; }
  // Tells whether the content comes from a server.
  virtual bool is_remote() const { return false; }
  // Tells whether the content was built from an expression with a part that turned out empty.
  virtual bool has_gap() const { return false; }
  virtual bool is_secret() const { return false; }
  // The next three methods are only for sources whose files are in a mount (file_snapshot.h).
  virtual std::string mount() const { return ""; }
  virtual Task<Result<ConfigSource>> read_from(FileSnapshotPointer) { co_return fail("no file"); }
  virtual void look_again() {}  // Makes run() read the files soon.
};

// Makes the source for a block name such as "import.file", or returns null for an unknown name.
// `id` is the import's global id: "a.x/import.git.m".
std::unique_ptr<ImportSource> make_import_source(std::string_view name, const std::string& id,
                                                 Environment& environment);

// Makes the source of an import.git block. It is defined in import_git.cc.
std::unique_ptr<ImportSource> make_git_import(const std::string& id, Environment& environment);

// The next two functions pass the content that an import's trial copy got on to the commit.
template <class Arguments>
void note_content(const Environment& environment, const std::string& id, const Arguments& arguments,
                  const ConfigSource& content) {
  if (environment.preparation == nullptr) return;
  environment.preparation->readings[id] = {std::make_shared<Arguments>(arguments),
                                           std::make_shared<ConfigSource>(content)};
}
template <class Arguments>
std::shared_ptr<const ConfigSource> prepared_content(const Environment& environment,
                                                     const std::string& id,
                                                     const Arguments& arguments) {
  return std::static_pointer_cast<const ConfigSource>(
      prepared_reading(environment, id, schema_of<Arguments>, &arguments));
}

// Decodes the arguments of an import.
template <class T>
std::expected<T, Failure> decode_import(const BlockContext& context) {
  auto decoded = decode<T>(context.block->body, context.evaluation());
  if (!decoded) return std::unexpected(Failure::decoding(decoded.error()));
  return *std::move(decoded);
}

}  // namespace alloy::runtime

#include "runtime/module_copies.h"

#include "base/file.h"
#include "base/system/private_storage.h"
#include "text/digest.h"

namespace alloy::runtime {
namespace {

// The first line of a copy is a comment that ties the text to its request, and shows damage.
std::string copy_file_text(const std::string& request, const std::string& text) {
  return "// " + sha256_hex(sha256_hex(request) + text) + "\n" + text;
}

}  // namespace

Result<> keep_module_copy(const std::string& folder, const std::string& request,
                          const std::string& text) {
  const std::string next = copy_file_text(request, text);
  const Result<std::string> last = read_file(folder + "/last.alloy");
  if (last && *last == next) return {};
  TRY(make_private_folder(folder));
  if (last) TRY(replace_private_file(folder + "/former.alloy", *last));
  return replace_private_file(folder + "/last.alloy", next);
}

std::vector<ModuleCopy> read_module_copies(const std::string& folder, const std::string& request) {
  std::vector<ModuleCopy> copies;
  for (const bool is_former : {false, true}) {
    const Result<std::string> stored =
        read_file(folder + (is_former ? "/former.alloy" : "/last.alloy"));
    if (!stored) continue;
    std::string text = stored->substr(stored->find('\n') + 1);
    if (copy_file_text(request, text) == *stored) copies.push_back({std::move(text), is_former});
  }
  return copies;
}

}  // namespace alloy::runtime

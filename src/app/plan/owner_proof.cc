#include "app/plan/owner_proof.h"

#include <filesystem>

#include "base/file.h"
#include "base/system/file_owner.h"
#include "base/system/private_storage.h"
#include "services/pages/api_answers.h"
#include "text/digest.h"

namespace alloy::app::plan {
namespace {

std::string proof_file_of(std::string_view folder, std::string_view body) {
  return fmt::format("{}/request-{}", folder, sha256_hex(body));
}

std::string answer_file_of(const std::string& proof) { return proof + ".answer"; }

}  // namespace

void add_proof_route(HttpRouter& router, const std::string& storage_path) {
  std::error_code ignored;
  const auto answer = [folder = std::filesystem::absolute(storage_path, ignored).string()](
                          const net::ServerRequest&) {
    pages::JsonWriter json;
    json.open('{').key("folder").text(folder).close('}');
    return pages::ready(pages::json_answer(json));
  };
  router.add(std::string(proof_path), answer, {"GET"});
}

bool is_from_owner(const std::string& storage_path, std::string_view body) {
  const std::string path = proof_file_of(storage_path, body);
  // Proof files expire, because a command that is killed leaves its file behind.
  std::error_code ignored;
  return is_self_named_file_of_owner(path) &&
         std::filesystem::last_write_time(path, ignored) > std::chrono::file_clock::now() - 10min;
}

Result<> leave_answer(const std::string& storage_path, std::string_view body,
                      std::string_view answer) {
  const std::string proof = proof_file_of(storage_path, body);
  std::error_code problem;
  if (!std::filesystem::remove(proof, problem) && !problem) return fail("the command has ended");
  return replace_private_file(answer_file_of(proof), answer);
}

OwnerProof::OwnerProof(std::string_view folder, std::string_view body)
    : path_(proof_file_of(folder, body)) {
  // A failure is ignored, since the running program reports a missing proof.
  (void)make_self_named_file(path_);
}

OwnerProof::~OwnerProof() {
  std::error_code ignored;
  std::filesystem::remove(path_, ignored);
  std::filesystem::remove(answer_file_of(path_), ignored);
}

// The server chose the folder, so the file could be a planted link or pipe.
Result<std::string> OwnerProof::answer() const {
  const std::string path = answer_file_of(path_);
  std::error_code ignored;
  if (!is_regular_file(std::filesystem::symlink_status(path, ignored))) return fail("no answer");
  return read_file(path);
}

}  // namespace alloy::app::plan

#include "app/plan/owner_proof.h"

#include <filesystem>

#include "base/system/file_owner.h"
#include "services/pages/api_answers.h"
#include "text/digest.h"

namespace alloy::app::plan {
namespace {

std::string proof_file_of(std::string_view folder, std::string_view body) {
  return fmt::format("{}/request-{}", folder, sha256_hex(body));
}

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
  // A command that is killed leaves its proof behind.
  std::error_code ignored;
  return is_self_named_file_of_owner(path) &&
         std::filesystem::last_write_time(path, ignored) > std::chrono::file_clock::now() - 10min;
}

OwnerProof::OwnerProof(std::string_view folder, std::string_view body)
    : path_(proof_file_of(folder, body)) {
  // The program says so if it finds no proof.
  (void)make_self_named_file(path_);
}

OwnerProof::~OwnerProof() {
  std::error_code ignored;
  std::filesystem::remove(path_, ignored);
}

}  // namespace alloy::app::plan

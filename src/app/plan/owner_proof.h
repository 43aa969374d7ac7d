// Lets a client show that it is root or the program's own user, who can change the configuration
// anyway. Only their texts may read the environment, files and exports, or reach a server. The
// proof is a file in the storage folder that is named after the hash of the request's body.
// Whoever gets that request can pass it on to the program, so the answer comes back in a file too.
#pragma once

#include <string>
#include <string_view>

#include "services/http/http_router.h"

namespace alloy::app::plan {

// A GET of this path returns the storage folder as {"folder": "..."}.
inline constexpr std::string_view proof_path = "/-/reload/proof";
void add_proof_route(HttpRouter& router, const std::string& storage_path);

// Tells whether the request proves that its sender owns the storage folder. Blocks.
bool is_from_owner(const std::string& storage_path, std::string_view body);

inline constexpr std::string_view answer_in_folder_key = "answer_in_folder";
// Consumes the proof of ownership, and writes the answer to an owner-only file. The call blocks.
Result<> leave_answer(const std::string& storage_path, std::string_view body,
                      std::string_view answer);

// Keeps the proof file for this object's lifetime, if the user is allowed to create it.
class OwnerProof {
 public:
  OwnerProof(std::string_view folder, std::string_view body);
  ~OwnerProof();
  OwnerProof(const OwnerProof&) = delete;
  OwnerProof& operator=(const OwnerProof&) = delete;

  // Reads the answer file, and fails if the running program hasn't written one.
  Result<std::string> answer() const;

 private:
  const std::string path_;
};

}  // namespace alloy::app::plan

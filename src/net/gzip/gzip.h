// Compressing what the program serves.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace alloy {

// Compresses to gzip (RFC 1952), favouring speed over size.
std::string gzip(std::string_view bytes);
// Compresses the pieces as one text, and frees each as soon as it has been read.
std::string gzip(std::vector<std::string> pieces);
// The bare deflate stream of RFC 1951, as archives hold it.
std::string deflate_raw(std::string_view bytes);

// Compresses a text piece by piece into one gzip member.
class GzipStream {
 public:
  GzipStream();

  // add() and finish() return the compressed bytes that are ready, which may be none.
  std::string add(std::string_view bytes);
  std::string finish();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace alloy

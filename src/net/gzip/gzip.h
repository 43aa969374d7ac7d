// Compressing what the program serves.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace alloy {

// RFC 1952, quickly rather than tightly.
std::string gzip(std::string_view bytes);
// The pieces one after another; each is gone once it has been read.
std::string gzip(std::vector<std::string> pieces);
// The bare deflate stream of RFC 1951, as archives hold it.
std::string deflate_raw(std::string_view bytes);

// Makes one gzip member of a text that is never there as a whole.
class GzipStream {
 public:
  GzipStream();

  // Both return what is ready, which may be nothing.
  std::string add(std::string_view bytes);
  std::string finish();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace alloy

// Reads the files of one load of `alloy otel`, and notices those that are only half written. The
// beginning of a file may end within a token, which anybody could then guess.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/error.h"
#include "convert/convert.h"

namespace alloy::app {

class FinishedFiles {
 public:
  // Reads each file only once, as waiting for a writer that never closes it takes seconds. The call
  // blocks.
  Result<std::string> read(const std::string& path);
  // Returns a warning for each file that a writer still had open.
  std::vector<std::string> doubts() const;

  // Takes the sizes that files had at earlier loads, and returns those for the next one. It fails
  // if a file is still open, has become shorter, and ends within a line.
  Result<convert::KnownGuards> compare_sizes(convert::KnownGuards sizes) const;

 private:
  struct File {
    std::string text;
    std::string doubt;  // This warning is empty if no writer had the file open.
  };

  std::map<std::string, File> files_;
};

}  // namespace alloy::app

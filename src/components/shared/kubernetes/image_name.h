// The parts of the name of a container image.
#pragma once

#include <string>
#include <string_view>

namespace alloy::kubernetes {

// For "reg/team/img:1.2.3@sha256:...", the parts are "reg/team/img", "1.2.3" and "sha256:...".
struct ImageName {
  std::string name;
  std::string tag;  // Tag and digest are empty if the name has none.
  std::string digest;
};
ImageName parse_image(std::string_view image);

// Returns the `imageID` of a container with its registry. It is empty if the id doesn't name a
// repository and a digest, as with images that were built on the node.
std::string repository_digest(std::string_view image_id);

}  // namespace alloy::kubernetes

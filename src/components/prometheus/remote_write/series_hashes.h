// Finds out which series a finished request has, so that requests without a common one can be under
// way together. The labels are the only source, so this works for the queue of any release.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "components/prometheus/remote_write/encoding/request_writer.h"

namespace alloy::prometheus::remote_write {

// Returns a hash of the labels of each series, or none if the request is damaged. Hashes of
// different protocols can't be compared.
std::vector<uint64_t> series_hashes(std::string_view compressed, Protocol protocol,
                                    std::string& scratch);

}  // namespace alloy::prometheus::remote_write

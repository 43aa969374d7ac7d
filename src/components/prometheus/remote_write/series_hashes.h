// Finds the series in an encoded request, so that requests with no series in common can be sent in
// parallel. It only reads labels, so it works for queues written by any release.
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

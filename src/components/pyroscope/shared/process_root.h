// Opens files inside the root folder of another process, which chooses what its names lead to.
// Links are not followed: they would lead to files of this machine. Everything blocks.
#pragma once

#include <string>
#include <string_view>
#include <sys/stat.h>

#include "base/error.h"
#include "base/system/file_handle.h"

namespace alloy::pyroscope {

std::string root_of(int pid);

// Opens the folder that a file is in, only as a path handle (O_PATH).
Result<FileHandle> open_folder_of(int pid, std::string_view path);

// Opens a file only as a path handle (O_PATH), which neither waits for a pipe nor touches a device.
// It fails unless the file is of this kind, such as S_IFREG.
Result<FileHandle> find_file_of(int pid, std::string_view path, mode_t kind);

}  // namespace alloy::pyroscope

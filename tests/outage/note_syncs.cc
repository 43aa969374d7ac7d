// A library for LD_PRELOAD that notes what a program has synced, and so what a loss of power would
// leave of it. tests/e2e/simulated_disk.py reads the notes.
//
// Each sync below the folder $SIMULATED_DISK writes a note to $SIMULATED_DISK_NOTES, named after
// the inode. The note of a file is its content. The note of a folder has a line for each entry: its
// inode and its name, which ends in a slash for a folder. Nothing is really synced.
#include <cstdlib>
#include <dirent.h>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <string>
#include <sys/stat.h>
#include <unistd.h>

namespace {

void list_folder(const std::string& path, std::ostream& note) {
  DIR* const folder = opendir(path.c_str());
  if (folder == nullptr) std::abort();
  while (const dirent* const entry = readdir(folder)) {
    const std::string name = entry->d_name;
    if (name == "." || name == "..") continue;
    note << entry->d_ino << ' ' << name << (entry->d_type == DT_DIR ? "/\n" : "\n");
  }
  closedir(folder);
}

int note_sync(int descriptor) {
  const char* const disk = std::getenv("SIMULATED_DISK");
  const char* const notes = std::getenv("SIMULATED_DISK_NOTES");
  if (disk == nullptr || notes == nullptr) std::abort();
  struct stat info;
  if (fstat(descriptor, &info) != 0) return -1;
  // This path also leads to a file that was deleted, or opened only for writing.
  const std::string path = "/proc/self/fd/" + std::to_string(descriptor);
  if (!std::filesystem::read_symlink(path).string().starts_with(disk)) return 0;

  static std::mutex mutex;  // An older state must not replace a newer one.
  const std::lock_guard lock(mutex);
  const std::filesystem::path unfinished = std::filesystem::path(notes) / "unfinished";
  {
    std::ofstream note(unfinished, std::ios::binary);
    if (S_ISDIR(info.st_mode)) {
      list_folder(path, note);
    } else {
      note << std::ifstream(path, std::ios::binary).rdbuf();
    }
  }
  std::filesystem::rename(unfinished, unfinished.parent_path() / std::to_string(info.st_ino));
  return 0;
}

}  // namespace

extern "C" {
[[gnu::visibility("default")]] int fsync(int fd) { return note_sync(fd); }
[[gnu::visibility("default")]] int fdatasync(int fildes) { return note_sync(fildes); }
}

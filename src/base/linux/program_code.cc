#include "base/linux/program_code.h"

#include <bit>
#include <link.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/file.h"

namespace alloy {
namespace {

// A debugger's breakpoints are changes to the code, which would be lost.
bool is_debugged() {
  return !read_file("/proc/self/status").value_or("").contains("\nTracerPid:\t0\n");
}

// The loader calls this for the program and each library, none of which can go away meanwhile.
int release_file(dl_phdr_info* file, size_t, void*) {
  const auto page = static_cast<uintptr_t>(::sysconf(_SC_PAGESIZE));
  for (int i = 0; i < file->dlpi_phnum; ++i) {
    const auto& segment = file->dlpi_phdr[i];
    // Writable segments may differ from the file, even if only the loader wrote to them.
    if (segment.p_type != PT_LOAD || (segment.p_flags & PF_W) != 0) continue;
    const uintptr_t start = (file->dlpi_addr + segment.p_vaddr) & ~(page - 1);
    const uintptr_t end = file->dlpi_addr + segment.p_vaddr + segment.p_memsz;
    ::madvise(std::bit_cast<void*>(start), end - start, MADV_DONTNEED);
  }
  return 0;
}

}  // namespace

void release_program_code() {
  if (!is_debugged()) ::dl_iterate_phdr(release_file, nullptr);
}

}  // namespace alloy

// The settings of jemalloc, which reads them when it starts. Include this in the file of main().
// Huge pages reduce TLB misses in large memtables; on a kernel without them this has no effect.
// Each arena holds huge pages even when the node is idle, and the default is four arenas per core.
// Freed memtables and large buffers are kept for reuse, because fresh pages are expensive.
// To compare other settings with `rift bench`, set MALLOC_CONF.
#pragma once

#include <malloc.h>

#include <cstdlib>

extern "C" {
extern const char* malloc_conf;
const char* malloc_conf = "thp:always,metadata_thp:auto,narenas:3,oversize_threshold:0,dirty_decay_ms:30000";

// conda-forge's jemalloc replaces free(), but not this function, which Asio calls. Its free() would
// crash on memory from glibc.
void* aligned_alloc(std::size_t alignment, std::size_t size) noexcept { return memalign(alignment, size); }
}

// jemalloc has no malloc_trim, and taking the C library's would link a second malloc. The server calls it
// only if jemalloc is absent.

#include <malloc.h>

int malloc_trim(size_t /*pad*/) noexcept { return 0; }

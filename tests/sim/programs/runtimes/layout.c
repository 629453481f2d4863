// Prints addresses in the stack, the heap, the C library, the dynamic loader, the program's code and its data.
#include <link.h>
#include <stdio.h>
#include <unistd.h>

static char data[1 << 20];

int main(void) {
  const int local = 0;
  fprintf(stderr, "layout %p %p %p %p %p %p\n", (const void*)&local, sbrk(0), (void*)puts,
          _r_debug.r_ldbase != 0 ? (void*)_r_debug.r_ldbase : (void*)&_r_debug, (void*)main, (void*)data);
  return data[sizeof data - 1];
}

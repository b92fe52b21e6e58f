// dlltool.exe: Rust's GNU toolchain calls it for import libraries, but ships no assembler for it.
// The toolchain's own libraries already have the imports that we need, so this writes an archive without members.
#include <stdio.h>
#include <string.h>

int main(int argc, char **argv) {
  int at = 1;
  while (at < argc && strcmp(argv[at - 1], "-l") != 0) {
    at++;
  }
  FILE *library = at < argc ? fopen(argv[at], "wb") : NULL;
  if (library == NULL) {
    fputs("dlltool: cannot create the library that -l names\n", stderr);
    return 1;
  }
  fputs("!<arch>\n", library);
  return fclose(library);
}

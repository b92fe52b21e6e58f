// bcryptprimitives.dll: Rust's standard library takes random bytes from it, and wine 8 does not have it.
#include <windows.h>

#include <ntsecapi.h>

__declspec(dllexport) BOOL WINAPI ProcessPrng(BYTE *buffer, SIZE_T length) {
  return RtlGenRandom(buffer, (ULONG)length) ? TRUE : FALSE;
}

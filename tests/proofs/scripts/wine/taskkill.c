// taskkill.exe for `taskkill /F /T /PID N`: wine 8 does not know /T, which includes the descendants.
#include <windows.h>

#include <stdlib.h>
#include <string.h>
#include <tlhelp32.h>

static void kill_tree(DWORD pid, const FILETIME *not_before);

static void kill_children(DWORD parent, const FILETIME *parent_created) {
  HANDLE snapshot = CreateToolhelp32Snapshot(TH32CS_SNAPPROCESS, 0);
  PROCESSENTRY32 entry = {.dwSize = sizeof entry};
  if (Process32First(snapshot, &entry)) {
    do {
      if (entry.th32ParentProcessID == parent) {
        kill_tree(entry.th32ProcessID, parent_created);
      }
    } while (Process32Next(snapshot, &entry));
  }
  CloseHandle(snapshot);
}

// Ids are reused, so a process that is older than its supposed parent is no descendant.
static void kill_tree(DWORD pid, const FILETIME *not_before) {
  HANDLE process = OpenProcess(PROCESS_TERMINATE | PROCESS_QUERY_INFORMATION, FALSE, pid);
  FILETIME created, exited, kernel, user;
  if (GetProcessTimes(process, &created, &exited, &kernel, &user) && CompareFileTime(not_before, &created) <= 0) {
    TerminateProcess(process, 1);
    kill_children(pid, &created);
  }
  CloseHandle(process);
}

int main(int argc, char **argv) {
  if (argc != 5 || strcmp(argv[1], "/F") || strcmp(argv[2], "/T") || strcmp(argv[3], "/PID")) {
    return 1;
  }
  const FILETIME any_time = {0};
  kill_tree(strtoul(argv[4], NULL, 10), &any_time);
  return 0;
}

/*
 * Debian has no libraries for musl.  Its static ones work with it, given these names of glibc.  krc and
 * its tests are compiled with musl's headers, and use none of them.
 */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* clang-format off */
#define WITH_ARGS(call) { va_list args; va_start(args, format); int n = call; va_end(args); return n; }

/* _FORTIFY_SOURCE */
void *__memcpy_chk(void *to, const void *from, size_t len) { return memcpy(to, from, len); }
void *__memmove_chk(void *to, const void *from, size_t len) { return memmove(to, from, len); }
void *__memset_chk(void *to, int byte, size_t len) { return memset(to, byte, len); }
char *__strcat_chk(char *to, const char *from) { return strcat(to, from); }
char *__realpath_chk(const char *path, char *to) { return realpath(path, to); }
long __fdelt_chk(long fd) { return fd / (8 * sizeof(long)); }
void __longjmp_chk(jmp_buf to, int value) { longjmp(to, value); }
int __open64_2(const char *path, int flags) { return open(path, flags); }
int __printf_chk(int level, const char *format, ...) WITH_ARGS(vprintf(format, args))
int __fprintf_chk(FILE *to, int level, const char *format, ...) WITH_ARGS(vfprintf(to, format, args))
int __sprintf_chk(char *to, int level, size_t room, const char *format, ...)
    WITH_ARGS(vsprintf(to, format, args))
int __snprintf_chk(char *to, size_t size, int level, size_t room, const char *format, ...)
    WITH_ARGS(vsnprintf(to, size, format, args))
int __vfprintf_chk(FILE *to, int level, const char *format, va_list args)
    { return vfprintf(to, format, args); }
int __vsnprintf_chk(char *to, size_t size, int level, size_t room, const char *format, va_list args)
    { return vsnprintf(to, size, format, args); }

long __sysconf(int name) { return sysconf(name); }
#undef fcntl64
int fcntl64(int fd, int command, void *arg) { return fcntl(fd, command, arg); }
const char *gnu_get_libc_version(void) { return "2.36"; }
char __libc_single_threaded;

/* No test cancels a thread, throws an exception, or uses the rest. */
void __pthread_register_cancel(void) {}
void __pthread_unregister_cancel(void) {}
void __pthread_unwind_next(void) { abort(); }
void _dl_find_object(void) { abort(); }
void arc4random(void) { abort(); }
void __syslog_chk(void) { abort(); }
void getcontext(void) { abort(); }
void makecontext(void) { abort(); }
void setcontext(void) { abort(); }

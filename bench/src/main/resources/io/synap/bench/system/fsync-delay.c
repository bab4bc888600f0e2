/* A library for LD_PRELOAD that makes each fsync and fdatasync sleep for DELAY_MILLIS first. */
#define _GNU_SOURCE
#include <errno.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static int delayed(long call, int descriptor) {
    struct timespec rest = {DELAY_MILLIS / 1000, DELAY_MILLIS % 1000 * 1000000L};
    while (nanosleep(&rest, &rest) != 0 && errno == EINTR) {
    }
    return (int) syscall(call, descriptor);
}

int fsync(int descriptor) {
    return delayed(SYS_fsync, descriptor);
}

int fdatasync(int descriptor) {
    return delayed(SYS_fdatasync, descriptor);
}

// Preloaded into Redis, this counts and slows down fdatasync, with which Redis syncs its files on Linux.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000

// The file LOADTEST_DISK, which disk.go reads and writes.
static struct {
	_Atomic int64_t syncs;
	_Atomic int64_t sync_time; // the minimum, in nanoseconds
} *disk;

__attribute__((constructor)) static void map_disk(void) {
	int fd = open(getenv("LOADTEST_DISK"), O_RDWR);
	disk = mmap(NULL, sizeof *disk, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (disk == MAP_FAILED) abort();

	close(fd);
}

int fdatasync(int fd) {
	struct timespec end;
	clock_gettime(CLOCK_MONOTONIC, &end);
	int64_t nanoseconds = end.tv_nsec + disk->sync_time;
	end.tv_sec += nanoseconds / SECOND;
	end.tv_nsec = nanoseconds % SECOND;

	int result = syscall(SYS_fdatasync, fd);
	disk->syncs++;

	while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR) {}

	return result;
}

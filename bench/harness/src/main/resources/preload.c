// Preloaded into all processes of a system. The benchmark controls it through a shared file; see
// Preload.java.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <semaphore.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000L

// The C library's function of that name.
#define REAL(name)                                  \
  ({                                                \
    static __typeof__(name) *real;                  \
    if (!real) real = dlsym(RTLD_NEXT, #name);      \
    real;                                           \
  })

static volatile struct control {
  int64_t paused_nanos, sync_nanos;
  _Alignas(64) int64_t syncs; // The counters have a cache line of their own.
  int64_t calls;
} unmapped, *control = &unmapped;

#define COUNT(counter) (COUNTS ? __atomic_fetch_add(&control->counter, 1, __ATOMIC_RELAXED) : 0)

__attribute__((constructor)) static void map_control(void) {
  int file = open(CONTROL_FILE, COUNTS ? O_RDWR : O_RDONLY);
  control = mmap(NULL, sizeof *control, PROT_READ | (COUNTS ? PROT_WRITE : 0), MAP_SHARED, file, 0);
  if (control == MAP_FAILED) {
    perror(CONTROL_FILE);
    exit(1);
  }
  close(file);
}

static struct timespec plus(struct timespec time, int64_t nanos) {
  time.tv_sec += nanos / SECOND;
  time.tv_nsec += nanos % SECOND;
  int carry = time.tv_nsec < 0 ? -1 : time.tv_nsec >= SECOND;
  return (struct timespec){time.tv_sec + carry, time.tv_nsec - carry * SECOND};
}

// The clocks leave out the pauses, so that no timeout and no failure detector notices one.

int clock_gettime(clockid_t clock, struct timespec *now) {
  int64_t paused;
  do { // Again if a pause has come between the two readings.
    paused = control->paused_nanos;
    if (REAL(clock_gettime)(clock, now)) return -1;
  } while (paused != control->paused_nanos);
  if (clock == CLOCK_REALTIME || clock == CLOCK_MONOTONIC) *now = plus(*now, -paused);
  return 0;
}

int gettimeofday(struct timeval *now, void *zone) {
  struct timespec exact;
  clock_gettime(CLOCK_REALTIME, &exact);
  TIMESPEC_TO_TIMEVAL(now, &exact);
  return 0;
}

time_t time(time_t *now) {
  struct timespec exact;
  clock_gettime(CLOCK_REALTIME, &exact);
  return now ? *now = exact.tv_sec : exact.tv_sec;
}

// The kernel compares a deadline with its own clock.

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
  struct timespec real_deadline = plus(*deadline, control->paused_nanos);
  return REAL(pthread_cond_timedwait)(condition, mutex, &real_deadline);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
  struct timespec real_deadline = plus(*deadline, control->paused_nanos);
  return REAL(sem_timedwait)(semaphore, &real_deadline);
}

// A sync takes at least sync_nanos, as on a network volume.

static int slowly(int (*sync)(int), int file) {
  COUNT(syncs);
  COUNT(calls);
  int64_t nanos = control->sync_nanos;
  if (!nanos) return sync(file);
  struct timespec end;
  REAL(clock_gettime)(CLOCK_MONOTONIC, &end);
  end = plus(end, nanos);
  int result = sync(file);
  while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR) {}
  return result;
}

int fsync(int file) { return slowly(REAL(fsync), file); }

int fdatasync(int file) { return slowly(REAL(fdatasync), file); }

// Linux counts the calls of read and write. These are the other calls of the network and of polling.

#if COUNTS
#define COUNTED(type, name, parameters, ...) \
  type name parameters {                     \
    COUNT(calls);                            \
    return REAL(name)(__VA_ARGS__);          \
  }

COUNTED(ssize_t, send, (int s, const void *b, size_t n, int f), s, b, n, f)
COUNTED(ssize_t, recv, (int s, void *b, size_t n, int f), s, b, n, f)
COUNTED(ssize_t, sendto, (int s, const void *b, size_t n, int f, __CONST_SOCKADDR_ARG a, socklen_t l), s, b, n, f, a, l)
COUNTED(ssize_t, recvfrom, (int s, void *b, size_t n, int f, __SOCKADDR_ARG a, socklen_t *l), s, b, n, f, a, l)
COUNTED(int, epoll_wait, (int e, struct epoll_event *events, int n, int millis), e, events, n, millis)
COUNTED(int, sched_yield, (void))
#endif

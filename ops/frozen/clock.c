/* Adds HOLDFAST_CLOCK_SHIFT seconds to the wall clock of a process that preloads it.
 * Unlike libfaketime, which can hang a JVM, it changes neither the monotonic clock nor the length of a wait. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/time.h>
#include <time.h>

static long shift;
static int (*real_clock_gettime)(clockid_t, struct timespec *);
static int (*real_timedwait)(pthread_cond_t *, pthread_mutex_t *, const struct timespec *);

__attribute__((constructor)) static void initialise(void) {
    const char *seconds = getenv("HOLDFAST_CLOCK_SHIFT");
    shift = seconds ? atol(seconds) : 0;
    real_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
    /* On x86-64, dlsym may find the version for an older layout of pthread_cond_t. */
    real_timedwait = dlvsym(RTLD_NEXT, "pthread_cond_timedwait", "GLIBC_2.3.2");
    if (!real_timedwait) {
        real_timedwait = dlsym(RTLD_NEXT, "pthread_cond_timedwait");
    }
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    if (!real_clock_gettime) {
        initialise(); /* another library's constructor may ask first */
    }
    int result = real_clock_gettime(clock, now);
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) {
        now->tv_sec += shift;
    }
    return result;
}

int gettimeofday(struct timeval *restrict now, void *restrict zone) {
    struct timespec exact;
    clock_gettime(CLOCK_REALTIME, &exact);
    now->tv_sec = exact.tv_sec;
    now->tv_usec = exact.tv_nsec / 1000;
    return 0;
}

time_t time(time_t *now) {
    struct timespec exact;
    clock_gettime(CLOCK_REALTIME, &exact);
    if (now) {
        *now = exact.tv_sec;
    }
    return exact.tv_sec;
}

/* The kernel compares a deadline with the real wall clock. Left shifted into the past, it ends each wait at once, and the idle
 * threads of a ForkJoinPool spin. A deadline on the monotonic clock, which counts from boot, is far below 10^9 seconds. */
int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
    struct timespec real = *deadline;
    if (!real_timedwait) {
        initialise();
    }
    if (real.tv_sec > 1000000000) {
        real.tv_sec -= shift;
    }
    return real_timedwait(condition, mutex, &real);
}

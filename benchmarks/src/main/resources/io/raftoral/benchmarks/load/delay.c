/*
 * Delays the disk syncs or the packets of unmodified programs. FILE holds the current delay in
 * milliseconds, as a native int.
 *
 *   delay FILE syncs COMMAND...  executes the command; its fsync and fdatasync calls start late
 *   delay FILE packets DEVICE    sends the packets that are routed to a TUN device back, late
 *
 * Unlike LD_PRELOAD and netem, this works with static binaries and minimal kernels (Linux 5.5+).
 */
#define _GNU_SOURCE
#include <err.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/if_tun.h>
#include <linux/seccomp.h>
#include <net/if.h>
#include <poll.h>
#include <signal.h>
#include <stddef.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { CAPACITY = 16384, MTU = 1500, RECHECK_US = 50000 };

static struct item {
  long arrival_us, length;
  union { struct seccomp_notif sync; char packet[MTU]; };
} queue[CAPACITY];

static long now_us(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

/* The command keeps this process ID. Returns in a child, which receives the command's syncs. */
static int intercept_syncs(char **command) {
  struct sock_filter rules[] = {
      BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 2, 0),
      BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 1, 0),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
      BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF)};
  struct sock_fprog filter = {sizeof rules / sizeof *rules, rules};
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  int fd = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_NEW_LISTENER, &filter);
  pid_t parent = getpid(), child = fd < 0 ? -1 : fork();
  if (child < 0) err(1, "cannot intercept syncs");
  if (child > 0) {
    execvp(*command, command);
    err(1, "cannot execute %s", *command);
  }
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent) _exit(0);
  return fd;
}

static int open_device(const char *name) {
  struct ifreq device = {.ifr_flags = IFF_TUN | IFF_NO_PI};
  strncpy(device.ifr_name, name, IFNAMSIZ - 1);
  int fd = open("/dev/net/tun", O_RDWR);
  if (fd < 0 || ioctl(fd, TUNSETIFF, &device) < 0) err(1, "cannot open TUN device %s", name);
  warnx("ready");
  return fd;
}

int main(int argc, char **argv) {
  if (argc < 4) errx(2, "usage: delay FILE (syncs COMMAND... | packets DEVICE)");
  volatile int *delay_ms =
      mmap(NULL, sizeof(int), PROT_READ, MAP_SHARED, open(argv[1], O_RDONLY | O_CLOEXEC), 0);
  if (delay_ms == MAP_FAILED) err(1, "cannot map %s", argv[1]);
  int syncs = strcmp(argv[2], "syncs") == 0;
  int fd = syncs ? intercept_syncs(argv + 3) : open_device(argv[3]);

  for (long head = 0, tail = 0;;) {
    if (head == tail) head = tail = 0; /* Touches little memory while nothing is delayed. */
    struct item *oldest = &queue[head % CAPACITY], *next = &queue[tail % CAPACITY];
    long wait_us = head == tail ? 0 : oldest->arrival_us + *delay_ms * 1000L - now_us();
    struct timespec timeout = {.tv_nsec = (wait_us < RECHECK_US ? wait_us : RECHECK_US) * 1000};
    struct pollfd input = {.fd = fd, .events = tail - head < CAPACITY ? POLLIN : 0};
    if (head < tail && wait_us <= 0) {
      struct seccomp_notif_resp resume = {
          .id = oldest->sync.id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
      /* Resuming fails only if a signal has interrupted the call. */
      if (syncs) ioctl(fd, SECCOMP_IOCTL_NOTIF_SEND, &resume);
      else if (write(fd, oldest->packet, oldest->length) < 0) warn("lost a packet");
      head++;
    } else if (ppoll(&input, 1, head == tail ? NULL : &timeout, NULL) > 0) {
      if (!syncs && input.revents & POLLERR) errx(1, "the device is gone");
      memset(&next->sync, 0, sizeof next->sync);
      next->length =
          syncs ? ioctl(fd, SECCOMP_IOCTL_NOTIF_RECV, &next->sync) : read(fd, next->packet, MTU);
      next->arrival_us = now_us();
      if (next->length >= 0) tail++;
    }
  }
}

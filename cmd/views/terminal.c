/*
 * Terminal modes, signals, and the few ANSI sequences that krc watch needs.
 */
#include "cmd/views/terminal.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/select.h>
#include <termios.h>
#include <unistd.h>

static struct termios saved;
static volatile sig_atomic_t is_entered, must_end, must_suspend, must_enter;
static char *shown; /* NULL: not known */

static const char *variable(const char *name, const char *otherwise)
{
    const char *value = getenv(name);
    return value != NULL && *value != '\0' ? value : otherwise;
}

static bool knows_sequences(void)
{
    return isatty(STDOUT_FILENO) && strcmp(variable("TERM", "dumb"), "dumb") != 0;
}

static void measure(struct screen *screen)
{
    struct winsize size = {0};
    (void)ioctl(STDOUT_FILENO, TIOCGWINSZ, &size);
    long width = size.ws_col > 0 ? size.ws_col : strtol(variable("COLUMNS", ""), NULL, 10);
    screen->width = width < 1 ? 80 : width > 1000 ? 1000 : (int)width;
    screen->may_widen = width < 1 && !isatty(STDOUT_FILENO);
    screen->height = size.ws_row > 0 ? size.ws_row : 24;
}

void terminal_describe(struct screen *screen)
{
    const char *locale = variable("LC_ALL", variable("LC_CTYPE", variable("LANG", "C")));
    measure(screen);
    screen->has_colour = knows_sequences() && variable("NO_COLOR", NULL) == NULL;
    screen->has_utf8 =
        MB_CUR_MAX > 1 && (strcasestr(locale, "utf-8") || strcasestr(locale, "utf8"));
}

/* For a tenth of a second.  On macOS, poll does not work with terminals. */
static bool wait_for(int fd)
{
    fd_set set;
    FD_ZERO(&set);
    FD_SET(fd, &set);
    return select(fd + 1, fd == STDIN_FILENO ? &set : NULL, fd == STDIN_FILENO ? NULL : &set, NULL,
                  &(struct timeval){.tv_usec = 100000}) > 0;
}

/* Another program may have left the terminal non-blocking. */
static bool may_retry(void)
{
    return errno == EINTR || errno == EAGAIN;
}

static void send_text(const char *text)
{
    while (*text != '\0') {
        ssize_t sent = write(STDOUT_FILENO, text, strlen(text));
        if (sent < 0 && (!may_retry() || (!wait_for(STDOUT_FILENO) && must_end)))
            return;
        text += sent > 0 ? sent : 0;
    }
}

/* The alternate screen, no cursor, no wrapping. */
static void enter(void)
{
    struct termios raw = saved;
    raw.c_lflag &= ~(tcflag_t)(ICANON | ECHO);
    raw.c_iflag &= ~(tcflag_t)IXON;
    raw.c_cc[VMIN] = 1; /* with 0, a shell would read end-of-file after kill -9, and exit */
    raw.c_cc[VTIME] = 0;
    must_enter = tcsetattr(STDIN_FILENO, TCSANOW, &raw) != 0; /* stops in the background */
    if (must_enter && errno != EINTR)
        must_end = true;
    if (!must_enter && !is_entered) {
        is_entered = true;
        send_text("\033[?1049h\033[?25l\033[?7l");
    }
    free(shown);
    shown = NULL;
}

/* Signal handlers call this, too.  The shell may have taken the terminal back already, as
 * when Ctrl-Z has stopped a script around krc: SIGTTOU must not stop us then. */
static void leave(void)
{
    sigset_t blocked, before;
    if (!is_entered)
        return;
    sigemptyset(&blocked);
    sigaddset(&blocked, SIGTTOU);
    pthread_sigmask(SIG_BLOCK, &blocked, &before);
    tcsetattr(STDIN_FILENO, TCSANOW, &saved);
    send_text("\033[m\033[?7h\033[?25h\033[?1049l");
    is_entered = false;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

/* A signal that is ignored stays so, as under nohup. */
static void handle(int number, void (*handler)(int))
{
    struct sigaction action = {.sa_handler = handler}, before;
    sigemptyset(&action.sa_mask);
    if (sigaction(number, NULL, &before) == 0 && before.sa_handler != SIG_IGN)
        sigaction(number, &action, NULL);
}

static void on_signal(int number)
{
    if (number == SIGINT || number == SIGTERM || number == SIGHUP) {
        must_end = true;
    } else if (number == SIGTSTP) {
        must_suspend = true;
    } else if (number == SIGCONT || number == SIGWINCH) {
        must_enter = true;
    } else {
        leave();
        handle(number, SIG_DFL);
        raise(number);
    }
}

static void handle_all(void (*handler)(int))
{
    static const int signals[] = {SIGINT,  SIGTERM, SIGHUP,  SIGTSTP, SIGCONT, SIGWINCH,
                                  SIGQUIT, SIGABRT, SIGSEGV, SIGBUS,  SIGFPE,  SIGILL,
                                  SIGTRAP, SIGALRM, SIGUSR1, SIGUSR2, SIGXCPU, SIGSYS};
    for (size_t i = 0; i < sizeof signals / sizeof *signals; i++)
        handle(signals[i], handler);
}

/* tcdrain waits for the foreground: until then the modes are those of the shell's line editor. */
bool terminal_open(void)
{
    if (!knows_sequences() || tcdrain(STDIN_FILENO) != 0 || tcgetattr(STDIN_FILENO, &saved) != 0)
        return false;
    handle_all(on_signal);
    enter();
    return true;
}

void terminal_close(void)
{
    leave();
    handle_all(SIG_DFL);
    free(shown);
}

bool terminal_show(struct screen *screen)
{
    char *frame = NULL;
    size_t len;
    FILE *out = open_memstream(&frame, &len);
    if (out == NULL)
        return false;
    measure(screen);
    fputs("\033[H", out);
    screen_draw(screen, out);
    bool is_drawn = fclose(out) == 0 && frame != NULL;
    if (is_drawn && is_entered && (shown == NULL || strcmp(shown, frame) != 0))
        send_text(frame);
    free(shown);
    shown = frame;
    return is_drawn;
}

static void suspend(void)
{
    must_suspend = false;
    leave();
    handle(SIGTSTP, SIG_DFL);
    raise(SIGTSTP);
    handle(SIGTSTP, on_signal);
    must_enter = true;
}

bool terminal_read(char *keys, size_t size)
{
    bool has_keys = is_entered && wait_for(STDIN_FILENO) && !must_end && !must_suspend;
    ssize_t len = has_keys ? read(STDIN_FILENO, keys, size - 1) : 0;
    bool is_gone = (len < 0 && !may_retry()) || !isatty(STDIN_FILENO);
    keys[len > 0 ? len : 0] = '\0';
    if (must_suspend)
        suspend();
    if (must_enter && !must_end)
        enter();
    return !must_end && !is_gone;
}

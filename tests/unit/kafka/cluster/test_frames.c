/*
 * Which large frames the pool keeps.
 */
#include "kafka/cluster/broker/frame.h"
#include "tests/support/run.h"

static struct krc_frames *frames;

static void begin(void)
{
    frames = krc_frames_new();
}

static void end(void)
{
    krc_frames_close(frames);
}

/* Returns the capacity of the frame that a response got. */
static size_t receive(size_t len)
{
    struct krc_frame *frame = krc_frame_take(frames, len);
    ck_assert_ptr_nonnull(frame);
    size_t capacity = frame->chunk.capacity;
    krc_frame_drop(frame);
    return capacity;
}

START_TEST(full_responses_share_a_frame)
{
    size_t capacity = receive(6000000);
    for (size_t i = 0; i < 20; i++) {
        receive(100); /* a heartbeat */
        ck_assert_uint_eq(receive(6000000 + 1000 * i), capacity);
    }
}
END_TEST

START_TEST(a_large_frame_is_freed_when_responses_stay_small)
{
    receive(6000000);
    for (int i = 0; i < 10; i++)
        receive(100);
    ck_assert_int_eq(frames->idle_count, 1);
    ck_assert_uint_eq(frames->idle->chunk.capacity, 1024);
}
END_TEST

START_TEST(a_huge_frame_is_not_kept)
{
    receive(20000000);
    ck_assert_int_eq(frames->idle_count, 0);
}
END_TEST

START_TEST(it_is_kept_while_such_responses_are_requested)
{
    frames->expected = 20000000;
    receive(20000000);
    ck_assert_int_eq(frames->idle_count, 1);
}
END_TEST

int main(void)
{
    const TTest *const tests[] = {
        full_responses_share_a_frame, a_large_frame_is_freed_when_responses_stay_small,
        a_huge_frame_is_not_kept, it_is_kept_while_such_responses_are_requested};
    return run_tests("frames", tests, sizeof tests / sizeof *tests, begin, end);
}

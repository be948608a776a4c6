/*
 * A member that may have lost its partitions delivers nothing, not even the rest of a batch.
 */
#include "tests/support/fake.h"
#include "tests/unit/consumer/read/reading.h"

static atomic_bool is_in_doubt;

FAKE(bool, krc_member_is_in_doubt, const struct krc_membership *member)
{
    return is_in_doubt || __real_krc_member_is_in_doubt(member);
}

START_TEST(an_open_batch_waits_until_the_membership_is_certain)
{
    LOCKED(put_plain(&p[1], 10));
    use_classic_protocol(_i);
    become_member();
    expect_all(1, 0, 3);
    is_in_doubt = true;
    usleep(50000); /* a member continues a batch for 20 ms without a poll */
    idle();
    is_in_doubt = false;
    expect_all(1, 3, 10);
}
END_TEST

int main(void)
{
    TCase *tc = begin_tests("consumer/read/doubt", set_up, tear_down);
    tcase_add_loop_test(tc, an_open_batch_waits_until_the_membership_is_certain, 0, 2);
    return end_tests("consumer/read/doubt", tc);
}

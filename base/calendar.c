/*
 * Converts a count of days to a date.
 */
#include "base/calendar.h"

static int new_year(int year)
{
    int past = year - 1;
    return KRC_FIRST_DAY + past * 365 + past / 4 - past / 100 + past / 400;
}

struct krc_date krc_date_of(int day)
{
    int year = (day - KRC_FIRST_DAY) / 365 + 1, month = 0;
    while (new_year(year) > day)
        year--;
    int leap = new_year(year + 1) - new_year(year) - 365;
    const int lengths[] = {31, 28 + leap, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    for (day -= new_year(year); day >= lengths[month]; month++)
        day -= lengths[month];
    return (struct krc_date){year, month + 1, day + 1};
}

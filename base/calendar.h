/*
 * The Gregorian calendar.  It is computed here, because time_t may have 32 bits.
 */
#ifndef KRC_BASE_CALENDAR_H
#define KRC_BASE_CALENDAR_H

/* The dates 0001-01-01 and 9999-12-31, as numbers of days since 1970-01-01. */
enum { KRC_FIRST_DAY = -719162, KRC_LAST_DAY = 2932896 };

struct krc_date {
    int year, month, day; /* all three are counted from 1 */
};

struct krc_date krc_date_of(int day);

#endif

/*
 * The Gregorian calendar.  It is computed here, because time_t may have 32 bits.
 */
#ifndef KRC_BASE_CALENDAR_H
#define KRC_BASE_CALENDAR_H

/* Days since 1970: 0001-01-01 and 9999-12-31. */
enum { KRC_FIRST_DAY = -719162, KRC_LAST_DAY = 2932896 };

struct krc_date {
    int year, month, day; /* each from 1 */
};

struct krc_date krc_date_of(int day);

#endif

/*
 * Where a backup keeps the settings and groups of its topics.
 */
#ifndef KRC_BACKUP_POINTS_SAVED_NAMES_H
#define KRC_BACKUP_POINTS_SAVED_NAMES_H

#include <stdio.h>
#include <string.h>

#include "archive/file_names.h"
#include "base/names.h"

#define KRC_SAVED_NAME KRC_SAVED_DIRECTORY "/%s.json"

/* How that name begins once another topic has the topic's name. */
#define KRC_SAVED_DELETED KRC_SAVED_DIRECTORY "/id="

/* An empty marker for each such file, so that a reader notices if that is gone. */
#define KRC_SAVED_MARKER KRC_SAVED_MARKERS "%s.mark"

/* A lifecycle rule may delete what does not change.  So often, a backup looks whether it is there. */
enum { KRC_RECHECK_MS = 60 * 60 * 1000 };

/* False: it is not the KRC_SAVED_NAME of a topic. */
static inline bool krc_topic_of_saved_name(const char *name, char topic[KRC_TOPIC_NAME_MAX + 1])
{
    const char *dot = strrchr(name, '.');
    size_t skipped = strlen(KRC_SAVED_DIRECTORY "/");
    if (strncmp(name, KRC_SAVED_DIRECTORY "/", skipped) != 0 || dot == NULL ||
        strcmp(dot, ".json") != 0)
        return false;
    name += skipped;
    snprintf(topic, KRC_TOPIC_NAME_MAX + 1, "%.*s", (int)(dot - name), name);
    return krc_is_topic_name(name, (size_t)(dot - name));
}

#endif

/*
 * Where a backup keeps the settings and groups of its topics.
 */
#ifndef KRC_BACKUP_POINTS_SAVED_NAMES_H
#define KRC_BACKUP_POINTS_SAVED_NAMES_H

#include <stdio.h>
#include <string.h>

#include "archive/file_names.h"
#include "archive/sealed.h"
#include "base/names.h"

#define KRC_SAVED_NAME KRC_SAVED_DIRECTORY "/%s.json"

/* The prefix of a saved file's name once another topic has taken the topic's name. */
#define KRC_SAVED_DELETED KRC_SAVED_DIRECTORY "/id="

/* An empty marker for each saved file, so that a reader notices if the file is gone. */
#define KRC_SAVED_MARKER KRC_SAVED_MARKERS "%s.mark"

/* How often a backup checks that unchanged files still exist: a lifecycle rule may delete them. */
enum { KRC_RECHECK_MS = 60 * 60 * 1000 };

static inline struct krc_object_name krc_saved_name(const char *topic)
{
    struct krc_object_name name;
    snprintf(name.text, sizeof name.text, KRC_SAVED_NAME, topic);
    return name;
}

/* Extracts the topic from a KRC_SAVED_NAME.  Returns false for any other name. */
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

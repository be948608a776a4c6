/* Removes directory trees. */
#ifndef KRC_UTIL_TREE_H
#define KRC_UTIL_TREE_H

/* Removes what it can of a temporary directory.  It follows no link, and enters no other file system. */
void krc_remove_tree(const char *path);

#endif

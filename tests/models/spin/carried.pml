/*
 * Backups that share one partition, and whose commits carry their files.  As in bucket.pml, any of them
 * takes over at any time, with a fence or by its first commit, and may stop for ever after any step.  Any
 * commit but the newest may be deleted, which frees its number, and so may any object.
 *
 * The law: only the files of the journal's own commits appear, so no record is ever in two of them.  Only
 * the file of the newest commit may not have appeared yet.  A backup takes a record for saved only once it
 * has appeared.
 *
 * Each of these macros removes one precaution, and must break the law:
 * MISTAKES: NO_CONDITION TRUSTS_NUMBER FORGETS_FILE
 */
#define OFFSETS 3
#define REPLAYS 3
#define BIT(n) (1 << (n))
#define BEFORE(offset) (BIT(offset) - 1) /* a file is a set of offsets, and those are bits */

byte commits;                   /* the number of the newest, */
byte newest_position, newest_file; /* and what it has */
byte committed;                 /* the files of the journal, as a set of sets */
byte appeared, present;          /* offsets */

inline append_or_end() {
    atomic {
        number++;
        if
        :: number <= commits -> goto end
#ifndef NO_CONDITION
        :: number < commits /* a number that was freed */
        :: number > commits ->
#else
        :: true ->
#endif
            assert((appeared | file) == BEFORE(position) && (appeared & file) == 0);
            commits = number;
            newest_position = position;
            newest_file = file;
            committed = committed | BIT(file)
        fi
    }
}

inline publish() {
#ifndef TRUSTS_NUMBER
    if
    :: number < commits -> goto end
    :: else
    fi;
#endif
    d_step {
        assert((committed & BIT(file)) != 0);
        appeared = appeared | file;
        present = present | file;
        assert((appeared & BEFORE(position)) == BEFORE(position))
    }
}

active [REPLAYS] proctype backup() {
    byte number, position, file, next;

    d_step { number = commits; position = newest_position; file = newest_file }
#ifndef FORGETS_FILE
    if
    :: (present & file) != file -> publish()
    :: else
    fi;
#endif
    file = 0;
    if
    :: append_or_end()
    :: true
    fi;

    do
    :: atomic { /* a file may end anywhere */
            position < OFFSETS;
            if
            :: next = position + 1
            :: next = OFFSETS
            fi;
            file = BEFORE(next) & ~BEFORE(position);
            position = next;
            next = 0;
            append_or_end()
        }
        publish()
    :: else -> break
    od;
end:
    atomic { number = 0; position = 0; file = 0 }
}

active proctype world() {
end:
    do
    :: d_step { present != 0; present = 0 }
    od
}

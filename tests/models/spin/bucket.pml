/*
 * Replays that share one partition in a bucket.  Any of them takes it over at any time: the group
 * plays no part.  One that never takes another step has crashed, and one that takes it late was
 * suspended, or its request was delayed.  Uploads expire or are damaged, and published objects are
 * deleted.  So is any commit but the newest, which frees its number.  It models the design
 * (docs/internals/archives.md), and shares no code with krc.
 *
 * The law: no record appears twice, or before it is committed.  When a commit says that all is
 * published, each record before its position has appeared.  The summary of a commit, even of one under
 * a freed number, has only records that have appeared; that of the newest lacks none but its own.
 * A replay stops only if an upload has expired.
 *
 * Each of these macros removes one precaution, and must break the law:
 * MISTAKES: NO_CONDITION NO_FENCE LISTS_LATE ABORTS_EARLY TRUSTS_NUMBER ABORTS_UNCHECKED SUMMARISES_EARLY DISOWNS_RETRY NO_RECORD TRUSTS_ABSENCE ABORTS_DAMAGED
 */
#define OFFSETS 2
#define REPLAYS 3
#define UPLOADS (REPLAYS * OFFSETS)
#define BIT(n) (1 << (n))
#define BEFORE(offset) (BIT(offset) - 1) /* sets of offsets and of uploads are bits */
#define NONE 7

typedef Commit { byte position; byte upload = NONE; byte summary }

Commit newest;
byte commits;          /* the number of the newest */
byte records[UPLOADS];
byte open, objects;    /* uploads, and those that were completed */
byte finished;         /* objects that users may delete */
byte appeared;         /* offsets */
byte damaged;          /* uploads that cannot be completed */
bool has_expired;

#ifdef NO_CONDITION
#define MAY_BE_FREE(number) true
#else
#define MAY_BE_FREE(number) (number != commits)
#endif

inline append() {
    atomic {
        number++;
        if
        :: number <= commits -> is_owner = false
        :: MAY_BE_FREE(number) -> is_owner = true; assert((summary & ~appeared) == 0)
        fi;
        if
        :: is_owner && number >= commits ->
            commits = number;
            newest.position = position;
            newest.upload = upload;
            newest.summary = summary;
            assert(upload != NONE || appeared == BEFORE(position));
            assert((summary | (upload != NONE -> records[upload] : 0)) == BEFORE(position))
        :: else
        fi
    }
}

/* A listing.  The uploads stay, because a successor may have copied the commit. */
inline require_newest() {
    if
    :: number < commits -> goto end
    :: else
    fi
}

inline append_or_end() {
    atomic {
        append();
        if
        :: !is_owner -> goto end
        :: else
        fi
    }
}

inline publish() {
#ifndef TRUSTS_NUMBER
    require_newest();
#endif
    d_step { /* CompleteMultipartUpload */
        exists = (open & ~damaged & BIT(upload)) != 0;
        if
        :: exists ->
            assert((appeared & records[upload]) == 0 && newest.upload == upload);
            appeared = appeared | records[upload];
            open = open & ~BIT(upload);
            objects = objects | BIT(upload)
        :: else
        fi
    }
#ifndef TRUSTS_ABSENCE
    if
    :: !exists && (open & BIT(upload)) != 0 -> goto end /* the next owner writes it again */
    :: !exists && ((open | objects) & BIT(upload)) == 0 ->
        append_or_end();
        require_newest();
        assert(has_expired);
        goto end
    :: else
    fi;
#endif
    atomic {
        published = BIT(upload);
        summary = summary | records[upload];
        upload = NONE;
#ifndef NO_RECORD
        append_or_end();
#endif
        finished = finished | (number == commits -> published : 0); /* readers begin at the newest */
        published = 0;
        exists = false
    }
}

active [REPLAYS] proctype replay() {
    byte number, position, upload, summary, listed, published, next;
    bool is_owner, exists;

    listed = open;
    d_step { number = commits; position = newest.position; upload = newest.upload; summary = newest.summary }
#ifndef NO_FENCE
    if
    :: _pid == 0 && listed == 0 && upload == NONE /* a backup: its first commit will be the fence */
    :: append_or_end() /* trying again is what another replay does */
    fi;
#endif
#ifdef ABORTS_EARLY
    open = open & ~listed;
#endif
    if
    :: atomic { /* written again, under a number that this replay has no other use for */
            (open & damaged & BIT(upload)) != 0;
#ifdef ABORTS_DAMAGED
            open = open & ~BIT(upload);
#endif
            records[_pid * OFFSETS + position - 1] = records[upload];
            upload = _pid * OFFSETS + position - 1;
            open = open | BIT(upload)
        }
        append_or_end()
    :: else
    fi;
    if
    :: upload != NONE -> publish()
    :: else
    fi;
#ifndef ABORTS_UNCHECKED
    if
    :: listed != 0 -> require_newest()
    :: else
    fi;
#endif
#ifdef LISTS_LATE
    listed = open;
#endif
    d_step { open = open & ~listed; listed = 0 }

    do
    :: atomic { /* a file may end anywhere */
            position < OFFSETS;
            if
            :: next = position + 1
            :: next = OFFSETS
            fi;
            upload = _pid * OFFSETS + position;
            records[upload] = BEFORE(next) & ~BEFORE(position);
            open = open | BIT(upload);
            position = next;
#ifdef SUMMARISES_EARLY
            summary = BEFORE(next);
#endif
            next = 0
        }
        append();
#ifdef DISOWNS_RETRY /* the response is lost, and the second attempt gets a 412 */
        is_owner = false;
#endif
        if
        :: !is_owner -> open = open & ~BIT(upload); break
        :: else -> publish()
        fi
    :: else -> break
    od;
end:
    atomic { number = 0; position = 0; upload = 0; summary = 0; listed = 0; published = 0; is_owner = false; exists = false }
}

active proctype world() {
end:
    do
    :: d_step { !has_expired && open != 0; open = 0; has_expired = true }
    :: d_step { damaged == 0 && (open & BIT(newest.upload)) != 0; damaged = BIT(newest.upload) }
    :: d_step { finished != 0; objects = objects & ~finished; finished = 0 }
    od
}

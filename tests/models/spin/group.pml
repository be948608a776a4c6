/*
 * Replays that share one partition as members of a group.  Commits arrive late or never, answers
 * are lost, members crash, and the partition moves at any time.  It models the design
 * (docs/internals/reading.md), and shares no code with krc.
 *
 * The law: a record before the group's committed offset is in exactly one output, and a later one
 * in none, once no commit of it is pending.
 *
 * Each of these macros removes one precaution, and must break the law:
 * MISTAKES: SENDER_STAYS NO_LINEAGE SENT_TWICE
 */
#define OFFSETS 4
#define MEMBERS 3
#define NOBODY  MEMBERS
#define BEFORE(offset) ((1 << (offset)) - 1) /* sets of offsets are bits */

/* An offset with its lineage: the offsets that each output has. */
typedef Commit { byte offset; byte lineage[MEMBERS] }

Commit group;
byte owner = NOBODY; /* the coordinator accepts commits of this member only */
Commit in_flight;    /* the owner's; offset 0: none.  Those of earlier generations are rejected */
Commit duplicate;

mtype = { outside, reading, waiting, accepted, unsure, asking };
typedef Member {
    mtype state = outside;
    Commit known;            /* in memory */
    byte confirmed, pending; /* on disk */
}
Member member[MEMBERS];
#define ME member[_pid]

Commit none;
hidden byte i, all, undecided;

inline copy(source, target) {
    for (i : 0 .. MEMBERS - 1) { target.lineage[i] = source.lineage[i] }
    target.offset = source.offset
}

inline new_generation(next) {
    owner = next;
    copy(none, in_flight);
    copy(none, duplicate)
}

/* Flushes `count` records, stores them as pending, and sends their commit. */
inline commit(count) {
    ME.pending = BEFORE(ME.known.offset + count) & ~BEFORE(ME.known.offset);
    ME.known.offset = ME.known.offset + count;
    ME.known.lineage[_pid] = ME.known.lineage[_pid] | ME.pending;
    if
    :: owner == _pid -> copy(ME.known, in_flight)
    :: else
    fi;
    ME.state = waiting
}

inline resolve(is_taken, next) {
    ME.confirmed = ME.confirmed | (is_taken -> ME.pending : 0);
    ME.pending = 0;
    ME.state = next
}

inline remove_sender() {
#ifndef SENDER_STAYS
    if
    :: owner == _pid -> new_generation(NOBODY)
    :: else
    fi;
#endif
    ME.state = asking
}

#ifdef NO_LINEAGE
#define IS_TAKEN ((ME.pending & ~BEFORE(group.offset)) == 0)
#else
#define IS_TAKEN ((ME.pending & ~group.lineage[_pid]) == 0)
#endif

active [MEMBERS] proctype replay() {
end:
    do
    :: d_step { ME.state == outside -> new_generation(_pid); copy(group, ME.known); ME.state = reading }
    :: d_step { ME.state == reading && ME.known.offset + 1 <= OFFSETS -> commit(1) }
    :: d_step { ME.state == reading && ME.known.offset + 2 <= OFFSETS -> commit(2) }
    :: d_step { ME.state == accepted -> resolve(true, reading) }
    :: d_step { ME.state == waiting && owner != _pid -> resolve(false, outside) } /* rejected */
    :: d_step { copy(none, ME.known); ME.state = unsure } /* a crash, or a timeout */
    :: d_step { ME.state == unsure -> remove_sender() }
    :: d_step { ME.state == asking -> resolve(IS_TAKEN, outside) }
    od
}

inline take_commit() {
    copy(in_flight, group);
    copy(none, in_flight);
    member[owner].state = (member[owner].state == waiting -> accepted : member[owner].state)
}

inline law() {
    all = 0;
    undecided = 0;
    for (i : 0 .. MEMBERS - 1) {
        assert((all & member[i].confirmed) == 0);
        all = all | member[i].confirmed;
        undecided = undecided | member[i].pending
    }
    assert((all & ~BEFORE(group.offset)) == 0);
    assert((BEFORE(group.offset) & ~(all | undecided)) == 0)
}

active proctype coordinator() {
end:
    do
    :: d_step { in_flight.offset > 0 -> take_commit() }
    :: d_step { new_generation(NOBODY) } /* a session expires */
#ifdef SENT_TWICE
    :: d_step { member[0].state == accepted && owner == 0 -> copy(group, duplicate) }
    :: d_step { duplicate.offset > 0 -> copy(duplicate, group) }
#endif
    :: d_step { law() }
    od
}

/*
 * A replay of one partition: two replicas with unclean elections and retention, an output file, an
 * offset store, kills and power cuts.  It models the design (docs/internals/design.md), and shares no code
 * with krc.  Transactions are left out: they decide what a record is, not where reading continues.
 *
 * The law: each offset before the position is in the output once, or counted as lost; and where the
 * leader still has a record, it is the one that was delivered.
 *
 * Each of these macros removes one precaution, and must break the law:
 * MISTAKES: NO_FLUSH NO_TRUNCATION NO_VALIDATION LAST_EPOCH_ONLY SILENT_RESET
 */
#define OFFSETS 4
#define EPOCHS  5
#define LOST    0 /* in place of an epoch; these begin at 1 */
#define LEAST(a, b) ((a) < (b) -> (a) : (b))

/* A record is its offset and its leader epoch. */
typedef Log { byte epoch[OFFSETS]; byte end }
Log replica[2];
bit leader;
byte leader_epoch = 1, log_start;
#define LEADER   replica[leader]
#define FOLLOWER replica[1 - leader]

/* `read.end` is the position; `from` and `lost` are the account of the present history. */
typedef Reader { Log read; byte from, lost, file_length }
Reader memory, store;
byte flushed;  /* how much of the file is on disk */
bool is_valid; /* the position was validated in the present leader epoch */

hidden byte i, asked, found, found_end, agreed, known, known_end;

inline copy_log(source, target, count) {
    for (i : 0 .. OFFSETS - 1) { target.epoch[i] = (i < count -> source.epoch[i] : 0) }
    target.end = count
}

inline copy_reader(a, b) {
    copy_log(a.read, b.read, a.read.end);
    b.from = a.from;
    b.lost = a.lost;
    b.file_length = a.file_length
}

/* The highest epoch up to `wanted` from offset `first` on (0: none), and where it ends. */
inline epoch_end(log, first, wanted, result, result_end) {
    result = 0;
    result_end = first;
    for (i : first .. log.end - 1) {
        if
        :: log.epoch[i] <= wanted -> result = log.epoch[i]; result_end = i + 1
        :: else
        fi
    }
}

/* Asks OffsetForLeaderEpoch about earlier and earlier epochs, until both sides know one. */
inline find_agreement() {
    agreed = memory.read.end;
    asked = (agreed > 0 -> memory.read.epoch[agreed - 1] : LOST);
    do
    :: asked == LOST -> break
    :: else ->
        epoch_end(LEADER, log_start, asked, found, found_end);
        found = (found == 0 -> asked : found); /* Kafka's answer for an epoch before its first */
        agreed = LEAST(agreed, found_end);
#ifdef LAST_EPOCH_ONLY
        break
#else
        epoch_end(memory.read, 0, found, known, known_end);
        agreed = LEAST(agreed, known_end);
        asked = (known == found -> LOST : known)
#endif
    od
}

/* After a truncation, a new history begins, in a new file. */
inline validate() {
    find_agreement();
    if
    :: agreed < memory.read.end ->
        copy_log(memory.read, memory.read, agreed);
        memory.from = agreed;
        memory.lost = 0;
        memory.file_length = 0;
        flushed = 0;
        copy_reader(memory, store)
    :: else
    fi;
    is_valid = true
}

inline fetch() {
    if
    :: memory.read.end < log_start ->
#ifndef SILENT_RESET
        memory.lost = memory.lost + log_start - memory.read.end;
#endif
        memory.read.end = log_start
    :: else ->
        memory.read.epoch[memory.read.end] = LEADER.epoch[memory.read.end];
        memory.read.end++;
        memory.file_length++
    fi
}

/* `left`: the length of the file after the crash. */
inline restart(left) {
    flushed = left;
    copy_reader(store, memory);
#ifndef NO_TRUNCATION
    flushed = LEAST(flushed, store.file_length);
#endif
    memory.file_length = flushed;
    is_valid = false
}

inline elect() {
    leader = 1 - leader;
    leader_epoch++;
#ifndef NO_VALIDATION
    is_valid = false
#endif
}

inline law() {
    assert(memory.file_length + memory.lost == memory.read.end - memory.from);
    for (i : log_start .. memory.read.end - 1) {
        assert(!is_valid || (i < LEADER.end && memory.read.epoch[i] == LEADER.epoch[i]))
    }
    skip
}

#ifdef NO_FLUSH
#define MAY_COMMIT true
#else
#define MAY_COMMIT (flushed == memory.file_length)
#endif

active proctype cluster() {
end:
    do
    :: d_step { LEADER.end < OFFSETS -> LEADER.epoch[LEADER.end] = leader_epoch; LEADER.end++ }
    :: d_step { copy_log(LEADER, FOLLOWER, LEADER.end) }
    :: d_step { leader_epoch < EPOCHS -> elect() }
    :: d_step { log_start < LEAST(LEADER.end, FOLLOWER.end) -> log_start++ }
    od
}

active proctype replay() {
end:
    do
    :: d_step { !is_valid -> validate() }
    :: d_step { is_valid && memory.read.end < LEADER.end -> fetch() }
    :: flushed = memory.file_length
    :: d_step { MAY_COMMIT -> copy_reader(memory, store) }
    :: d_step { restart(memory.file_length) } /* a kill */
    :: d_step { restart(flushed) }            /* a power cut */
    :: d_step { law() }
    od
}

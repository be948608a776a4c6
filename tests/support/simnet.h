/*
 * Runs a cluster (kafka/cluster/cluster.h) in virtual time, without sockets, connected to the brokers of
 * tests/support/broker.h.
 *
 * The trace has one line per event, which tests compare.  Brokers are hosts "n1", "n2", ... at port
 * 9092.  Each direction takes one millisecond.
 */
#ifndef KRC_TESTS_SIMNET_H
#define KRC_TESTS_SIMNET_H

#include "kafka/cluster/cluster.h"
#include "tests/support/broker.h"

/* What happens to a response. */
enum sim_fate {
    SIM_LOST, /* the connection closes, and the request has no effect */
    SIM_DONE, /* the request has its effect; the connection closes before the response */
    SIM_CUT,  /* the connection closes in the middle of the response */
    SIM_DOUBLED,
    SIM_WRONG_ID, /* the response has another correlation id */
    SIM_SILENT,   /* no more responses on this connection */
    SIM_HUGE,     /* only a size, beyond any limit */
    SIM_HTTP,     /* responses of other protocols */
    SIM_TLS,
};

struct sim_link;

extern struct sim {
    struct krc_cluster_settings settings; /* initially krc's defaults */
    struct krc_cluster cluster;
    bool is_open;
    int64_t now_ms;
    struct sim_link *links;
    struct {
        const char *name;
        const char *addresses; /* "n1", "refuses", "hangs", separated by blanks; "": unknown */
    } hosts[8];
    int host_count;
    bool splits;           /* responses arrive byte by byte */
    bool is_reversed;      /* two responses are swapped */
    int64_t delay_ms;      /* before each response */
    int64_t beat_delay_ms; /* more, before each ConsumerGroupHeartbeat */
    size_t conn_rate; /* bytes of responses in a millisecond, on each connection; 0: any number */
    size_t link_rate; /* the same, for all connections together */
    int connections_most; /* a broker closes further ones; 0: no limit */
    size_t cut_after;     /* connections close after this many bytes; 0: never */
    bool stalls;          /* they stay open then, but no more bytes arrive */
    struct {
        enum krc_api_name api;
        enum sim_fate fate;
        int times;
    } fates[8];
    int fate_count;
    void (*each_turn)(void); /* called in each iteration; or NULL */
    int64_t connects[64];    /* when connections were attempted */
    int connect_count;
    int requests[KRC_API_COUNT]; /* received by brokers */
    const char *token;           /* for OAUTHBEARER; NULL: it never arrives */
    bool is_quiet;               /* writes no trace */
    bool shows_connects, shows_greetings, shows_metadata, shows_details;
    char trace[16384];
    char noted[512]; /* the latest note */
    enum krc_kind noted_kind;
} sim;

/* Call it when the world is open.  `sim.settings` may be changed before sim_start. */
void sim_open(void);
void sim_close(void);

/* Sets the addresses of a host. */
void sim_host(const char *name, const char *addresses);

/* Opens the cluster with these bootstrap servers, separated by blanks. */
void sim_start(const char *servers);

/* What happens to the next responses of an API. */
void sim_fate(enum krc_api_name api, enum sim_fate fate, int times);

/* Stops a broker, or starts it again. */
void sim_down(int32_t node);
void sim_up(int32_t node);

/* How many connections are open. */
int sim_connections(void);

/* Runs for a time, or until this text is in the trace. */
void sim_run(int64_t ms);
void sim_run_until(const char *said);

KRC_PRINTF(1, 2) void sim_say(const char *format, ...);

/* Compares the trace since the last check; or only its lines that are not requests. */
void check_trace(const char *expected);
void check_handed_out(const char *expected);
void forget_trace(void);

/* How many lines begin like this. */
int said(const char *line);

#endif

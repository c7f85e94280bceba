/* What a consumer that waits in a line learns from it, and reports to it (node/exec/reads/lines.h).
 *
 * A touch gives one consumer of the line a turn. Only line_report_empty ends that turn: if the consumer ends, fails or
 * waits without it, the next one gets the turn. Sets of partitions are made of stream_partition_bit. */
#ifndef BELFRY_ACTORS_SERVICES_LINES_H
#define BELFRY_ACTORS_SERVICES_LINES_H

#include "actors/procedure.h"
#include "node/base/endian.h"

enum {
    SERVICE_LINE_ENTER = SERVICE_ID('l', 'n', 'e', 'n'),
    SERVICE_LINE_CANDIDATES = SERVICE_ID('l', 'n', 'c', 'a'),
    SERVICE_LINE_NARROW = SERVICE_ID('l', 'n', 'n', 'a'),
    SERVICE_LINE_TURN = SERVICE_ID('l', 'n', 't', 'u'),
    SERVICE_LINE_DEMAND = SERVICE_ID('l', 'n', 'd', 'e'),
    SERVICE_LINE_FORETOLD = SERVICE_ID('l', 'n', 'f', 'o'),
    SERVICE_LINE_RACE = SERVICE_ID('l', 'n', 'r', 'a'),
    SERVICE_LINE_REPORT = SERVICE_ID('l', 'n', 'r', 'e')
};

enum line_cause {
    LINE_NO_TURN,
    LINE_TOUCHED,
    LINE_PASSED,   /* the previous consumer may have left something */
    LINE_DEMANDED, /* another consumer has seen more than it can take */
    LINE_RECHECK   /* the consumer was blocked, and no other one is free */
};

struct line_turn {
    enum line_cause cause;
    uint64_t partitions; /* the consumer need not check the others; all of them without a turn */
};

/* For a consumer in at most one line. */
static inline struct line_turn line_get_turn(struct procedure *p)
{
    struct line_turn turn = {LINE_NO_TURN, UINT64_MAX};
    procedure_ask(p, SERVICE_LINE_TURN, &turn);
    return turn;
}

struct line_entry {
    uint64_t checked;    /* partitions that the consumer has found empty since its watch began */
    uint8_t private_len; /* as in struct line_report */
};
struct line_enter_request {
    struct line_entry entry;
    bool has_existed;
};

/* Joins the line of procedure_stand_in_line now, instead of at the first wait. For a consumer that watches only that
 * id. The step must read nothing after this. Returns false if the line is new: then the consumer checks all partitions.
 * Otherwise it need only check line_get_candidates, without a barrier. Since a touch may be late, it still checks all
 * partitions behind a barrier before it tells its client that there is nothing. */
static inline bool line_enter(struct procedure *p, struct line_entry entry)
{
    struct line_enter_request request = {.entry = entry};
    procedure_ask(p, SERVICE_LINE_ENTER, &request);
    return request.has_existed;
}

/* All partitions that may have messages, as far as the consumer's only line has heard: its own turn, the turns of
 * others, and those that are not given out yet. */
static inline uint64_t line_get_candidates(struct procedure *p)
{
    uint64_t partitions = UINT64_MAX;
    procedure_ask(p, SERVICE_LINE_CANDIDATES, &partitions);
    return partitions;
}

/* The consumer has found nothing in the other partitions of its turn, so the next one need not check those. */
static inline void line_narrow_turn(struct procedure *p, uint64_t remaining)
{
    procedure_ask(p, SERVICE_LINE_NARROW, &remaining);
}

struct line_demand {
    struct id id;
    uint64_t consumers;
};

/* There is work for so many consumers of the id's line, this one included. They are woken together. */
static inline void line_demand(struct procedure *p, struct id id, uint64_t consumers)
{
    procedure_ask(p, SERVICE_LINE_DEMAND, &(struct line_demand){id, consumers});
}

struct line_race {
    struct id id;
    bool has_won;
};

/* The caller's command has got messages, or has found that others were faster. A line that loses backs off. */
static inline void line_report_race(struct procedure *p, struct id id, bool has_won)
{
    procedure_ask(p, SERVICE_LINE_RACE, &(struct line_race){id, has_won});
}

enum line_outcome { LINE_UNKNOWN, LINE_EMPTY, LINE_BLOCKED };

struct line_report {
    enum line_outcome outcome;
    uint64_t unchecked; /* partitions that were down: the line tries them again */
    bool was_shut_out;  /* a shard was missing or forbidden, which can end without a touch: the next check reads all */
    /* When this node proposes or forwards a command that brings the id (struct op), the wait of the line's first
     * consumer ends early, with p->foretold. Its command then follows that one in the log, and shares its sync. */
    bool accepts_foretelling;
    uint8_t private_len; /* lines whose names differ only in so many last bytes share one back-off */
};

/* No consumer of the caller's lines could get anything. Call it after the step's reads, and then wait; a stream's steps
 * end instead. */
static inline void line_report_empty(struct procedure *p, struct line_report report)
{
    report.outcome = LINE_EMPTY;
    procedure_ask(p, SERVICE_LINE_REPORT, &report);
}

/* After a wait with p->foretold: the id of the line that it was foretold in. */
static inline struct id line_foretold_id(struct procedure *p)
{
    struct id id = {0};
    procedure_ask(p, SERVICE_LINE_FORETOLD, &id);
    return id;
}

/* This stream can take nothing until its line_unblock_id is touched. */
static inline void line_report_blocked(struct procedure *p)
{
    procedure_ask(p, SERVICE_LINE_REPORT, &(struct line_report){.outcome = LINE_BLOCKED});
}

/* `stream` is that of struct procedure. */
static inline struct id line_unblock_id(uint64_t stream)
{
    struct id id = {{'u', 'n', 'b', 'l', 'o', 'c', 'k'}};
    put_le(id.b + sizeof id.b - sizeof stream, sizeof stream, stream);
    return id;
}

#endif

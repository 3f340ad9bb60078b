/*
 * The owners of one shard, for spin. `.ci/model` checks that a complete read has each acknowledged event, or reports it in a gap.
 *
 * Any step may wait for ever: that is a pause, or an unreachable tier. An owner may end at any moment, and Redis may come back empty or as
 * an older copy. A term begins with an owner, unless that one serves without a claim and so continues the last term. A copy from within a
 * term hides the term's later events, so these are excused.
 *
 * Left out: time, ordinals, trims, late uploads, young streams, stop marks, Doubts, two primaries, mixed releases, false gaps, and progress.
 * The lease is taken as right. Each of these is one step: a fold with its upload, the repair of Redis, and the last part of a start.
 *
 * A define removes a rule: NO_RULE_1 (claim before you serve), NO_RULE_2 (ask after each change of Redis), VOUCHER_FIRST.
 */
#ifndef OWNERS
#define OWNERS 3
#endif
#define EVENTS 2
#define CHANGES 1

/* Events are bits, in the order of their ids. A set of them has the events that are there, and those in a reported gap. */
byte next = 1, excused;
#define ACKNOWLEDGED (next - 1)
#define ABOVE(set) (ACKNOWLEDGED & ~(set | set >> 1 | set >> 2))

/* Owners are numbered from 1 in the order of their starts; 0 is nobody. */
byte started, epoch[OWNERS + 1], term[OWNERS + 1], acknowledgedBy[OWNERS + 1];
bool ended[OWNERS + 1], hasLease[OWNERS + 1];

/* A claim in the tier is its name. Names sort by number, epoch and owner. */
#define CLAIM(number, owner) ((number) * 64 + epoch[owner] * 8 + owner)
#define NUMBER(claim) ((claim) / 64)
#define EPOCH(claim) ((claim) / 8 % 8)
short lastClaim;
byte archive;

typedef Keys { byte owner; byte events; bool hasReservation; short notedClaim };
Keys redis, copy;
byte runId = 1;
byte voucher; /* names its run, so it ends with each change */

inline assign(to, from) {
  to.owner = from.owner; to.events = from.events; to.hasReservation = from.hasReservation; to.notedClaim = from.notedClaim
}

active proctype Redis() {
  Keys empty_;
  byte o;
end:
  do
  :: atomic { runId <= CHANGES ->
       if
       :: assign(copy, redis)
       :: skip
       fi }
     atomic {
       for (o : 1 .. OWNERS) {
         excused = excused | (copy.owner > 0 && copy.owner >= term[o] -> acknowledgedBy[o] : 0)
       }
       assign(redis, copy); assign(copy, empty_); voucher = 0; runId++ }
  od
}

mtype = { UNSEEN, SEEN, CONFIRMED, STORED, STARTING, INTERIM, WITH_ARCHIVES };
#define CONNECTED (!ended[me] && checkedRun == runId && redis.owner == me)
#define REPAIRED (CONNECTED && redis.hasReservation && (events & ~redis.events) == 0)
#define CONTINUES_TERM (vouched && ended[before])
#ifdef NO_RULE_1
#define MAY_SERVE true
#else
#define MAY_SERVE (claiming == STORED || CONTINUES_TERM)
#endif

active [OWNERS] proctype Owner() {
  byte me = _pid, before, checkedRun, events, o;
  bool vouched;
  short seen, ours;
  mtype claiming = UNSEEN, state = STARTING;

end_unused:
  /* Succession.claimRedis. The table of epochs goes back with Redis, unless a node remembers it. */
  atomic { started == me - 1 ->
    if
    :: epoch[me] = epoch[redis.owner] + 1
    :: epoch[me] = me
    fi;
    started = me; term[me] = me; before = redis.owner; ours = redis.notedClaim; checkedRun = runId; redis.owner = me;
    for (o : 1 .. OWNERS) { hasLease[o] = false }
    vouched = before > 0 && voucher == before && epoch[before] == epoch[me] - 1;
#ifdef VOUCHER_FIRST
    voucher = (vouched -> me : voucher)
#endif
  }
end:
  do
  /* Succession.claimTier. The claim may arrive after its owner's end. */
  :: atomic { claiming == UNSEEN && !ended[me] -> seen = lastClaim; claiming = SEEN }
  :: atomic { claiming == SEEN && CONNECTED -> claiming = CONFIRMED }
  :: atomic { claiming == CONFIRMED ->
       ours = CLAIM(NUMBER(seen) + 1, me); lastClaim = (ours > lastClaim -> ours : lastClaim); claiming = STORED }

  /* Rule 1: an interim owner takes the voucher only with the right to serve. */
  :: atomic { state == STARTING && CONNECTED && vouched && MAY_SERVE && (voucher == before || voucher == me) ->
       term[me] = (claiming != STORED && CONTINUES_TERM -> term[before] : me);
       voucher = me; redis.notedClaim = ours; events = redis.events; state = INTERIM }

  /* TakeOver.restore, TierOwner.fixEnds and RecoveredState. A gap begins after the newest event that was found. */
  :: atomic { state == STARTING && CONNECTED && claiming == STORED && lastClaim == ours ->
       events = redis.events | archive;
       events = events | (EPOCH(seen) > epoch[before] || !redis.hasReservation -> ABOVE(events) : 0);
       redis.events = events; redis.hasReservation = true; redis.notedClaim = ours; state = WITH_ARCHIVES }

  /* Rule 2: PrefixOwner uses a new run only after a listing without a successor. */
  :: atomic { !ended[me] && checkedRun != runId ->
#ifndef NO_RULE_2
       ended[me] = lastClaim > ours;
#endif
       checkedRun = runId }
  :: atomic { !ended[me] && checkedRun == runId && redis.owner == 0 -> redis.owner = me }

  /* The beat, the repair of Redis, Voucher.renew, an upload, and an append. */
  :: atomic { state != STARTING && CONNECTED ->
       if
       :: hasLease[me] = true
       :: redis.events = redis.events | events; redis.hasReservation = true; redis.notedClaim = ours
       :: REPAIRED && state == WITH_ARCHIVES -> voucher = me
       :: state == WITH_ARCHIVES && lastClaim == ours -> archive = archive | events
       :: REPAIRED && next < 1 << EVENTS ->
          events = events | next; redis.events = events; acknowledgedBy[me] = acknowledgedBy[me] | next; next = next * 2
       fi }

  /* A complete read. `.ci/model` demands that each statement is reached, so also each of these cases. */
  :: atomic { hasLease[me] && !ended[me] ->
       assert((ACKNOWLEDGED & ~excused & ~events) == 0);
       if
       :: me == OWNERS && runId > 1 && events == ACKNOWLEDGED && acknowledgedBy[me] > 0 -> skip /* a successor after a change */
       :: me == 1 && checkedRun > 1 && started > 1 -> skip                                     /* an owner that has its shard back */
       :: state == INTERIM && term[me] == me -> skip                                           /* after a silent owner */
       :: state == INTERIM && term[me] < me - 1 && checkedRun > 1 -> skip                      /* a chain without claims */
       :: else
       fi }

  /* A kill, a hand-over, or a start that fails. */
  :: atomic { !ended[me] -> ended[me] = true; hasLease[me] = false; events = 0; checkedRun = 0; vouched = false }
  od
}

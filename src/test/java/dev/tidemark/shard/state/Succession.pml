/*
 * The owners of one shard with one stream, for spin. `.ci/model` checks that a complete read has each acknowledged event, or reports its gap.
 *
 * Any step may wait for ever: that is a pause, or an unreachable tier. An owner may end at any moment, and may have recorded that in
 * Redis, which alone shows its end to the next one. Redis may come back empty or as
 * an older copy. A term begins with an owner, unless that one serves without a claim and so continues the last term. A copy from within a
 * term hides the term's later events, so these are excused.
 *
 * Left out: time, ordinals, trims, late uploads, young streams, stop marks, repeated claims, two primaries (see TwoPrimaries.pml), mixed releases,
 * cluster.unsafe_takeover, false gaps, and progress. Doubts and PrefixOwner.markLoss only add gaps, and are left out too. The lease is taken
 * as right. Each of these is one step: a fold with its upload, an owner's repair of Redis, and a start from its voucher or its restore on.
 *
 * A define undoes a rule: NO_RULE_1 (claim before you serve), NO_RULE_2 (ask after each change of Redis), VOUCHER_FIRST (before the right
 * to serve), NO_AFTER (a failed start replaces the evidence of a loss).
 */
#define OWNERS 3
#define EVENTS 2
#define CHANGES 1

/* Events are bits, in the order of their ids. A set of them has the events that are there, and those in a reported gap. */
byte next = 1, excused;
#define ACKNOWLEDGED (next - 1)
#define ABOVE(set) (ACKNOWLEDGED & ~(set | set >> 1 | set >> 2))

/* Owners are numbered from 1 in the order of their starts; 0 is nobody. One more start may claim Redis, and fail at once. */
#define FAILED (OWNERS + 1)
byte started, epoch[FAILED + 1], term[OWNERS + 1], acknowledgedBy[OWNERS + 1];
bool ended[OWNERS + 1], hasLease[OWNERS + 1];

/* A claim in the tier is its name. Names sort by number, epoch and owner. */
#define CLAIM(number, owner) ((number) * 64 + epoch[owner] * 8 + owner)
#define NUMBER(claim) ((claim) / 64)
#define OWNER(claim) ((claim) % 8)
short lastClaim;
byte archive;

/* `after` is the last owner that may have served; see PrefixOwner. */
typedef Keys { byte owner; byte after; byte events; bool hasReservation };
Keys redis, copy, none;
byte runId = 1;

/* The voucher names its run, so it ends with each change. Its note is a Term: the owners whose claims aren't a successor's, as bits. */
byte voucher, note;

inline assign(to, from) {
  to.owner = from.owner; to.after = from.after; to.events = from.events; to.hasReservation = from.hasReservation
}

/* The table of epochs goes back with Redis, unless a node remembers it. */
inline claimRedis(who) {
  if
  :: epoch[who] = epoch[redis.owner] + 1
  :: epoch[redis.owner] < started -> epoch[who] = started + 1
  fi;
  redis.owner = who;
  for (o : 1 .. OWNERS) { hasLease[o] = false }
}

active proctype Redis() {
  byte o;
end:
  do
  :: atomic { runId <= CHANGES && copy.owner == 0 && redis.owner > 0 -> assign(copy, redis) }
  :: atomic { runId <= CHANGES ->
       for (o : 1 .. OWNERS) { excused = excused | (copy.after > 0 && copy.after >= term[o] -> acknowledgedBy[o] : 0) }
       assign(redis, copy); assign(copy, none); voucher = 0; note = 0; runId++ }
  :: atomic { runId > 1 && epoch[FAILED] == 0 -> claimRedis(FAILED);
#ifdef NO_AFTER
       redis.after = FAILED
#endif
     }
  od
}

mtype = { UNSEEN, SEEN, CONFIRMED, STORED, STARTING, INTERIM, WITH_ARCHIVES };
#define CONNECTED (checkedRun == runId && redis.owner == me)
#define REPAIRED (redis.hasReservation && (events & ~redis.events) == 0)
#define SEES_LOSS (epoch[OWNER(seen)] > epoch[before])
#ifdef NO_RULE_1
#define CONTINUES true
#else
#define CONTINUES ended[before]
#endif

active [OWNERS] proctype Owner() {
  byte me = _pid, before, checkedRun, ours, events, o;
  bool vouched;
  short seen;
  mtype claiming = UNSEEN, state = STARTING;

end_unused:
  /* Succession.claimRedis and readRedis. */
  atomic { started == me - 1 ->
    before = redis.after; vouched = before > 0 && voucher == before; checkedRun = runId; claimRedis(me); started = me; term[me] = me;
#ifdef VOUCHER_FIRST
    if
    :: vouched -> voucher = me; redis.after = me
    :: else
    fi
#endif
  }
end:
  do
  /* Succession.claimTier. The claim may arrive after its owner's end. */
  :: atomic { claiming == UNSEEN && !ended[me] -> seen = lastClaim; claiming = SEEN }
  :: atomic { claiming == SEEN && CONNECTED -> redis.after = (SEES_LOSS -> redis.after : me); claiming = CONFIRMED }
  :: atomic { claiming == CONFIRMED ->
       lastClaim = (CLAIM(NUMBER(seen) + 1, me) > lastClaim -> CLAIM(NUMBER(seen) + 1, me) : lastClaim);
       ours = (ended[me] -> 0 : 1 << me); claiming = STORED }

  /* Rule 1: Succession.rightToServe comes before inheritVoucher. A stream whose key has gone since readRedis opens with a gap. */
  :: atomic { state == STARTING && CONNECTED && vouched && (claiming == STORED -> !SEES_LOSS : CONTINUES) ->
       term[me] = (claiming != STORED && ended[before] -> term[before] : me);
       ours = (claiming == STORED -> ours : note | 1 << me);
       voucher = me; note = ours; redis.after = me; events = redis.events | (redis.hasReservation -> 0 : ACKNOWLEDGED); state = INTERIM }

  /* TakeOver.restore, TierOwner.storeEnds, RecoveredState and TakeOver.finish. A gap begins after the newest event that was found. */
  :: atomic { state == STARTING && CONNECTED && claiming == STORED && OWNER(lastClaim) == me ->
       events = redis.events | archive;
       events = events | (SEES_LOSS || !redis.hasReservation -> ABOVE(events) : 0);
       redis.events = events; redis.hasReservation = true; redis.after = me; state = WITH_ARCHIVES }

  /* Rule 2: RunCheck and Term.isOver. A start without a term can't ask, and so gets no connection. */
#ifdef NO_RULE_2
  :: atomic { ours > 0 && checkedRun != runId -> checkedRun = runId }
#else
  :: atomic { ours & 1 << OWNER(lastClaim) && checkedRun != runId -> checkedRun = runId }
#endif
  :: atomic { checkedRun == runId && redis.owner == 0 -> redis.owner = me; redis.after = (state == STARTING && SEES_LOSS -> before : me) }

  /* The beat, the repair of Redis, Voucher.renew, an upload, and an append. */
  :: atomic { state != STARTING && CONNECTED ->
       if
       :: hasLease[me] = true
       :: redis.events = redis.events | events; redis.hasReservation = true; redis.after = me
       :: REPAIRED && state == WITH_ARCHIVES -> voucher = me; note = ours
       :: state == WITH_ARCHIVES && OWNER(lastClaim) == me -> archive = archive | events
       :: REPAIRED && next < 1 << EVENTS ->
          events = events | next; redis.events = events; acknowledgedBy[me] = acknowledgedBy[me] | next; next = next * 2
       fi }

  /* A complete read. `.ci/model` demands that each statement is reached, so also each of these cases. */
  :: atomic { hasLease[me] ->
       assert((ACKNOWLEDGED & ~excused & ~events) == 0);
       if
       :: me == OWNERS && runId > 1 && events == ACKNOWLEDGED && acknowledgedBy[me] > 0 -> skip /* a successor after a change */
       :: me == 1 && checkedRun > 1 && started > 1 -> skip                                       /* an owner that has its shard back */
       :: state == INTERIM && !ended[before] -> skip                                             /* after a silent owner */
       :: state == INTERIM && term[me] < me - 1 && checkedRun > 1 -> skip                        /* a chain without claims */
       :: else
       fi }

  /* A kill, a hand-over, or the stop of an owner that is fenced. Its memory goes. */
  :: atomic { !ended[me] ->
       ended[me] = true; hasLease[me] = false; before = 0; checkedRun = 0; ours = 0; events = 0; vouched = false; state = STARTING;
       seen = (claiming == CONFIRMED -> seen : 0); claiming = (claiming == CONFIRMED -> CONFIRMED : STORED) }
  od
}

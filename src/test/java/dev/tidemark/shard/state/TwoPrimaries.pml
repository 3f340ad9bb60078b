/*
 * The owners of one shard with one stream, while a replica lags and is promoted and the old primary lives on. For spin; `.ci/model` checks
 * that a complete read has each acknowledged event or reports its gap, and that there is no gap unless a replica was promoted.
 * Succession.pml has the other changes of Redis.
 *
 * A partition may cut the old primary's zone off before the promotion. Each owner falls on either side. With REPLICAS=2, a further replica
 * stays in that zone, and confirms all writes. FEWER stands for redis.replicas: 1 then. With REPLICAS=0, nothing is promoted. With
 * SENTINELS, a partition that is the first fault loses no event at all. With NEW_STREAM, the tier doesn't know the stream at first.
 *
 * Any step may wait for ever, as for a bucket that is slow, hangs, or lies beyond the partition. An owner may end at any moment. A request
 * to the tier may arrive after its owner's end. The new primary
 * has replicas of its own, so its owners never look at the tier while they serve.
 *
 * Left out: clocks, ordinals, uploads, stop marks, mixed releases, spares, replicas that join or leave for good, a restart of the old
 * primary, cluster.unsafe_takeover, and progress. The comparison of epochs only
 * adds gaps, and is left out too. An owner's repair of Redis is one step with its next write.
 *
 * A define undoes a rule: NO_COPY (ids beyond the copy while the replica lacks them), NO_RECORD (no copy before the first event that it
 * lacks), NO_LOOK (a beat counts without the replica and the tier), NO_LISTING (a copy counts without a listing after it), NO_LEFT (a run
 * that was left is used), NO_NUMBER (a start doesn't compare the numbers), NO_WAIT (nor waits for a lease), COPY_FIRST (the tier gets a
 * number before Redis), NO_CREATION (a new stream isn't uploaded before an event that a replica lacks). With two replicas: WAIT_ONE (one
 * replica confirms an append, and the reservation says that all have the events), NO_VOTE (the Sentinels aren't asked while one confirms).
 */
#ifndef REPLICAS
#define REPLICAS 2
#endif
#ifdef FEWER
#define WAIT_ONE
#define NAMES_RUN true
#else
#define NAMES_RUN lags
#endif
#define OWNERS 3
#ifndef EVENTS
#define EVENTS 2
#endif

/* The first owner makes so many, and each later one allows one more. */
#define RESERVATIONS 2

/* Ids are bits. A gap has all missing ids below lostBelow. */
byte acknowledged, events, reservations;

/* holder: the server that alone had the events, counted from 1; 0 if the replica had them too. */
typedef Keys { byte owner; byte number; byte high; byte holder; byte lostBelow; byte ids };
#define OLD 0
#define NEW 1
Keys redis[2];
bool promoted;
#define HAS_REPLICAS (server == NEW || !promoted)

/* True if a replica lagged before the partition. */
bool hasLagged;

/* True if the tier has the stream's record. */
bool isInTier;

#if defined(SENTINELS) && !(defined(NO_VOTE) && REPLICAS == 2)
#define IS_ELECTED (!promoted || hasLagged)
#define MAY_START_ON_OLD !promoted
#else
#define IS_ELECTED true
#define MAY_START_ON_OLD true
#endif
#if defined(NO_CREATION) || !defined(NEW_STREAM)
#define IS_KEPT true
#else
#define IS_KEPT (ids != 0 || creation == KEPT)
#endif

/* The newest ReservationCopy. Its number is that of a claim, times 8, and a count. */
typedef Copy { byte term; byte number; byte moves; byte high; bit server; bool hasLeftOld };
Copy copy;
byte claim[OWNERS + 1], started;
bool ended[OWNERS + 1], hasLease[OWNERS + 1];

/* The term that an heir would continue: the number of its claim, and its owners as bits. */
byte noteClaim[OWNERS + 1], noteOwners[OWNERS + 1];

#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define RANK(c) (c.term * 4096 + c.number * 16 + c.moves)
#define RIVAL(o) (claim[o] >= term && !(ours & 1 << o))
#define IS_OVER (RIVAL(1) || RIVAL(2) || RIVAL(3))
#ifdef NO_LEFT
#define IS_LEFT false
#else
#define IS_LEFT (server == OLD && copy.hasLeftOld)
#endif
#define CONNECTED (redis[server].owner == me)

inline replicate() {
  if
  :: !promoted ->
     redis[NEW].owner = redis[OLD].owner; redis[NEW].number = redis[OLD].number; redis[NEW].high = redis[OLD].high;
     redis[NEW].holder = redis[OLD].holder; redis[NEW].lostBelow = redis[OLD].lostBelow; redis[NEW].ids = redis[OLD].ids
  :: else
  fi
}

inline finish() {
  ended[me] = true; hasLease[me] = false; state = ENDED; server = 0; term = 0; ours = 0; number = 0; high = 0; usable = 0; next = 0;
  ids = 0; lostBelow = 0; lags = false; recorded = false; isNewRun = false; waits = false; creation = NONE; copying = (copying == PUT -> PUT : NONE)
}

/* The listing before a copy. */
inline beginCopy() {
  put.term = MAX(term, copy.term); put.number = number; put.moves = (state == MOVING -> copy.moves + 1 : 0); put.server = server;
  put.high = (state == MOVING -> MAX(high, copy.high) : high);
  put.hasLeftOld = server == NEW; copying = PUT
}

active proctype Replica() {
end:
  do
  :: d_step { !promoted -> replicate() }
  :: d_step { !promoted && redis[NEW].high > 0 && REPLICAS > 0 -> promoted = true }
  od
}

mtype = { UNUSED, CLAIMED_REDIS, SEEN, STORED, MOVING, STARTING, SERVING, ENDED, NONE, WRITTEN, PUT, LISTING, KEPT };

active [OWNERS] proctype Owner() {
  byte me = _pid, term, ours, number, high, usable, next, ids, lostBelow, o;
  bit server;
  bool lags, recorded, isNewRun, waits, goesOn;
  mtype state = UNUSED, copying = NONE, creation = NONE;
  Copy put;
end:
  do
  /* The claim in Redis ends the connections of the owner there. An heir continues the term of an owner that has ended on this server. */
  :: atomic { state == UNUSED && started == me - 1 && (me == 1 || redis[NEW].high > 0) ->
       started = me;
       if :: MAY_START_ON_OLD -> server = OLD :: promoted -> server = NEW fi;
       o = redis[server].owner; redis[server].owner = me; ours = 1 << me; state = CLAIMED_REDIS;
       number = redis[server].number; high = redis[server].high; ids = redis[server].ids; lostBelow = redis[server].lostBelow;
       if
       :: server == NEW && redis[NEW].holder == OLD + 1 -> lostBelow = high
       :: else
       fi;
       if
       :: server == OLD || copy.server == NEW -> hasLease[o] = false
       :: else
       fi;
       if
       :: server == OLD && ended[o] && noteClaim[o] > 0 ->
          term = noteClaim[o]; ours = ours | noteOwners[o];
          if :: HAS_REPLICAS || !IS_OVER -> state = STARTING :: else -> finish() fi
       :: skip
       fi;
       o = 0 }

  /* TierOwner.claimAfter, between two listings. */
  :: d_step { state == CLAIMED_REDIS && CONNECTED && !IS_LEFT -> term = MAX(claim[1], MAX(claim[2], claim[3])) + 1; state = SEEN }
  :: d_step { state == SEEN -> claim[me] = term; state = STORED }

  /* Rule 5, and the copy that names a new run. */
  :: d_step { state == STORED && !IS_OVER && !IS_LEFT ->
#ifndef NO_NUMBER
       lostBelow = (copy.number > number -> MAX(high, copy.high) : lostBelow);
#endif
       isNewRun = me == 1 || copy.number > number || copy.server != server || copy.moves > 0;
       high = MAX(high, lostBelow); number = MAX(number, copy.number); waits = isNewRun; creation = (isInTier -> KEPT : NONE);
       if
       :: isNewRun -> state = MOVING; beginCopy()
       :: else -> state = STARTING
       fi }
  :: d_step { state == STARTING && copying == NONE ->
#ifndef NO_WAIT
       for (o : 1 .. OWNERS) { hasLease[o] = hasLease[o] && !waits }
       o = 0;
#endif
       waits = false; next = high; noteClaim[me] = (server == OLD -> term : 0); noteOwners[me] = ours; state = SERVING }

  /* An owner follows the fail-over. */
  :: d_step { state == SERVING && server == OLD && promoted && redis[NEW].owner == me && copying == NONE && !IS_OVER ->
       server = NEW; isNewRun = true; noteClaim[me] = 0; state = MOVING; beginCopy() }

  /* Rule 3: Redis gets each reservation, and the tier those that a replica lacks. */
  :: atomic { state == SERVING && CONNECTED && copying == NONE && reservations < RESERVATIONS + me - 1 && high < 7 ->
       reservations++;
       if :: HAS_REPLICAS -> lags = false; recorded = false :: server == OLD -> lags = true fi;
#ifdef SENTINELS
       hasLagged = hasLagged || (lags && !promoted);
#endif
       number = MAX(number, term * 8) + 1; high++;
#ifndef COPY_FIRST
       redis[server].number = number;
#endif
       redis[server].high = high; redis[server].holder = (NAMES_RUN -> server + 1 : 0); redis[server].lostBelow = lostBelow;
       redis[server].ids = redis[server].ids | ids; copying = WRITTEN }
  :: d_step { copying == WRITTEN && state == SERVING && HAS_REPLICAS && !lags && !isNewRun -> replicate(); usable = high; copying = NONE }
  /* While the replicas are unsteady, a reservation that they all have keeps the record. */
  :: d_step { copying == WRITTEN && state == SERVING && HAS_REPLICAS && recorded && !isNewRun -> replicate(); usable = high; copying = NONE }
#ifdef NO_COPY
  :: d_step { copying == WRITTEN && state == SERVING && recorded -> usable = high; copying = NONE }
#endif
  :: d_step { copying == WRITTEN && state == SERVING && !IS_OVER && !IS_LEFT -> beginCopy() }
  :: d_step { copying == PUT ->
       if
       :: RANK(put) > RANK(copy) ->
          copy.term = put.term; copy.number = put.number; copy.moves = put.moves; copy.high = put.high; copy.server = put.server; copy.hasLeftOld = put.hasLeftOld
       :: else
       fi;
       put.term = 0; put.number = 0; put.moves = 0; put.high = 0; put.server = 0; put.hasLeftOld = false; copying = (state == ENDED -> NONE : LISTING) }

  /* Rule 4. */
#ifdef NO_LISTING
  :: d_step { copying == LISTING ->
#else
  :: d_step { copying == LISTING && !IS_OVER ->
#endif
       copying = NONE;
       if
       :: state == MOVING -> state = (waits -> STARTING : SERVING)
       :: else -> usable = high; recorded = lags; isNewRun = false
       fi }

#ifdef NEW_STREAM
  /* The upload of a new stream's record counts after a listing too. */
  :: d_step { state == SERVING && lags && ids == 0 && creation == NONE -> isInTier = true; creation = LISTING }
  :: d_step { creation == LISTING && !IS_OVER -> creation = KEPT }
#endif

  /* A beat, and an append. */
  :: d_step { state == SERVING && CONNECTED && HAS_REPLICAS -> replicate(); hasLease[me] = true }
#ifdef NO_LOOK
  :: d_step { state == SERVING && CONNECTED -> hasLease[me] = true }
#else
  :: d_step { state == SERVING && CONNECTED && !IS_OVER -> hasLease[me] = true }
#endif
  :: atomic { state == SERVING && CONNECTED && next < usable && events < EVENTS &&
#if defined(NO_RECORD) || (defined(WAIT_ONE) && REPLICAS == 2)
#define MAY_GO_ON IS_KEPT
#else
#define MAY_GO_ON (recorded && IS_ELECTED && IS_KEPT)
#endif
       (HAS_REPLICAS || MAY_GO_ON) ->
       goesOn = MAY_GO_ON;
       events++; ids = ids | 1 << next; redis[server].ids = ids; acknowledged = acknowledged | 1 << next; next++;
       if
       :: HAS_REPLICAS -> replicate()
       :: goesOn
       fi;
       goesOn = false }

  /* A complete read. `.ci/model` demands that each statement is reached, so also each of these cases. */
  :: atomic { hasLease[me] ->
       assert(((acknowledged & ~ids) >> lostBelow) == 0);
#ifdef NEW_STREAM
       assert(acknowledged == 0 || ids != 0 || creation != NONE);
#endif
       assert(promoted || lostBelow == 0);
#if defined(SENTINELS) && !defined(FEWER)
       assert(hasLagged || (acknowledged & ~ids) == 0);
#endif
       if
       :: server == NEW && (acknowledged & ~ids) != 0 && ids >> lostBelow -> skip  /* a gap with an event on each side of the split */
       :: server == NEW && me > 1 && lostBelow == 0 && acknowledged == ids && ids > 1 -> skip /* a fail-over without a gap */
       :: server == NEW && me == 1 -> skip                                         /* an owner that has followed */
       :: claim[me] == 0 && promoted -> skip                                       /* an heir on the old primary */
       :: else
       fi }

  :: d_step { state != UNUSED && state != SEEN && state != ENDED -> finish() }
  od
}

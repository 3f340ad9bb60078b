/*
 * The owners of one shard with one stream, while a replica lags and is promoted and the old primary lives on. For spin; `.ci/model` checks
 * that a complete read has each acknowledged event or reports its gap, and that there is no gap unless a replica was promoted.
 * Succession.pml has the other changes of Redis.
 *
 * Any step may wait for ever, and an owner may end at any moment. A request to the tier may arrive after its owner's end. The new primary
 * has replicas of its own, so its owners never look at the tier while they serve.
 *
 * Left out: clocks, ordinals, uploads, stop marks, mixed releases, cluster.unsafe_takeover, and progress. The comparison of epochs only
 * adds gaps, and is left out too. An owner's repair of Redis is one step with its next write.
 *
 * A define undoes a rule: NO_COPY (ids beyond the copy while the replica lacks them), NO_RECORD (no copy before the first event that it
 * lacks), NO_LOOK (a beat counts without the replica and the tier), NO_LISTING (a copy counts without a listing after it), NO_LEFT (a run
 * that was left is used), NO_NUMBER (a start doesn't compare the numbers), NO_WAIT (nor waits for a lease), COPY_FIRST (the tier gets a
 * number before Redis).
 */
#define OWNERS 3
#define EVENTS 2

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
  ids = 0; lostBelow = 0; lags = false; recorded = false; isNewRun = false; waits = false; copying = (copying == PUT -> PUT : NONE)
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
  :: d_step { !promoted && redis[NEW].high > 0 -> promoted = true }
  od
}

mtype = { UNUSED, CLAIMED_REDIS, SEEN, STORED, MOVING, STARTING, SERVING, ENDED, NONE, WRITTEN, PUT, LISTING };

active [OWNERS] proctype Owner() {
  byte me = _pid, term, ours, number, high, usable, next, ids, lostBelow, o;
  bit server;
  bool lags, recorded, isNewRun, waits;
  mtype state = UNUSED, copying = NONE;
  Copy put;
end:
  do
  /* The claim in Redis ends the connections of the owner there. An heir continues the term of an owner that has ended on this server. */
  :: atomic { state == UNUSED && started == me - 1 && (me == 1 || redis[NEW].high > 0) ->
       started = me;
       if :: server = OLD :: promoted -> server = NEW fi;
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
       high = MAX(high, lostBelow); number = MAX(number, copy.number); waits = isNewRun;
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
       number = MAX(number, term * 8) + 1; high++;
#ifndef COPY_FIRST
       redis[server].number = number;
#endif
       redis[server].high = high; redis[server].holder = (lags -> server + 1 : 0); redis[server].lostBelow = lostBelow;
       redis[server].ids = redis[server].ids | ids; copying = WRITTEN }
  :: d_step { copying == WRITTEN && state == SERVING && HAS_REPLICAS && !lags && !isNewRun -> replicate(); usable = high; copying = NONE }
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

  /* A beat, and an append. */
  :: d_step { state == SERVING && CONNECTED && HAS_REPLICAS -> replicate(); hasLease[me] = true }
#ifdef NO_LOOK
  :: d_step { state == SERVING && CONNECTED -> hasLease[me] = true }
#else
  :: d_step { state == SERVING && CONNECTED && !IS_OVER -> hasLease[me] = true }
#endif
  :: atomic { state == SERVING && CONNECTED && next < usable && events < EVENTS &&
#ifdef NO_RECORD
       true ->
#else
       (HAS_REPLICAS || recorded) ->
#endif
       events++; ids = ids | 1 << next; redis[server].ids = ids; acknowledged = acknowledged | 1 << next; next++;
       if
       :: HAS_REPLICAS -> replicate()
#ifdef NO_RECORD
       :: skip
#else
       :: recorded
#endif
       fi }

  /* A complete read. `.ci/model` demands that each statement is reached, so also each of these cases. */
  :: atomic { hasLease[me] ->
       assert(((acknowledged & ~ids) >> lostBelow) == 0);
       assert(promoted || lostBelow == 0);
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

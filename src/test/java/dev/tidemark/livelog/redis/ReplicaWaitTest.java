package dev.tidemark.livelog.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import dev.tidemark.livelog.redis.Replicas.Connected;
import dev.tidemark.livelog.redis.Replicas.Verdict;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The verdicts on writes to a scripted primary. Its replicas are named by letters, and a capital one has the writes. */
class ReplicaWaitTest {

    private final FakeClock clock = FakeClock.atStart();
    private final List<Verdict> verdicts = new ArrayList<>();
    private final Queue<Runnable> loop = new ArrayDeque<>();
    /** Each {@code WAIT}, as its number of replicas and its milliseconds. */
    private final List<String> waits = new ArrayList<>();

    private ReplicaRanks ranks = ReplicaRanks.NONE;
    /** The replicas at each {@code ROLE}; the last entry stays. Null if Redis refuses that command. */
    private Deque<String> roles;

    private int confirming;
    private int attached;
    private int knownToSentinels = -1;
    private boolean isRecorded;
    private boolean isElected = true;
    private int reports;
    private Replicas replicas;
    private ReplicaWait wait;

    private final Replicas.Commands redis = new Replicas.Commands() {
        @Override
        public Future<List<Connected>> connected() {
            return Future.succeededFuture(
                    roles == null
                            ? null
                            : (roles.size() > 1 ? roles.poll() : roles.peek())
                                    .chars()
                                    .mapToObj(name -> new Connected(
                                            Character.toString(Character.toLowerCase(name)),
                                            Character.isUpperCase(name) ? 2 : 1))
                                    .toList());
        }

        @Override
        public Future<Integer> attached() {
            return Future.succeededFuture(attached);
        }

        @Override
        public Future<Integer> waitFor(int number, long ms) {
            waits.add(number + " " + ms);
            clock.advanceMs(confirming < number ? ms : 0);
            return confirming < 0 ? Future.failedFuture("the connection broke") : Future.succeededFuture(confirming);
        }
    };

    private void have(String... states) {
        roles = new ArrayDeque<>(List.of(states));
        confirming = (int) states[0].chars().filter(Character::isUpperCase).count();
    }

    /** @param options any of {@code all}, {@code refuses}, {@code witness}, {@code onePrimary} and {@code sentinels} */
    private void start(int wanted, String options, String state) {
        var safety = new RedisSettings.Safety(
                false, false, "always", wanted, options.contains("all"), options.contains("refuses"));
        replicas = new Replicas(
                safety,
                options.contains("sentinels") ? () -> new Sentinels.Findings("", ranks, knownToSentinels) : null,
                clock);
        if (options.contains("witness")) {
            replicas.reportTo(new BareWitness() {
                @Override
                public void counted() {
                    reports++;
                }

                @Override
                public boolean allowsAppends() {
                    return isRecorded;
                }

                @Override
                public boolean hasOnePrimary() {
                    return options.contains("onePrimary");
                }
            });
        }
        wait = new ReplicaWait(
                replicas, redis, () -> Future.succeededFuture(isElected), verdicts::add, loop::add, clock);
        have(state);
        boolean unused = countAll();
        waits.clear();
        reports = 0;
    }

    private boolean countAll() {
        return replicas.count(redis).result();
    }

    private Verdict write() {
        wait.begin();
        loop.remove().run();
        return verdicts.get(verdicts.size() - 1);
    }

    /** Judges a write until it no longer waits, or for ten seconds. */
    private String settle() {
        long startMs = clock.wallMs();
        Verdict verdict = write();
        while (verdict == Verdict.WAITS && clock.wallMs() - startMs < 10_000) {
            verdict = write();
        }
        return verdict + (verdict == Verdict.WAITS ? "" : " " + (clock.wallMs() - startMs));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # wanted | options                | before | now | recorded | elected | verdict and milliseconds
            1        | ''                     | A      | A   | false    | true    | DONE 0
            1        | ''                     | AB     | Ab  | false    | true    | DONE 0
            1        | ''                     | A      | a   | false    | true    | DONE 3500
            1        | ''                     | ''     | ''  | false    | true    | DONE 500
            1        | refuses                | A      | a   | false    | true    | REFUSED 3500
            2        | refuses                | AB     | Ab  | false    | true    | REFUSED 3500
            1        | witness                | A      | a   | false    | true    | REFUSED 3500
            1        | witness                | A      | a   | true     | true    | DONE 3500
            1        | sentinels              | A      | a   | false    | false   | REFUSED 3500
            1        | sentinels              | A      | a   | false    | true    | DONE 3500
            1        | all witness            | AB     | AB  | false    | true    | DONE 0
            1        | all witness            | AB     | Ab  | false    | true    | REFUSED 3500
            1        | all witness            | AB     | Ab  | true     | true    | DONE 500
            1        | all witness sentinels  | AB     | Ab  | true     | true    | DONE 500
            1        | all witness sentinels  | AB     | Ab  | true     | false   | REFUSED 3500
            """)
    void aWriteWithoutItsReplicasPassesOnlyIfAllAgree(
            int wanted, String options, String before, String now, boolean recorded, boolean elected, String verdict) {
        start(wanted, options, before);
        isRecorded = recorded;
        isElected = elected;
        have(now);
        assertEquals(verdict, settle());
        assertEquals(verdict.startsWith("REFUSED"), replicas.refuseAppends());
        assertEquals(
                verdict.startsWith("REFUSED"), replicas.trouble().contains("appends are refused"), replicas::trouble);
        assertEquals(verdict.equals("DONE 0"), !replicas.isLagging());
    }

    @Test
    void aCountThatFailsConfirmsNothing() {
        start(1, "refuses", "A");
        confirming = -1;
        assertEquals("REFUSED 3500", settle());
        assertEquals("Redis has 0 of 1 replicas (redis.replicas)", replicas.delay());
        have("A");
        assertEquals("DONE 0", settle());
        assertEquals("", replicas.delay() + replicas.trouble());
    }

    @Test
    void oneCountAtATimeCoversAllWrites() {
        start(1, "", "A");
        assertFalse(wait.isAdvancing(100));
        wait.begin();
        clock.advanceMs(100);
        wait.begin();
        assertEquals(1, loop.size());
        assertTrue(wait.isAdvancing(100));
        assertFalse(wait.isAdvancing(99));
        replicas.counted(0, 1);
        assertFalse(wait.isAdvancing(100));
    }

    @ParameterizedTest
    @CsvSource({"true, true", "false, false"})
    void writesMayGoOnSoonUntilTheSentinelsRefuse(boolean elected, boolean mayGoOn) {
        start(1, "all witness sentinels", "AB");
        assertTrue(replicas.mayGoOnSoon());
        replicas.counted(1, 2);
        assertTrue(replicas.mayGoOnSoon());
        replicas.voteUnlessAsked(() -> Future.succeededFuture(elected));
        assertEquals(mayGoOn, replicas.mayGoOnSoon());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # ROLE before and after WAIT; s is a spare | count | slow
            sAB sAB | 3 | ''
            AsB AsB | 3 | ''
            ABs ABs | 3 | ''
            SAb SAb | 2 | b
            aSB aSB | 2 | a
            Sab Sab | 1 | a b
            abs abs | 0 | ''
            ABs As  | 2 | ''
            AAs AAs | 2 | ''
            """)
    void aSpareCountsWithoutAWaitButNeverForAnotherReplica(String states, int count, String slow) {
        start(1, "all witness", "ABS");
        replicas.excuse(new ReplicaRanks(Set.of("s"), Set.of("a", "b")));
        have(states.split(" "));
        if (states.equals("ABs As")) {
            // The replicas differ at each pair of questions.
            have("ABs", "As", "ABs", "As");
        }
        assertEquals(
                count,
                new ReplicaCount(replicas, redis, 3, Replicas.WAIT_MS).run().result());
        assertEquals("2 500", waits.get(0));
        assertEquals(count < 3, replicas.areUnsteady());
        if (count > 0) {
            assertEquals(
                    slow,
                    Pattern.compile("replica at (\\w)")
                            .matcher(replicas.slowness())
                            .results()
                            .map(found -> found.group(1))
                            .collect(Collectors.joining(" ")));
        }
    }

    @Test
    void aLateReplicaShortensTheWaitsUntilAllAreCalm() {
        start(1, "all witness", "AB");
        assertTrue(replicas.haveAll());
        have("Ab");
        assertEquals(Verdict.WAITS, write());
        assertEquals(1, reports);
        assertTrue(replicas.needWitness());
        assertEquals("Redis has 1 of 2 replicas, and object storage hasn't recorded that", replicas.delay());
        have("AB");
        assertEquals(Verdict.DONE, write());
        clock.advanceMs(9_999);
        assertEquals(Verdict.DONE, write());
        assertFalse(replicas.haveAll() || replicas.needWitness());
        clock.advanceMs(1);
        assertEquals(Verdict.DONE, write());
        assertTrue(replicas.haveAll());
        assertEquals(List.of("2 500", "2 50", "2 50", "2 500"), waits);
        assertTrue(replicas.slowness().contains("replica at b"));
        clock.advanceMs(20_000);
        assertEquals("", replicas.slowness());
    }

    @ParameterizedTest
    @CsvSource({
        "0, all, AB, false",
        "1, all, '', false",
        "1, all, A, true",
        "2, '', AB, true",
        "1, '', AB, false",
        "1, all, AB, true"
    })
    void noFailoverLosesAnEventOnlyIfAppendsWaitForEachReplica(
            int wanted, String options, String state, boolean haveAll) {
        start(wanted, options, state);
        assertEquals(haveAll, replicas.haveAll());
        assertTrue(replicas.areWanted());
        assertEquals(
                wanted == 1 && options.isEmpty(),
                replicas.risk().endsWith("set redis.replicas to auto"),
                replicas::risk);
    }

    @Test
    void aSpareMayLackEventsFromItsReportUntilItIsForgotten() {
        start(1, "all witness sentinels", "AS");
        ranks = new ReplicaRanks(Set.of("s"), Set.of("a"));
        assertEquals(ranks, replicas.ranks());
        assertTrue(replicas.haveAllButSpares() && !replicas.haveAll() && !replicas.needWitness());
        replicas.excuse(ranks);
        ranks = ReplicaRanks.NONE;
        assertTrue(!replicas.haveAll() && replicas.needWitness());
        replicas.afterMove();
        assertTrue(replicas.haveAll());
        assertEquals(1, replicas.seen());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # options              | recorded | confirmed | missing ms | known to Sentinels | seen
            all witness sentinels  | true     | true      | 600000     | 1  | 1
            all witness sentinels  | true     | true      | 599999     | 1  | 2
            all witness sentinels  | false    | true      | 600000     | 1  | 2
            all witness sentinels  | true     | false     | 600000     | 1  | 2
            all witness sentinels  | true     | true      | 600000     | 2  | 2
            all witness sentinels  | true     | true      | 600000     | -1 | 2
            all witness            | true     | true      | 600000     | 1  | 2
            all witness onePrimary | true     | true      | 600000     | -1 | 1
            """)
    void onlyTheLastOwnerForgetsAReplicaThatCanNotBecomeASecondPrimary(
            String options, boolean recorded, boolean isConfirmed, long awayMs, int known, int seen) {
        start(1, options, "AB");
        knownToSentinels = known;
        isRecorded = recorded;
        have("A");
        assertFalse(countAll());
        replicas.voteUnlessAsked(() -> Future.succeededFuture(true));
        clock.advanceMs(awayMs);
        if (isConfirmed) {
            replicas.termConfirmed();
        }
        assertEquals(seen == 1, countAll());
        assertEquals(seen, replicas.seen());
        assertEquals(2, reports);
    }

    @Test
    void aStalledReplicaIsWaitedForEveryThreeSeconds() {
        start(1, "all", "AB");
        have("Ab");
        for (long pauseMs : new long[] {0, 2_499, 1}) {
            clock.advanceMs(pauseMs);
            assertFalse(countAll());
        }
        assertEquals(List.of("2 500", "1 500", "2 500"), waits);
        assertTrue(replicas.trouble().endsWith("acknowledged without the others"), replicas::trouble);
    }

    @Test
    void anEarlierOwnersReplicasAreExpected() {
        start(1, "all witness", "A");
        replicas.expect(1, false);
        assertFalse(replicas.isLagging());
        replicas.expect(2, false);
        assertEquals(Verdict.WAITS, replicas.judgeUnconfirmed());
        assertTrue(replicas.isLagging());
        assertEquals(2, replicas.required());
    }

    @Test
    void withoutRoleOnlyAClaimWaitsForAReplicaThatNobodyWants() {
        start(0, "all", "");
        assertEquals("", replicas.risk());
        roles = null;
        assertTrue(countAll());
        assertEquals(List.of(), waits);
        assertTrue(replicas.countForClaim(redis).result());
        assertEquals(List.of("1 500"), waits);
    }

    @Test
    void withoutRoleNoFailoverIsKnownToLoseNothing() {
        start(1, "witness", "A");
        assertTrue(replicas.haveAll() && !replicas.needWitness());
        roles = null;
        assertTrue(countAll());
        assertTrue(!replicas.haveAll() && replicas.needWitness());
    }

    @Test
    void aSingleServerWaitsForTheReplicasThatItHasSeen() {
        start(0, "all", "");
        assertEquals(Verdict.DONE, replicas.judgeUnconfirmed());
        have("AB");
        assertTrue(countAll());
        assertEquals(2, replicas.required());
        have("Ab");
        assertEquals("DONE 500", settle());
        assertEquals(1, replicas.required());
        have("");
        assertEquals("DONE 3500", settle());
        assertTrue(replicas.areMissing());
        clock.advanceMs(600_000);
        assertTrue(countAll());
        assertEquals("", replicas.trouble());
    }

    @Test
    void aReplicaThatIsListedTwiceCountsOnce() {
        start(1, "all witness", "Aa");
        assertEquals(1, replicas.seen());
        assertEquals(2, ReplicaCommands.attachedIn("""
                connected_slaves:4
                slave0:ip=10.0.0.2,port=6379,state=online,offset=7,lag=55
                slave1:ip=10.0.0.2,port=6379,state=online,offset=9,lag=0
                slave2:ip=10.0.0.3,port=6379,state=wait_bgsave,offset=0,lag=0
                slave3:ip=10.0.0.4,port=0,state=send_bulk,offset=0,lag=0
                """));
    }

    /** The replica b has confirmed, and has left. Its successor c has only an older offset that equals the spare's. */
    @Test
    void aReplicaThatIsReplacedDuringTheWaitLetsNoSpareCount() {
        start(1, "all witness", "ABS");
        replicas.excuse(new ReplicaRanks(Set.of("s"), Set.of("a", "b", "c")));
        have("ABs", "Acs", "ABs", "Acs");

        assertEquals(
                2, new ReplicaCount(replicas, redis, 3, Replicas.WAIT_MS).run().result());
    }

    @ParameterizedTest
    @CsvSource({
        "0, '', 0, false, false",
        "2, '', 2, true, false",
        "1, witness, 1, true, false",
        "0, all, auto, true, true"
    })
    void onlyAutoLooksForNewReplicasWithEachWrite(
            int wanted, String options, String setting, boolean areWanted, boolean looks) {
        start(wanted, options, "AB");
        assertEquals(setting, replicas.setting());
        assertEquals(areWanted, replicas.areWanted());
        assertEquals(looks, replicas.mustNoticeAtOnce());
        roles = null;
        assertTrue(countAll());
        assertFalse(replicas.mustNoticeAtOnce());
    }

    @Test
    void aReplicaThatJoinsCountsBeforeItHasConfirmedAnything() {
        start(1, "all witness", "A");
        attached = 2;
        assertEquals(Verdict.WAITS, write());
        assertEquals(2, replicas.seen());
        have("Abc");
        assertFalse(countAll());
        assertEquals(3, replicas.seen());
        attached = 4;
        assertFalse(countAll());
        assertEquals(4, replicas.seen());
        replicas.counted(5, 4);
        assertEquals(5, replicas.seen());
    }

    @ParameterizedTest
    @CsvSource({"all witness, 2", "all witness onePrimary, 1", "all witness sentinels, 1"})
    void afterAFailoverAnOldPrimaryThatMayTakeWritesIsExpectedAsAReplica(String options, int seen) {
        start(1, options, "AB");
        replicas.afterMove();
        assertEquals(seen, replicas.seen());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
# options              | missing ms | end of the report
all witness sentinels  | 599999     | folded at once
all witness sentinels  | 600000     | gone for good, send SENTINEL RESET to each Sentinel
all witness            | 600000     | restart the nodes with another value of redis.replicas
all witness onePrimary | 600000     | folded at once
""")
    void operatorsLearnHowToRemoveAReplicaThatIsNotForgottenByItself(String options, long missingMs, String end) {
        start(1, options, "A");
        isRecorded = true;
        replicas.counted(0, 1);
        replicas.voteUnlessAsked(() -> Future.succeededFuture(true));
        clock.advanceMs(missingMs);
        assertTrue(replicas.trouble().endsWith(end), replicas::trouble);
    }

    @Test
    void aClusterThatNeverHadAReplicaLearnsOfTheCost() {
        start(1, "all witness", "");
        isRecorded = true;
        assertTrue(replicas.trouble().contains("folded at once. That causes many paid requests"), replicas::trouble);
    }
}

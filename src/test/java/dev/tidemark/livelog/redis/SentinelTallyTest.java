package dev.tidemark.livelog.redis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.livelog.redis.SentinelReport.Peer;
import dev.tidemark.livelog.redis.SentinelReport.Replica;
import dev.tidemark.livelog.redis.SentinelTally.Size;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Each letter is a Sentinel's host and id. A capital one stands for a Sentinel that the others report as down. */
class SentinelTallyTest {
    private static final RedisAddress PRIMARY = RedisAddress.parse("redis://primary");

    private static Stream<String> letters(String text) {
        return text.chars().mapToObj(Character::toString);
    }

    private static RedisAddress at(String letter) {
        return RedisAddress.parse("redis://" + letter.toLowerCase() + ":26379");
    }

    private static SentinelTally tally(String listed, Size before) {
        String url = letters(listed).collect(Collectors.joining(",", "redis+sentinel://", "/main"));
        return new SentinelTally(RedisAddress.parse(url).lookup(), before);
    }

    private static List<Peer> peers(String of, String known, long silentMs) {
        return letters(known)
                .filter(other -> !other.equals(of))
                .map(other -> new Peer(other.toLowerCase(), at(other), !other.equals(other.toLowerCase()), silentMs))
                .toList();
    }

    private static SentinelReport report(String of, String known, int quorum) {
        return new SentinelReport(at(of), of, PRIMARY, "run", quorum, peers(of, known, 0), List.of());
    }

    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            two are listed, and one of them is lost        | ab    | aBc    | ac  | 2 | 0 | true
            a listed address is outdated, and one is lost  | abx   | aBc    | ac  | 2 | 0 | true
            two listed addresses are outdated, one is lost | abxy  | aBc    | ac  | 2 | 3 | true
            a partition has just begun                     | a     | abc    | a   | 2 | 0 | false
            a node starts in a partition                   | a     | aBC    | a   | 2 | 0 | false
            two of five are cut off, and listed            | ab    | abCDE  | ab  | 3 | 0 | false
            the same with a low quorum                     | ab    | abCDE  | ab  | 2 | 5 | false
            all five are listed, and two are cut off       | abcde | abCDE  | ab  | 2 | 3 | false
            a Sentinel restarts alone in a partition       | a     | a      | a   | 2 | 3 | false
            the same, and the node restarts too            | abc   | a      | a   | 2 | 0 | false
            three are gone for good                        | abc   | abcXYZ | abc | 2 | 0 | true
            three are gone for good, and one is lost       | abc   | aBcXYZ | ac  | 2 | 3 | true
            three are gone for good, and two are cut off   | abc   | aBCXYZ | a   | 2 | 3 | false
            four of seven were removed in order            | abc   | abc    | abc | 2 | 7 | true
            there is only one                              | a     | a      | a   | 1 | 0 | true
            """)
    void mostSentinelsMustNameThePrimary(
            String scene, String listed, String known, String reporting, int quorum, int ran, boolean isElected) {
        SentinelTally tally = tally(listed, new Size(ran, ran > 0));
        letters(reporting).forEach(one -> tally.add(report(one, known, quorum)));

        assertEquals(isElected, tally.elects(PRIMARY));
    }

    /** Whichever Sentinels the URL lists, a failover and a vote for the old primary exclude each other. */
    @Test
    void noMinorityElects() {
        for (String all : List.of("abc", "abcd", "abcde")) {
            for (int inZone = 1; inZone <= all.length() / 2; inZone++) {
                String zone = all.substring(0, inZone);
                for (int subset = 1; subset < 1 << all.length(); subset++) {
                    int bits = subset;
                    String listed = letters(all)
                            .filter(one -> (bits >> all.indexOf(one) & 1) == 1)
                            .collect(Collectors.joining());
                    for (String known :
                            List.of(all, zone + all.substring(inZone).toUpperCase())) {
                        SentinelTally tally = tally(listed, Size.UNKNOWN);
                        letters(zone).forEach(one -> tally.add(report(one, known, all.length() / 2 + 1)));
                        assertFalse(tally.elects(PRIMARY), listed + " " + known);
                    }
                }
            }
        }
    }

    @ParameterizedTest
    @CsvSource({"abc, false", "a, true"})
    void aSentinelWithTwoAddressesVotesOnce(String known, boolean isElected) {
        SentinelTally tally = tally("ax", Size.UNKNOWN);
        tally.add(report("a", known, 2));
        tally.add(new SentinelReport(at("x"), "a", PRIMARY, "run", 2, peers("a", known, 0), List.of()));

        assertEquals(isElected, tally.elects(PRIMARY));
    }

    @ParameterizedTest
    @CsvSource({"1299, true", "1300, false"})
    void aSentinelCountsIfAnotherHasHeardItSinceTheStart(long silentMs, boolean isElected) {
        SentinelTally tally = tally("a", Size.UNKNOWN);
        tally.add(report("a", "abc", 2));

        tally.vouch(new SentinelReport(at("a"), "a", PRIMARY, "run", 2, peers("a", "abc", silentMs), List.of()), 1_300);

        assertEquals(isElected, tally.elects(PRIMARY));
    }

    @ParameterizedTest
    @CsvSource({"run, true", "promoted, false"})
    void anotherAddressCountsOnlyIfItIsTheSameProcess(String run, boolean isElected) {
        SentinelTally tally = tally("abc", Size.UNKNOWN);
        tally.add(report("a", "abc", 2));
        for (String other : List.of("b", "c")) {
            RedisAddress named = RedisAddress.parse("redis://other");
            tally.add(new SentinelReport(at(other), other, named, run, 2, peers(other, "abc", 0), List.of()));
        }
        tally.vouch(report("a", "abc", 2), 1_300);

        assertEquals(isElected, tally.elects(PRIMARY));
        assertTrue(tally.warnings(PRIMARY)
                .contains("the Sentinel at b:26379 names other:6379 as the primary, and not primary:6379"));
    }

    @Test
    void onlyAMajorityLowersTheNumberOfSentinels() {
        SentinelTally tally = tally("a", Size.UNKNOWN);
        tally.add(report("a", "abC", 2));

        assertEquals(new Size(3, true), tally.size(new Size(3, true), false));
        assertEquals(new Size(2, true), tally.size(new Size(3, true), true));
    }

    @ParameterizedTest
    @CsvSource({"false, true", "true, false"})
    void aReplicaIsASpareOnlyIfNoSentinelWouldPromoteIt(boolean wouldSecond, boolean isSpare) {
        SentinelTally tally = tally("ab", Size.UNKNOWN);
        for (String one : List.of("a", "b")) {
            List<Replica> replicas = List.of(
                    new Replica("near:6379", "run-near", true),
                    new Replica("far:6379", "run-far", one.equals("b") && wouldSecond));
            tally.add(new SentinelReport(at(one), one, PRIMARY, "run", 2, List.of(), replicas));
        }

        assertEquals(
                isSpare ? new ReplicaRanks(Set.of("far:6379"), Set.of("run-near")) : ReplicaRanks.NONE, tally.ranks());
    }
}

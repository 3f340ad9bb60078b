package dev.tidemark.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.cli.FakeServer;
import dev.tidemark.cli.FakeServer.Answer;
import dev.tidemark.cli.FakeServer.Request;
import dev.tidemark.client.wire.Ids;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.NetworkRules;
import dev.tidemark.support.Waiting;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tails and producers of a spread stream with two members, against two fake nodes. The client's URL has member 0. */
class DirectIT {
    private static final String GENERATION = "00000000abc";
    private static final String MERGED = "{\"events\":[],\"complete\":true,\"cursor\":\"merged\"}";
    private static final NewEvent EVENT = NewEvent.json("1");

    private final FakeServer home = new FakeServer();
    private final FakeServer owner = new FakeServer();
    private final AtomicLong skippedNs = new AtomicLong();
    private final TidemarkClient client = TidemarkClient.builder(home.url())
            .token("secret")
            .retryIf(failed -> false)
            .build(new Time() {
                @Override
                public long nowNs() {
                    return System.nanoTime() + skippedNs.get();
                }

                @Override
                public void sleepMs(long ms) {
                    throw new AssertionError("nothing is retried");
                }
            });

    @AfterEach
    void stop() {
        home.close();
        owner.close();
    }

    /** Answers both phases and appends, as any node would. Member i has one event, with the number i + 1. */
    private Answer node(Request request, String generation) {
        String query = String.valueOf(URI.create(request.uri()).getQuery());
        String head = "{\"generation\":\"" + generation + "\",";
        if (request.method().equals("POST")) {
            String body = "{\"first\":\"a\",\"last\":\"a\",\"cursor\":\"" + Ids.cursor(generation, 1) + "\"}";
            return new Answer(
                    201,
                    "application/json",
                    body,
                    Map.of("Tidemark-Member", "1", "Tidemark-Owner", owner.url()),
                    false);
        }
        if (query.startsWith("between=")) {
            String id = query.substring(query.indexOf('-') + 1);
            return Answer.json(
                    200, head + "\"events\":[{\"id\":\"" + id + "\",\"cursor\":\"c\",\"at\":1,\"data\":1}]}");
        }
        int member = query.contains("member=1") ? 1 : 0;
        String keys = ",\"keys\":[\"ID\"],\"bytes\":[9],\"tail\":\"ID\",\"newest\":\"ID\",\"frontier\":\"ID\"}]}";
        return Answer.json(200, head + "\"members\":[" + member(member) + keys.replace("ID", Ids.text(member + 1)));
    }

    /** Is silent about the other member. The client asks a second node if an owner is slow, and that node must not be faster. */
    private Function<Request, Answer> onlyMember(int member) {
        return request ->
                request.uri().contains("member=" + (1 - member)) ? Answer.silence() : node(request, GENERATION);
    }

    private String member(int member) {
        return "{\"member\":" + member + ",\"owner\":\"" + (member == 0 ? home : owner).url() + "\"";
    }

    /** Has the next usual request answered with the owners, and later ones with a merged tail. */
    private void nameOwners(int timeoutMs, Function<Request, Answer> others) {
        String owners = "{\"generation\":\"" + GENERATION + "\",\"spread\":2,\"timeout_ms\":" + timeoutMs
                + ",\"bytes_max\":9999,\"members\":[" + member(0) + "}," + member(1) + "}]}";
        long before = usual();
        home.answer(request ->
                isUsual(request) ? Answer.json(200, usual() == before + 1 ? owners : MERGED) : others.apply(request));
    }

    private void nameOwners() {
        nameOwners(9_000, request -> node(request, GENERATION));
    }

    private static boolean isUsual(Request request) {
        return request.uri().endsWith("/tail?n=2&view=live");
    }

    private long usual() {
        return home.requests().stream().filter(DirectIT::isUsual).count();
    }

    private static List<Long> numbers(Tail tail) {
        return tail.events().stream().map(event -> Ids.number(event.id())).toList();
    }

    // ---- tails

    @Test
    void anOrdinaryStreamTakesOneRequest() {
        home.answer(request -> Answer.json(200, MERGED));
        assertEquals(new Tail(List.of(), true, "merged", List.of(), null, List.of()), client.tail("s", 2));
        assertEquals(1, home.requests().size());
    }

    @Test
    void ownersAreRememberedAndGetTheToken() {
        nameOwners(9_000, onlyMember(0));
        owner.answer(onlyMember(1));
        assertEquals(List.of(1L, 2L), numbers(client.tail("s", 2)));
        assertTrue(client.tail("s", 2).complete());
        assertEquals(1, usual());
        assertEquals(
                List.of("Bearer secret"),
                owner.requests().stream().map(Request::token).distinct().toList());
    }

    @Test
    void anOwnerThatRefusesConnectionsIsLeftAloneForAWhile() {
        nameOwners();
        owner.stop();
        Tail first = client.tail("s", 2);
        assertTrue(first.complete());

        owner.startAgain();
        owner.answer(onlyMember(1));
        if (first.cursor().equals("merged")) {
            nameOwners();
        }
        assertEquals("merged", client.tail("s", 2).cursor());
        assertEquals(List.of(), owner.requests());

        skippedNs.set(Nodes.AVOID_NS);
        home.answer(onlyMember(0));
        assertEquals(List.of(1L, 2L), numbers(client.tail("s", 2)));
        assertEquals(
                2,
                owner.requests().stream()
                        .filter(request -> !request.uri().contains("member=0"))
                        .count());
    }

    @Test
    void anOwnerThatOnlyThisClientCannotReachIsNotMissing() {
        nameOwners();
        owner.answer(request -> Answer.silence());
        Tail tail = client.tail("s", 2);
        assertEquals(List.of(1L, 2L), numbers(tail));
        assertTrue(tail.complete());
        assertEquals("merged", client.tail("s", 2).cursor());
    }

    @Test
    void aMemberThatNoNodeReachesIsLeftOutWithoutASecondWait() {
        nameOwners(1_500, onlyMember(0));
        owner.answer(request -> Answer.silence());
        Tail tail = client.tail("s", 2);
        assertEquals(List.of(1L), numbers(tail));
        assertFalse(tail.complete());
        assertEquals(List.of(1), tail.missingMembers());
        assertEquals(1, usual());
    }

    @Test
    void anOwnerThatFailsInTheSecondPhaseLosesNoEvents() {
        nameOwners();
        owner.answer(request -> request.uri().contains("between") ? Answer.none() : node(request, GENERATION));
        assertTrue(client.tail("s", 2).complete());
    }

    @Test
    void anotherServerAtTheOwnersAddressGivesNoEvents() {
        nameOwners();
        owner.answer(request -> node(request, "0000000else"));
        assertTrue(client.tail("s", 2).complete());
        assertTrue(owner.requests().stream().noneMatch(request -> request.uri().contains("between")));
    }

    @ParameterizedTest
    @CsvSource({
        "http://lb:80, http://10.0.0.1:8440, true",
        "http://lb:80, https://node_1:8440, false",
        "http://lb:80, http://node_1:8440, true",
        "https://lb, https://[fd00::1]:8440, true",
        "http://localhost:1, http://127.0.0.1:2, true",
        "https://lb, http://10.0.0.1:8440, false",
        "http://lb/tidemark, http://10.0.0.1:8440, false",
        "http://lb, http://127.0.0.1:8440, false",
        "http://lb, http://[::1]:8440, false",
        "http://lb, http://user@node, false",
        "http://lb, http://node/path, false",
        "http://lb, http://node:99999, false",
        "http://lb, http://[:::], false",
        "http://lb, file://node, false"
    })
    void onlySomeAddressesWouldGetTheToken(String own, String named, boolean used) {
        Http http = new Http(URI.create(own), new Credentials("secret", null), NetworkRules.USUAL, null);
        assertEquals(used, new Nodes(http, Time.SYSTEM, true).at(named) != null);
        assertEquals(null, new Nodes(http, Time.SYSTEM, false).at(named));
    }

    @Test
    void aGapNamesItsMember() {
        byte[] gap = "{\"reason\":\"lost\",\"member\":3}".getBytes(StandardCharsets.UTF_8);
        assertEquals(new Gap(null, null, "lost", null, 0, 3), Gap.of(JsonFields.of(gap)));
    }

    // ---- producers

    private static List<String> appends(FakeServer node) {
        return node.requests().stream()
                .map(Request::producer)
                .filter(producer -> !producer.isEmpty())
                .toList();
    }

    private Producer producerAtTheOwner() {
        home.answer(request -> node(request, GENERATION));
        owner.answer(request -> node(request, GENERATION));
        Producer producer = client.producer("s", "p", 0);
        Waiting.await().until(() -> {
            var unused = producer.append(EVENT);
            return !appends(owner).isEmpty();
        });
        home.requests().clear();
        owner.requests().clear();
        return producer;
    }

    @Test
    void anAppendWhoseOwnerBreaksOffGoesToTheClientsUrlUnderItsNumber() {
        Producer producer = producerAtTheOwner();
        long seq = producer.seq();
        owner.answer(request -> Answer.none());
        var unused = producer.append(EVENT);
        unused = producer.append(EVENT);
        assertEquals(List.of("p 0 " + seq), appends(owner));
        assertEquals(List.of("p 0 " + seq, "p 0 " + (seq + 1)), appends(home));
    }

    /** A node's refusal; without a status, the node breaks off. */
    private static Answer refusal(int status, String stored) {
        return status == 0
                ? Answer.none()
                : Answer.problem(status, "\"type\":\"urn:tidemark:problem:any\",\"stored\":\"" + stored + "\"");
    }

    @ParameterizedTest
    @CsvSource({
        "0, , 503, no, UNKNOWN",
        "0, , 403, no, UNKNOWN",
        "503, unknown, 503, no, UNKNOWN",
        "503, no, 503, unknown, UNKNOWN",
        "503, no, 0, , UNKNOWN",
        "503, no, 403, no, NO"
    })
    void anAppendIsInDoubtIfEitherNodeMayHaveStoredIt(
            int atOwner, String storedAtOwner, int atHome, String storedAtHome, TidemarkException.Stored outcome) {
        Producer producer = producerAtTheOwner();
        owner.answer(request -> refusal(atOwner, storedAtOwner));
        home.answer(request -> refusal(atHome, storedAtHome));
        TidemarkException failure = assertThrows(TidemarkException.class, () -> producer.append(EVENT));
        assertEquals(outcome, failure.stored());
        assertEquals(outcome == TidemarkException.Stored.UNKNOWN, producer.inDoubt());
    }

    @Test
    void anotherServerAtTheOwnersAddressGetsNoAppends() {
        home.answer(request -> node(request, GENERATION));
        owner.answer(request -> node(request, "0000000else"));
        Producer producer = client.producer("s", "p", 0);
        Waiting.await().until(() -> {
            var unused = producer.append(EVENT);
            return !owner.requests().isEmpty() && producer.seq() > 5;
        });
        assertEquals(List.of(), appends(owner));
        assertEquals(1, owner.requests().size());
    }
}

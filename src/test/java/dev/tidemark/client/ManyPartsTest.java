package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.TidemarkException.Stored;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The outcome of each stream in an append to three, with the odd one first, in the middle and last. */
class ManyPartsTest {

    private static final List<String> STREAMS = List.of("a", "b", "c");
    private static final String STORED =
            "{\"stream\":\"s\",\"count\":2,\"first\":\"EVT1\",\"last\":\"EVT2\",\"cursor\":\"2\",\"duplicate\":false,\"ack\":\"live\"}";

    private final ManyParts parts = newParts();
    private final List<List<String>> sent = new ArrayList<>();

    private static ManyParts newParts() {
        Map<String, List<NewEvent>> events = new TreeMap<>(Map.of("empty", List.of()));
        STREAMS.forEach(stream -> events.put(stream, List.of(NewEvent.json("1"), NewEvent.json("2"))));
        return new ManyParts(events);
    }

    private static String refused(int status, String stored, boolean retryable) {
        return "{\"problem\":{\"type\":\"urn:tidemark:problem:some\",\"status\":%d,\"stored\":\"%s\",\"retryable\":%b}}"
                .formatted(status, stored, retryable);
    }

    /** Makes a try in which one stream has this outcome, and the others are stored. Returns the request's failure. */
    private TidemarkException tryWith(String odd, String outcome) {
        try {
            assertSame(parts, parts.tryOpen(body -> {
                List<String> streams = new String(body, UTF_8)
                        .lines()
                        .map(line -> new JsonObject(line).getString("stream"))
                        .distinct()
                        .toList();
                sent.add(streams);
                String member = streams.stream()
                        .map(stream -> stream.equals(odd) ? outcome : STORED)
                        .collect(Collectors.joining(",", "\"streams\":[", "]"));
                if (member.contains("problem")) {
                    throw DoubtTest.ofServer(409, "," + member);
                }
                return ("{" + member + "}").getBytes(UTF_8);
            }));
            return null;
        } catch (TidemarkException e) {
            return e;
        }
    }

    private TidemarkException failWhole(TidemarkException failure) {
        return assertThrows(
                TidemarkException.class,
                () -> parts.tryOpen(body -> {
                    throw failure;
                }));
    }

    private static Map<String, Stored> storedOf(TidemarkException call) {
        return call.failedStreams().entrySet().stream()
                .collect(Collectors.toMap(
                        Map.Entry::getKey, part -> part.getValue().stored()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "c"})
    void onlyAPartThatCanStillSucceedIsSentAgain(String odd) {
        assertNotNull(tryWith(odd, refused(503, "unknown", true)));
        assertNull(tryWith(odd, STORED));
        assertEquals(List.of(STREAMS, List.of(odd)), sent);
        assertEquals(STREAMS, List.copyOf(parts.result().keySet()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "c"})
    void aRefusedPartNeverCountsAsStored(String odd) {
        tryWith(odd, refused(410, "no", false));
        TidemarkException call = assertThrows(TidemarkException.class, parts::result);
        assertEquals(410, call.status());
        assertEquals(Map.of(odd, Stored.NO), storedOf(call));
        assertEquals(
                STREAMS.stream().filter(stream -> !stream.equals(odd)).toList(),
                List.copyOf(call.appendedStreams().keySet()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "c"})
    void aPartStaysInDoubtAfterALaterRefusal(String odd) {
        failWhole(DoubtTest.ofProxy(502));
        assertEquals(Map.of(odd, Stored.UNKNOWN), storedOf(parts.failure(tryWith(odd, refused(403, "no", false)))));
        assertFalse(parts.reopenForbidden(() -> true));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", "b", "c"})
    void aForbiddenPartIsSentAgainOnlyWithAnotherToken(String odd) {
        assertFalse(parts.reopenForbidden(() -> true));
        tryWith(odd, refused(403, "no", false));
        assertFalse(parts.reopenForbidden(() -> false));
        assertTrue(parts.reopenForbidden(() -> true));
        tryWith(odd, refused(410, "no", false));
        assertFalse(parts.reopenForbidden(() -> true));
        assertEquals(List.of(STREAMS, List.of(odd)), sent);
    }

    @ParameterizedTest
    @ValueSource(strings = {"<html>", "{}", "{\"streams\":[]}", "{\"streams\":[" + STORED + "]}"})
    void aResponseWithoutAllOutcomesLeavesAllInDoubt(String response) {
        TidemarkException last =
                assertThrows(TidemarkException.class, () -> parts.tryOpen(body -> response.getBytes(UTF_8)));
        assertEquals(
                Map.of("a", Stored.UNKNOWN, "b", Stored.UNKNOWN, "c", Stored.UNKNOWN), storedOf(parts.failure(last)));
    }

    @Test
    void soDoesARefusalWithoutAllOutcomes() {
        TidemarkException last = failWhole(DoubtTest.ofServer(409, ",\"streams\":[]"));
        assertEquals(
                Set.of(Stored.UNKNOWN), Set.copyOf(storedOf(parts.failure(last)).values()));
    }

    @Test
    void anInterruptIsTheCallsFailure() {
        tryWith("b", refused(503, "no", true));
        TidemarkException call =
                parts.failure(TidemarkException.of(TidemarkException.INTERRUPTED, "interrupted", false, null));
        assertEquals(TidemarkException.INTERRUPTED, call.type());
        assertEquals(Map.of("b", Stored.NO), storedOf(call));
    }

    @ParameterizedTest
    @CsvSource({"1, at index 0 for 'a'", "2, at index 1 for 'a'", "3, at index 0 for 'b'", "6, at index 1 for 'c'"})
    void aRefusedLineIsNamedAsAnEvent(int line, String event) {
        TidemarkException call = parts.failure(failWhole(DoubtTest.ofServer(400, ",\"line\":" + line)));
        assertTrue(call.getMessage().contains(event), call.getMessage());
        assertEquals(Stored.NO, call.stored());
    }

    @Test
    void theSizeIsThatOfTheBody() {
        assertThrows(
                IllegalStateException.class,
                () -> parts.tryOpen(body -> {
                    assertEquals(body.length, parts.bytes());
                    throw new IllegalStateException();
                }));
    }
}

package dev.tidemark.ingest;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.BodyHash;
import dev.tidemark.event.ContentType;
import dev.tidemark.event.Event;
import dev.tidemark.event.Finish;
import dev.tidemark.event.Headers;
import dev.tidemark.event.Limits;
import dev.tidemark.event.NewEvent;
import dev.tidemark.event.Producer;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.ingest.body.BodyParser;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** No writer chooses its sender, and one that may only append does nothing else. */
class SenderTest {

    private static final Sender WRITER = new Sender("jwt:ada", false);
    private static final Sender APPENDER = new Sender("jwt:ada", true);
    private static final BodyParser PARSER = new BodyParser(Limits.DEFAULT);

    private static NewEvent event(Map<String, String> headers, int line) {
        return new NewEvent(
                new byte[] {'1'},
                Headers.join(ContentType.JSON, new TreeMap<>(headers)),
                Event.NO_TIME,
                null,
                line,
                false);
    }

    private static NewEvent imported(NewEvent event) {
        return new NewEvent(event.payload(), event.type(), event.time(), new EventId(1), 1, false);
    }

    /** Three events, of which one has the odd headers. */
    private static List<NewEvent> batch(int at, Map<String, String> odd, Map<String, String> usual) {
        return IntStream.range(0, 3)
                .mapToObj(i -> event(i == at ? odd : usual, i + 1))
                .toList();
    }

    private static List<Map<String, String>> headersOf(List<NewEvent> events) {
        return events.stream()
                .<Map<String, String>>map(event -> Headers.split(event.type()))
                .toList();
    }

    private static List<List<NewEvent>> onEachRoute(List<NewEvent> events, Sender sender) {
        return List.of(
                AddedHeaders.to(events, null, sender, PARSER),
                AddedHeaders.to(events, Map.of(), sender, PARSER),
                AddedHeaders.toPart(events, sender, PARSER));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void aChosenSenderIsRefusedWhereverItStands(int at) {
        for (Map<String, String> usual :
                List.of(Map.<String, String>of(), Map.of("a", "b"), Map.of(Headers.SENDER, ""))) {
            List<NewEvent> events = batch(at, Map.of(Headers.SENDER, "jwt:boss"), usual);
            for (Sender sender : List.of(WRITER, APPENDER)) {
                Problem refused = assertThrows(Problem.class, () -> AddedHeaders.to(events, null, sender, PARSER));
                assertTrue(refused.getMessage().contains("line " + (at + 1)), refused.getMessage());
                assertThrows(Problem.class, () -> AddedHeaders.to(events, Map.of("c", "d"), sender, PARSER));
                assertThrows(Problem.class, () -> AddedHeaders.toPart(events, sender, PARSER));
            }
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2})
    void onlyAWritersEventThatAsksGetsTheSender(int at) {
        for (List<NewEvent> stored : onEachRoute(batch(at, Map.of(Headers.SENDER, ""), Map.of()), WRITER)) {
            assertEquals(headersOf(batch(at, Map.of(Headers.SENDER, "jwt:ada"), Map.of())), headersOf(stored));
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 1, 2})
    void eachEventOfAnAppenderGetsTheSender(int at) {
        for (List<NewEvent> stored : onEachRoute(batch(at, Map.of("a", "b"), Map.of()), APPENDER)) {
            assertEquals(
                    headersOf(
                            batch(at, Map.of("a", "b", Headers.SENDER, "jwt:ada"), Map.of(Headers.SENDER, "jwt:ada"))),
                    headersOf(stored));
        }
    }

    @Test
    void aRequestsHeadersReachEachEventButChooseNoSender() {
        List<NewEvent> events = batch(0, Map.of(), Map.of());
        assertEquals(
                Collections.nCopies(3, Map.of("a", "b")),
                headersOf(AddedHeaders.to(events, Map.of("a", "b"), WRITER, PARSER)));
        assertThrows(
                Problem.class, () -> AddedHeaders.to(events, Map.of(Headers.SENDER, "jwt:boss"), APPENDER, PARSER));
        assertThrows(Problem.class, () -> AddedHeaders.to(events, Map.of(Headers.SENDER, ""), Sender.UNNAMED, PARSER));
    }

    @Test
    void aLongTraceStateLeavesRoomForTheSender() {
        Map<String, String> kept = Map.of("tracestate", "a=1,b=" + "x".repeat(4_064));
        List<NewEvent> events = List.of(event(Map.of(), 1));
        assertEquals(List.of(kept), headersOf(AddedHeaders.to(events, kept, WRITER, PARSER)));
        assertEquals(
                List.of(Map.of("tracestate", "a=1", Headers.SENDER, "jwt:ada")),
                headersOf(AddedHeaders.to(events, kept, APPENDER, PARSER)));
    }

    @Test
    void theSenderCountsTowardsTheSizeOfAnEventAndOfABatch() {
        NewEvent largest = NewEvent.json(new byte[Limits.DEFAULT.eventBytesMax()]);
        assertEquals(
                Problem.Kind.TOO_LARGE,
                assertThrows(Problem.class, () -> AddedHeaders.to(List.of(largest), null, APPENDER, PARSER))
                        .kind());
        List<NewEvent> full =
                Collections.nCopies(Limits.DEFAULT.bodyBytesMax() / 1_024, NewEvent.json(new byte[1_024]));
        assertEquals(
                Problem.Kind.TOO_LARGE,
                assertThrows(Problem.class, () -> AddedHeaders.to(full, null, APPENDER, PARSER))
                        .kind());
        List<NewEvent> part = full.subList(0, Limits.PART_BYTES_MAX / 1_024);
        assertEquals(part, AddedHeaders.toPart(part, WRITER, PARSER));
        assertThrows(Problem.class, () -> AddedHeaders.toPart(part, APPENDER, PARSER));
    }

    @Test
    void anImportKeepsItsSenders() {
        List<NewEvent> events = List.of(imported(event(Map.of(Headers.SENDER, "jwt:boss"), 1)));
        assertEquals(headersOf(events), headersOf(AddedHeaders.to(events, null, WRITER, PARSER)));
    }

    @Test
    void anAppenderNeitherImportsNorFinishesNorSetsALifetime() {
        NewEvent plain = event(Map.of(), 1);
        Map<String, Consumer<Sender>> requests = Map.of(
                "an import needs the right 'admin'", sender -> sender.check(List.of(imported(plain)), Map.of()),
                "finishing a stream needs the right 'write'",
                        sender -> sender.check(List.of(plain, Finish.event("done")), Map.of()),
                "setting a lifetime needs the right 'write'",
                        sender -> sender.check(List.of(), Map.of(Setting.EXPIRE_AFTER, 1_000L)));
        requests.forEach((refusal, request) -> {
            request.accept(WRITER);
            Problem refused = assertThrows(Problem.class, () -> request.accept(APPENDER));
            assertEquals(Problem.Kind.FORBIDDEN, refused.kind());
            assertTrue(refused.getMessage().contains(refusal), refused.getMessage());
        });
        APPENDER.check(List.of(plain), Map.of());
    }

    @Test
    void onlyAnAppenderHasProducersOfItsOwn() {
        Producer sent = new Producer("p", 0, 0);
        assertEquals(sent, own(WRITER, sent));
        assertEquals(own(APPENDER, sent), own(new Sender("jwt:ada", true), sent));
        assertEquals(
                3,
                Stream.of(sent, own(APPENDER, sent), own(new Sender("jwt:eve", true), sent))
                        .distinct()
                        .count());
    }

    private static Producer own(Sender sender, Producer sent) {
        return sender.request(sent, BodyHash.of(), "").producer();
    }
}

package dev.tidemark.adopt;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.event.FakeClock;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.Adoption;
import dev.tidemark.event.settings.Setting;
import dev.tidemark.event.settings.Units;
import dev.tidemark.livelog.SourceLink;
import dev.tidemark.livelog.SourceTrim;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.reflect.Proxy;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The trims that another program's key gets. Its archive reaches to {@code at(50)}. */
class KeyTrimmerTest {

    private final FakeClock clock = FakeClock.atStart();
    private final List<SourceTrim> requests = new ArrayList<>();
    private final Queue<Promise<SourceTrim.Outcome>> replies = new ArrayDeque<>();
    private final List<Object> removedGroups = new ArrayList<>();
    private Position safe = Position.MAX;
    private final KeyTrimmer trimmer = new KeyTrimmer(stream -> safe, clock);

    private final SourceLink link = (SourceLink) Proxy.newProxyInstance(
            getClass().getClassLoader(), new Class<?>[] {SourceLink.class}, (proxy, method, with) -> {
                if (method.getName().equals("removeGroup")) {
                    removedGroups.add(with[1]);
                    return Future.succeededFuture();
                }
                requests.add((SourceTrim) with[1]);
                Promise<SourceTrim.Outcome> reply = Promise.promise();
                replies.add(reply);
                return reply.future();
            });

    private static Position at(long ms) {
        return ms == 0 ? Position.ZERO : new Position(1_718_000_000_000L + ms, 0);
    }

    private static AdoptedStream stream(boolean hold, Long events, Long bytes, Long ageMs) {
        Map<Setting, Long> window = Map.of(
                Setting.LIVE_MAX_EVENTS, Objects.requireNonNullElse(events, Units.NONE),
                Setting.LIVE_MAX_BYTES, Objects.requireNonNullElse(bytes, Units.NONE),
                Setting.LIVE_MAX_AGE, Objects.requireNonNullElse(ageMs, Units.NONE));
        AdoptedStream stream = new AdoptedStream(
                new FakeAdoptedWriter().create("orders", window),
                new Adoption("shop", "orders", hold, true, List.of("audit"), 9),
                Origin.NAMED);
        stream.knowsTooLarge = true;
        stream.archived(at(50));
        return stream;
    }

    private static AdoptedStream held() {
        return stream(true, null, null, null);
    }

    private void reply(boolean isGrouped, boolean hasMore, String blockingGroup) {
        replies.remove().complete(new SourceTrim.Outcome(isGrouped, 7, hasMore, at(50), blockingGroup, List.of()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # safe mark | first entry that is too large | trimmed up to; 0 for no trim | checked again
            99 |  0 | 50 | false
            30 |  0 | 30 | true
             0 |  0 |  0 | true
            99 | 20 | 20 | false
            10 | 20 | 10 | true
            """)
    void nothingIsTrimmedThatTheArchiveOrTheTierLacks(long safeMs, long tooLargeMs, long trimmedMs, boolean isLeft) {
        AdoptedStream stream = held();
        safe = at(safeMs);
        if (tooLargeMs > 0) {
            stream.tooLarge.add(at(tooLargeMs));
        }

        trimmer.trim(stream, link);
        if (trimmedMs > 0) {
            reply(true, false, "");
        }

        assertEquals(
                trimmedMs > 0 ? List.of(at(trimmedMs)) : List.of(),
                requests.stream().map(SourceTrim::watermark).toList());
        assertEquals(isLeft, trimmer.left().contains(stream));
    }

    @ParameterizedTest
    @ValueSource(strings = {"nothing is archived", "removed", "large entries are unknown", "no window"})
    void someStreamsGetNoTrim(String reason) {
        AdoptedStream stream = stream(!reason.equals("no window"), null, null, null);
        stream.watermark = reason.equals("nothing is archived") ? Position.ZERO : at(50);
        stream.removed = reason.equals("removed");
        stream.knowsTooLarge = !reason.startsWith("large");

        trimmer.trim(stream, link);

        assertEquals(List.of(), requests);
        assertEquals(List.of(), removedGroups);
        assertEquals(reason.startsWith("large"), trimmer.left().contains(stream));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # live_max_events | live_max_bytes | live_max_age | bytes of an entry | entries kept | entries of a step
            100 |       |      |     10 | 100 | 1000
            100 |   500 |      |     10 |  50 | 1000
             20 | 99999 |      |   2048 |  20 |  512
                |   500 |      | 500000 |   1 |   10
            100 |       | 5000 |     10 | 100 | 1000
            """)
    void aTrimKeepsTheWindow(Long events, Long bytes, Long ageMs, int entryBytes, long kept, int step) {
        AdoptedStream stream = stream(false, events, bytes, ageMs);
        // The model adds 8 bytes of JSON.
        stream.read(List.of(new ModelKey(true).add(at(1), "x".repeat(entryBytes - 8))));

        trimmer.trim(stream, link);
        reply(true, false, "");

        Position from = ageMs == null ? Position.ZERO : new Position(clock.wallMs() - ageMs, 0);
        assertEquals(
                List.of(new SourceTrim(stream.group(), true, at(50), from, kept, step, true, List.of("audit"), 9)),
                requests);
        assertEquals(List.of(stream), trimmer.left());
    }

    @Test
    void idsThatAreNoTimesHaveNoAge() {
        AdoptedStream stream = stream(false, null, null, 5_000L);
        stream.watermark = new Position(50, 0);

        trimmer.trim(stream, link);

        assertEquals(Position.ZERO, requests.get(0).keepFrom());
    }

    @Test
    void oneTrimRunsAtATimeAndGoesOnWhileThereIsMore() {
        AdoptedStream stream = held();
        trimmer.trim(stream, link);
        trimmer.trim(stream, link);
        assertEquals(1, requests.size());

        reply(true, false, "");
        reply(true, true, "");
        reply(true, false, "slow");

        assertEquals(
                List.of(true, false, false),
                requests.stream().map(SourceTrim::createGroup).toList());
        assertEquals(-21, stream.metrics.shown().length());
        assertEquals("slow", stream.metrics.shown().blockingGroup());

        stream.adoption = new Adoption("shop", "orders");
        trimmer.trim(stream, link);
        trimmer.trim(stream, link);
        assertEquals(List.of(stream.group()), removedGroups);
        assertEquals("", stream.metrics.shown().blockingGroup());
    }

    @Test
    void aTrimThatFailsWaitsForTheNextCheck() {
        AdoptedStream stream = held();
        trimmer.trim(stream, link);
        trimmer.trim(stream, link);

        replies.remove().fail("NOPERM");

        assertEquals(List.of(1, List.of(stream)), List.of(requests.size(), trimmer.left()));
        assertTrue(stream.metrics.shown().trimTrouble().endsWith("NOPERM"));
        trimmer.trim(stream, link);
        reply(true, false, "");
        assertEquals("", stream.metrics.shown().trimTrouble());
    }

    @Test
    void aKeyWithoutOurGroupMayBeAnotherKey() {
        AdoptedStream stream = held();
        stream.needsFullPoll = false;
        trimmer.trim(stream, link);

        reply(false, true, "");

        assertEquals(List.of(1, List.of(stream)), List.of(requests.size(), trimmer.left()));
        assertTrue(stream.needsFullPoll);
        assertFalse(stream.grouped);
    }
}

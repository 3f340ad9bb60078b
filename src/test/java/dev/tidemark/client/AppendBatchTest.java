package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.client.AppendCall.Kind;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AppendBatchTest {

    /** @param text the call's kind, events and bytes, and then perhaps "key" or "condition" */
    private static AppendCall call(String text) {
        String[] words = text.strip().split(" +", -1);
        AppendCall call = new AppendCall(
                Kind.valueOf(words[0]),
                "text/plain",
                new byte[Integer.parseInt(words[2])],
                Integer.parseInt(words[1]),
                text.contains("condition") ? Expect.empty() : Expect.anything());
        return text.contains("key") ? call.withKey("a") : call;
    }

    private static AppendBatch batch(String calls, int lineBytesMax) {
        List<AppendCall> all =
                Stream.of(calls.split(";", -1)).map(AppendBatchTest::call).toList();
        AppendBatch batch = new AppendBatch(all.get(0));
        var unused = all.stream().skip(1).allMatch(call -> batch.takes(call, lineBytesMax));
        return batch;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # calls | bytes that the line carries | calls, events and bytes of the batch | may share a request
            EVENTS 600 10; EVENTS 400 10; EVENTS 1 10       |      99 | 2 | 1000 |     20 | true
            EVENTS 1001 10                                  |      99 | 1 | 1001 |     10 | false
            EVENTS 1 60; EVENTS 1 39; EVENTS 1 1            |      99 | 2 |    2 |     99 | true
            EVENTS 1 524287; EVENTS 1 1; EVENTS 1 1         | 9999999 | 2 |    2 | 524288 | false
            EVENTS 1 65535; EVENTS 1 1                      | 9999999 | 2 |    2 |  65536 | true
            TIMED_EVENTS 1 1; EVENTS 31 1; EVENTS 1 1       |      99 | 2 |   32 |      2 | true
            EVENTS 1 1; TIMED_EVENTS 1 1; EVENTS 31 1       |      99 | 2 |    2 |      2 | true
            EVENTS 1 1; EVENTS 31 1; TIMED_EVENTS 1 1       |      99 | 2 |   32 |      2 | true
            EVENTS 1 1 key; EVENTS 1 1                      |      99 | 1 |    1 |     23 | true
            EVENTS 1 1 key; EVENTS 1 1 key; EVENTS 2 1 key  |      99 | 2 |    2 |     46 | true
            EVENTS 2 1 key; EVENTS 1 1 key                  |      99 | 1 |    2 |      1 | false
            EVENTS 1 1; EVENTS 1 1 key                      |      99 | 1 |    1 |      1 | true
            EVENTS 1 1 condition; EVENTS 1 1                |      99 | 1 |    1 |      1 | false
            EVENTS 1 1; EVENTS 1 1 condition                |      99 | 1 |    1 |      1 | true
            EVENTS 1 1; FINISH 1 1                          |      99 | 1 |    1 |      1 | true
            BODY 1 1; EVENTS 1 1                            |      99 | 1 |    1 |      1 | true
            """)
    void callsJoinWithinTheLimits(String calls, int lineBytesMax, int joined, int events, int bytes, boolean mayShare) {
        AppendBatch batch = batch(calls, lineBytesMax);

        assertEquals(
                List.of(joined, events, bytes, mayShare, true),
                List.of(batch.calls.size(), batch.events(), batch.bytes(), batch.mayShare(), batch.isAwaited()));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # status | problem; empty for a proxy | stored | bytes of each call | is split
            400 | bad_body    | no      |    1 | true
            400 | bad_body    | unknown |    1 | true
            422 | other       | unknown |    1 | false
            403 | forbidden   | no      |    1 | false
            413 |             |         |    1 | true
            408 |             |         |    1 | false
            408 |             |         | 4096 | true
            """)
    void aBatchIsSplitOnlyIfItsHalvesMayPassAndAreNotStored(
            int status, String problem, String stored, int bytes, boolean isSplit) {
        String body = problem == null
                ? "a proxy's page"
                : "{\"type\":\"urn:tidemark:problem:%s\",\"stored\":\"%s\"}".formatted(problem, stored);
        AppendBatch batch = batch("EVENTS 1 " + bytes + ("; EVENTS 1 " + bytes).repeat(3), 1 << 20);

        assertEquals(isSplit, batch.splitsAt(TidemarkException.ofResponse(status, 0, body.getBytes(UTF_8))));

        assertEquals(
                List.of(false, isSplit, false, isSplit),
                batch.calls.stream().map(call -> call.endsBatch).toList());
    }

    @ParameterizedTest
    @CsvSource({"409, body_changed, true", "400, bad_body, true", "403, forbidden, false"})
    void callsWithKeysAreAlsoSplitIfOneKeyHasAnotherBody(int status, String problem, boolean isSplit) {
        String body = "{\"type\":\"urn:tidemark:problem:%s\",\"stored\":\"unknown\"}".formatted(problem);
        AppendBatch batch = batch("EVENTS 1 1 key; EVENTS 1 1 key", 99);
        assertEquals(isSplit, batch.splitsAt(TidemarkException.ofResponse(status, 0, body.getBytes(UTF_8))));
    }

    @ParameterizedTest
    @CsvSource({"EVENTS 1 1 key, 1, 0", "EVENTS 1 1, 0, 1"})
    void aDuplicateCountsAsAnEventOnlyForACallWithOneKey(String call, int count, int duplicates) {
        AppendBatch batch = batch(call, 99);
        batch.stored(new Acknowledgement(new Appended(0, "EVT1", "EVT1", "c", true, 1), List.of(), Set.of(), ""));
        assertEquals(new Appended(count, "EVT1", "EVT1", "c", true, duplicates), batch.first.appended);
    }
}

package dev.tidemark.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.client.TidemarkException.Stored;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FailedBatchesTest {
    private final FailedBatches failed = new FailedBatches();

    private AppendBatch fail(int status, String problem, String stored) {
        AppendBatch batch = new AppendBatch(AppendCall.of(List.of(NewEvent.json("1")), Expect.anything()));
        String body = "{\"type\":\"urn:tidemark:problem:%s\",\"stored\":\"%s\"}".formatted(problem, stored);
        failed.add(batch, TidemarkException.ofResponse(status, 0, body.getBytes(UTF_8)));
        return batch;
    }

    @ParameterizedTest
    @CsvSource({
        "400, bad_body, no, false, false",
        "400, bad_body, unknown, true, true",
        "503, unavailable, no, true, false"
    })
    void onlyABodyThatCanNeverBeStoredIsForgotten(
            int status, String problem, String stored, boolean isKept, boolean mayBeStored) {
        AppendBatch batch = fail(status, problem, stored);
        assertEquals(
                List.of(isKept, mayBeStored, mayBeStored),
                List.of(!failed.isEmpty(), failed.mayHaveUsedNumber(), batch.first.mayBeStored));
    }

    @Test
    void aUsedNumberPutsAllOtherBatchesInDoubtUntilOneIsFound() {
        AppendBatch earlier = fail(503, "unavailable", "no");
        AppendBatch refused = fail(503, "unavailable", "no");
        assertSame(earlier, failed.otherThan(refused));
        assertTrue(earlier.first.mayBeStored && !refused.first.mayBeStored);
        failed.settle();
        assertTrue(failed.isEmpty());
        assertFalse(earlier.first.mayBeStored || failed.mayHaveUsedNumber());
    }

    @Test
    void aNumberThatIsGivenUpFailsOnlyTheCallsThatItMayHaveStored() {
        AppendBatch doubted = fail(503, "unavailable", "unknown");
        AppendBatch refused = fail(503, "unavailable", "no");
        failed.giveUp();
        assertEquals(Stored.UNKNOWN, ((TidemarkException) doubted.first.failure).stored());
        assertNull(refused.first.failure);
        assertTrue(failed.isEmpty());
    }
}

package dev.tidemark.tier;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The tier on a bucket that differs from S3, is slow, or lacks rights. */
class OddBucketIT extends TierStoreContract {
    private FakeBucket bucket;

    @BeforeEach
    void start() throws IOException {
        bucket = new FakeBucket();
    }

    @AfterEach
    void stop() {
        bucket.close();
    }

    @Override
    ObjectStore create() {
        return StoreUrl.parse(bucket.url()).open();
    }

    @ParameterizedTest
    @CsvSource({
        "PUT, put (s3:PutObject), false",
        "GET, get (s3:GetObject), false",
        "LIST, list (s3:ListBucket), false",
        "DELETE, delete (s3:DeleteObject), true"
    })
    void theTrialNamesARefusedRequest(String kind, String named, boolean usable) throws IOException {
        bucket.refused.add(kind);
        assertEquals(new StoreProbe(List.of(named + ": 403 AccessDenied"), usable), StoreProbe.of(create(), "id", dir));
    }

    @Test
    void theTrialNamesAStoreWithoutRanges() throws IOException {
        bucket.ignoresRanges = true;
        assertEquals(
                new StoreProbe(List.of("get of a range: it gives the whole object"), false),
                StoreProbe.of(create(), "id", dir));
    }

    @Test
    void theTrialSaysNothingOfAStoreThatIsAway() {
        bucket.close();
        assertThrows(IOException.class, () -> StoreProbe.of(create(), "id", dir));
    }

    /** More than the buffers of two sockets take. */
    private Path large() throws IOException {
        return Files.write(dir.resolve("large"), new byte[32 << 20]);
    }

    @Test
    void anUploadThatMovesMayTakeLongerThanASilentOne() throws IOException {
        // The 128 pieces take longer than the silence that is allowed.
        bucket.pieceDelay = Duration.ofMillis(30);
        new S3Store(StoreUrl.parse(bucket.url()), Duration.ofSeconds(3)).put("large", large());
        assertEquals(32 << 20, bucket.objects.get("large").length);
    }

    @Test
    @Timeout(value = Waiting.TEST_DEADLINE_S, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void anUploadThatTheStoreDoesNotTakeFails() throws IOException {
        bucket.hangs = (kind, name) -> true;
        ObjectStore store = new S3Store(StoreUrl.parse(bucket.url()), Duration.ofMillis(200));
        Path large = large();
        IOException failure = assertThrows(IOException.class, () -> store.put("large", large));
        assertTrue(failure.getMessage().contains("it has taken nothing"), failure::getMessage);
    }

    /** The store would wait for a day on other requests. */
    @ParameterizedTest
    @ValueSource(strings = {"PUT", "LIST"})
    @Timeout(value = Waiting.TEST_DEADLINE_S, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aHangingRequestForTheOwnersIsRepeated(String hanging) throws IOException {
        ObjectStore store = new S3Store(StoreUrl.parse(bucket.url()), Duration.ofDays(1));
        AtomicBoolean hasHung = new AtomicBoolean();
        bucket.hangs = (kind, name) -> kind.equals(hanging) && !hasHung.getAndSet(true);

        store.putText("owner/claim", "text", dir.resolve("scratch"));

        assertEquals(List.of(new ObjectStore.Stored("owner/claim", 4)), store.list("owner/"));
        assertTrue(hasHung.get());
    }

    @Test
    void anEndpointNeedsNoRegion() throws IOException {
        assertEquals(
                List.of(),
                StoreUrl.parse(bucket.url().replace("region=us-east-1&", ""))
                        .open()
                        .list(""));
    }

    @Test
    @Timeout(value = Waiting.TEST_DEADLINE_S, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void aListingOfTheOwnersThatStallsInItsBodyIsRepeated() throws IOException {
        ObjectStore store = new S3Store(StoreUrl.parse(bucket.url()), Duration.ofDays(1));
        store.putText("owner/claim", "text", dir.resolve("scratch"));
        bucket.stallsInAListing.set(true);

        assertEquals(List.of(new ObjectStore.Stored("owner/claim", 4)), store.list("owner/"));
        assertFalse(bucket.stallsInAListing.get());
    }
}

package dev.tidemark.simulation;

import static dev.tidemark.simulation.Plan.Kind.CLUSTER;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A node joins only if its {@code streams.defaults} remove no more than the cluster's, or do so on purpose. */
class DefaultLimitsScriptsTest {
    private static final String REVISION = "cluster.defaults_revision";

    private static void assertRefused(ShardScene s, String setting, String value, int nextRevision) throws IOException {
        s.settings.put(setting, value);
        String refusal = s.site.tryStart();
        assertTrue(refusal.startsWith(setting) && refusal.contains(REVISION + " to " + nextRevision), refusal);
    }

    private static void assertAdmitted(ShardScene s, String setting, String value) throws IOException {
        s.settings.put(setting, value);
        assertEquals("", s.site.tryStart());
        s.site.killAll();
    }

    @ParameterizedTest
    @CsvSource({"archive_max_age, 2d, 30d", "archive_max_bytes, 1MiB, 1GiB"})
    void aLimitIsLoweredOnlyWithALaterRevision(String limit, String low, String high) throws Exception {
        String setting = "streams.defaults." + limit;
        ShardScene.play(CLUSTER, ShardScene.FOLDERS, s -> {
            s.archive("s", "one");
            assertRefused(s, setting, high, 1);
            s.site.killAll();
            s.emptyRedis();
            assertRefused(s, setting, high, 1);

            s.settings.put(REVISION, "1");
            assertAdmitted(s, setting, low);
            assertAdmitted(s, setting, low);

            // A node that hasn't got the change yet restarts, and doesn't undo it.
            s.settings.remove(REVISION);
            assertAdmitted(s, setting, "none");
            s.settings.put(REVISION, "1");
            assertAdmitted(s, setting, low);

            // A higher limit needs no revision, and holds from then on.
            assertAdmitted(s, setting, high);
            assertRefused(s, setting, low, 2);
        });
    }
}

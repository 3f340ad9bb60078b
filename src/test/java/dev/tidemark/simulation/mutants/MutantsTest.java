package dev.tidemark.simulation.mutants;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Finds an outdated patch with the change that outdates it. {@link Mutants} runs the patches. */
class MutantsTest {
    private static final Patch SKIPS_THE_SYNC = new Patch("skips-the-sync", """
            @@ -7,4 +7,3 @@
             // First the disk.
             append(events, 2);
            -sync();
             trim();
            """);

    @ParameterizedTest
    @MethodSource("dev.tidemark.simulation.mutants.Patch#names")
    void aPatchFitsTheSourceAndNamesATest(String name) throws Exception {
        Patch patch = Patch.read(name);
        patch.apply();
        patch.catchers();
    }

    @Test
    void aRewordedCommentOrAnotherLayoutBreaksNoPatch() {
        String source = """
                /**
                 * New words.
                 */
                int bytes = count
                        * size;
                append(
                        events, 2);
                // Another comment.
                sync();

                /* And one more. */
                trim();
                done();
                """;
        assertEquals("int bytes = count * size; append(events, 2); trim(); done();", patched(source));
    }

    @Test
    void twoMatchesAreRefused() {
        String place = "append(events, 2);\nsync();\ntrim();\n";
        String refusal =
                assertThrows(AssertionError.class, () -> patched(place + place)).getMessage();
        assertTrue(refusal.startsWith("skips-the-sync fits several places"), refusal);
    }

    @Test
    void changedCodeIsRefused() {
        String refusal = assertThrows(AssertionError.class, () -> patched("append(events, 3);\nsync();\ntrim();\n"))
                .getMessage();
        assertTrue(refusal.startsWith("skips-the-sync expects these lines"), refusal);
    }

    @Test
    void aPatchNamesSeveralTestsWithTheWordsOfTheirFailures() throws Exception {
        Patch patch = new Patch(
                "two", "Test: MutantsTest#twoMatchesAreRefused\nTest: MutantsTest#changedCodeIsRefused is lost\n");
        assertEquals(
                List.of("twoMatchesAreRefused/", "changedCodeIsRefused/is lost"),
                patch.catchers().stream()
                        .map(one -> one.test().getName() + "/" + one.words())
                        .toList());

        Throwable failure = new AssertionError("seed 3", new IllegalStateException("event 7 is lost"));
        assertTrue(Mutants.says(failure, "is lost"));
        assertFalse(Mutants.says(failure, "twice"));
    }

    private static String patched(String source) {
        return SKIPS_THE_SYNC
                .apply(SKIPS_THE_SYNC.text(), source)
                .replaceAll("\\s+", " ")
                .strip();
    }
}

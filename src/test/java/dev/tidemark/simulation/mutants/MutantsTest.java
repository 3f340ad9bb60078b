package dev.tidemark.simulation.mutants;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Finds an outdated patch with the change that outdates it. {@link Mutants} runs the patches. */
class MutantsTest {
    @ParameterizedTest
    @MethodSource("dev.tidemark.simulation.mutants.Patch#names")
    void aPatchFitsTheSourceAndNamesATest(String name) throws Exception {
        Patch patch = Patch.read(name);
        patch.apply();
        patch.test();
    }
}

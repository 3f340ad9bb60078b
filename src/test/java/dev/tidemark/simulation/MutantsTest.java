package dev.tidemark.simulation;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.tidemark.archive.data.Disk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Finds an outdated patch with the change that outdates it. {@code .ci/mutants} runs the patches. */
class MutantsTest {
    @Test
    void eachPatchFitsTheSource() throws IOException {
        List<Path> patches = Disk.entries(Path.of("src/test/mutants"));
        assertFalse(patches.isEmpty());
        for (Path patch : patches) {
            String[] files = Files.readString(patch).split("(?m)^--- a/(?=src/main/)", -1);
            assertTrue(files.length > 1, patch + " changes nothing in src/main");
            for (String file : List.of(files).subList(1, files.length)) {
                String source = Files.readString(Path.of(file.substring(0, file.indexOf('\n'))));
                Stream.of(file.split("(?m)^@@.*\n", -1))
                        .skip(1)
                        .map(MutantsTest::before)
                        .forEach(
                                lines -> assertTrue(source.contains(lines), patch + " expects these lines:\n" + lines));
            }
        }
    }

    private static String before(String hunk) {
        return hunk.lines()
                .filter(line -> line.startsWith(" ") || line.startsWith("-"))
                .map(line -> line.substring(1))
                .collect(Collectors.joining("\n"));
    }
}

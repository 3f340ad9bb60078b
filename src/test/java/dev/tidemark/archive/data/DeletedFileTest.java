package dev.tidemark.archive.data;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.Generation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeletedFileTest {
    @TempDir
    Path directory;

    private static Set<Generation> range(long first, long last) {
        return LongStream.rangeClosed(first, last).mapToObj(Generation::new).collect(Collectors.toSet());
    }

    @Test
    void onlyTheOldestDeletionsAreForgotten() {
        DeletedFile file = new DeletedFile(directory.resolve("deleted"), Disk.REAL, 3);
        assertEquals(Set.of(), file.among(range(1, 9)));
        LongStream.rangeClosed(1, 7).forEach(number -> file.add(List.of(number)));
        assertEquals(range(4, 7), file.among(range(1, 9)));
        assertEquals(List.of(4L, 5L, 6L, 7L), file.last(9));
        assertEquals(List.of(6L, 7L), file.last(2));
        assertEquals(List.of(7L), file.last(1));
    }

    @Test
    void aTornWriteHidesNoLaterDeletion() throws IOException {
        DeletedFile file = new DeletedFile(directory.resolve("deleted"), Disk.REAL, 100);
        file.add(List.of(1L, 2L));
        Files.write(directory.resolve("deleted"), new byte[11], StandardOpenOption.APPEND);
        assertEquals(range(1, 2), file.among(range(1, 9)));
        file.add(List.of(3L, 4L));
        assertEquals(range(1, 4), file.among(range(1, 9)));
    }
}

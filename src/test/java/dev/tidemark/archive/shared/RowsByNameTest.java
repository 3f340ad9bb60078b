package dev.tidemark.archive.shared;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.tidemark.event.id.Problem;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class RowsByNameTest {
    private final RowsByName rows = new RowsByName();

    private static Row row(String name) {
        return new Row(new EntryHeader(EntryHeader.Kind.STREAM, name, 1, 0, 0, "", "", Summary.EMPTY.encode()));
    }

    private List<String> namesFrom(String first) {
        List<String> names = new ArrayList<>();
        rows.namesFrom(first).forEachRemaining(names::add);
        return names;
    }

    @Test
    void findsRowsAtOnceAndListsThemOnlyWhenSorted() {
        Row b = row("b");
        List.of(row("c"), b, row("a")).forEach(row -> assertNull(rows.put(row)));
        assertSame(b, rows.find("b"));
        assertEquals(
                Problem.Kind.UNAVAILABLE,
                assertThrows(Problem.class, () -> namesFrom("")).kind());
        rows.sort();
        assertEquals(List.of("b", "c"), namesFrom("b"));
    }

    @Test
    void theOrderHasAllChangesThatCameWhileItWasMade() {
        Random random = new Random(1);
        TreeMap<String, Row> expected = new TreeMap<>();
        for (int i = 0; i < 50_000; i++) {
            change(random, expected);
        }
        CompletableFuture<Void> sorted = CompletableFuture.runAsync(rows::sort);
        while (!sorted.isDone()) {
            change(random, expected);
        }
        sorted.join();
        assertEquals(List.copyOf(expected.keySet()), namesFrom(""));
    }

    private void change(Random random, Map<String, Row> expected) {
        String name = "s" + random.nextInt(50_000);
        Row before = expected.remove(name);
        if (before == null) {
            expected.put(name, row(name));
            assertNull(rows.put(expected.get(name)));
        } else {
            rows.remove(before);
        }
    }
}

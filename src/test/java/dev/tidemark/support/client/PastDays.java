package dev.tidemark.support.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.settings.FileBounds;
import dev.tidemark.support.Waiting;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;

/** Gives a slow device a history, by imports with past ids. */
public final class PastDays {
    private static final long DAY_MS = FileBounds.DAY_MS;

    private final long midnightMs = System.currentTimeMillis() / DAY_MS * DAY_MS;
    private final int eventsADay;
    private final int numbers;

    public PastDays(int eventsADay) {
        this(eventsADay, 8);
    }

    /** @param numbers the random numbers in an event, of which each takes about 5 bytes on disk */
    public PastDays(int eventsADay, int numbers) {
        this.eventsADay = eventsADay;
        this.numbers = numbers;
    }

    /** Archives the days from {@code from} days ago until {@code to} days ago, and returns the ids. */
    public List<String> archive(Api api, String stream, int from, int to) {
        List<String> ids = new ArrayList<>();
        StringBuilder lines = new StringBuilder();
        for (int ago = from; ago > to; ago--) {
            Random random = new Random(ago);
            for (int i = 0; i < eventsADay; i++) {
                String id = EventId.of(new Position(midnightMs - ago * DAY_MS + i * DAY_MS / eventsADay, 0))
                        .toString();
                ids.add(id);
                lines.append("{\"id\":\"%s\",\"data\":%s}\n"
                        .formatted(id, random.ints(numbers).boxed().toList()));
            }
        }
        Api.Answer imported = api.append(
                stream,
                "application/vnd.tidemark.events+ndjson",
                lines.toString().getBytes(StandardCharsets.UTF_8));
        assertEquals(201, imported.status(), imported::text);
        // A cluster's fold waits only some seconds for the upload, and each day may be a segment.
        Api.Answer folded = Waiting.await().until(() -> api.fold(stream), answer -> answer.status() != 503);
        assertEquals(200, folded.status(), folded::text);
        return ids;
    }

    /** A stream's roll files in a data directory, oldest first. */
    public static List<Path> rollFiles(Path data, String stream) throws IOException {
        try (Stream<Path> all = Files.walk(data.resolve("archive").resolve(stream))) {
            return all.filter(file -> file.toString().endsWith(".cq4")).sorted().toList();
        }
    }
}

package dev.tidemark.loadtest;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/**
 * The events of a load: JSON objects that all differ. They are sent in their order, and then again. So an event recurs as late as it
 * can, and never inside a batch, where a compressor would find it. Any thread.
 */
public final class Events {
    public static final String RANDOM = "random";

    /** The real ones are read from files with these names. */
    public static final List<String> NAMES = List.of("quakes", "flights", RANDOM);

    /** The largest batch, and so the fewest events that a file may have. */
    public static final int BATCH_MAX = 1_000;

    private static final int FILE_BYTES_MAX = 16 << 20;

    /** About so many different batches are prepared, unless one pass over the events gives more. */
    private static final int BATCHES = 32;

    private static final int RANDOM_EVENTS = 20_000;

    /** The mean size of a quake. */
    private static final int RANDOM_BYTES = 221;

    private static final long RANDOM_SEED = 1;

    private final String name;
    private final List<String> all;

    private Events(String name, List<String> all) {
        this.name = name;
        this.all = all;
    }

    /**
     * Reads {@code name.ndjson} from a directory, or makes the random events.
     *
     * @throws IOException if the file is missing, has more than 16 MiB, or has too few different JSON objects
     */
    public static Events named(String name, Path directory) throws IOException {
        if (name.equals(RANDOM)) {
            return random();
        }
        Path file = directory.resolve(name + ".ndjson");
        if (!Files.isRegularFile(file)) {
            throw new IOException(
                    file + " isn't there. With Node and npm, `node loadtest/samples/fetch.mjs " + directory
                            + "` makes it. --samples names another directory, and --payloads random needs no file.");
        }
        if (Files.size(file) > FILE_BYTES_MAX) {
            throw new IOException(
                    file + " has " + Files.size(file) + " bytes; at most " + FILE_BYTES_MAX + " are allowed");
        }
        List<String> lines = Files.readAllLines(file);
        for (int i = 0; i < lines.size(); i++) {
            if (!lines.get(i).startsWith("{\"") || !lines.get(i).endsWith("}")) {
                throw new IOException(
                        "line " + (i + 1) + " of " + file + " must be a JSON object that begins with {\"");
            }
        }
        List<String> different = lines.stream().distinct().toList();
        if (different.size() < BATCH_MAX) {
            throw new IOException(
                    file + " has " + different.size() + " different events; at least " + BATCH_MAX + " are needed");
        }
        return new Events(name, different);
    }

    /** Strings of all the printable ASCII characters that need no escape. A byte then holds 6.5 bits, so no compressor gets below 0.8. */
    private static Events random() {
        Random random = new Random(RANDOM_SEED);
        List<String> all = new ArrayList<>();
        while (all.size() < RANDOM_EVENTS) {
            StringBuilder event = new StringBuilder("{\"r\":\"");
            while (event.length() < RANDOM_BYTES - "\"}".length()) {
                char next = (char) random.nextInt(' ', '~' + 1);
                if (next != '"' && next != '\\') {
                    event.append(next);
                }
            }
            all.add(event + "\"}");
        }
        return new Events(RANDOM, all);
    }

    public String name() {
        return name;
    }

    /** The number of different events. */
    public int count() {
        return all.size();
    }

    /** No event is shorter, so a reader that counts events may skip so many bytes. */
    public int bytesMin() {
        return all.stream().mapToInt(String::length).min().orElseThrow();
    }

    public double bytesMean() {
        return all.stream().mapToInt(event -> bytes(event).length).average().orElseThrow();
    }

    /** The event at a place of the endless sequence. */
    public String at(long place) {
        return all.get((int) (place % all.size()));
    }

    /** The event at a place, with that place as its {@link Numbered number}. */
    public byte[] numbered(long place) {
        return bytes(Numbered.event(at(place), place));
    }

    /**
     * Batches that all differ. Each goes on where the one before it ended, and the last one ends near the last event.
     *
     * @param size 1 to {@link #BATCH_MAX}
     */
    public Ring<List<String>> batches(int size) {
        if (size < 1 || size > BATCH_MAX) {
            throw new IllegalArgumentException("a batch of " + size + " events; allowed are 1 to " + BATCH_MAX);
        }
        int passes = Math.max(1, BATCHES * size / all.size());
        List<List<String>> batches = new ArrayList<>();
        int first = 0;
        do {
            batches.add(IntStream.range(first, first + size).mapToObj(this::at).toList());
            first += size;
        } while (first % all.size() != 0 && first + size <= passes * all.size());
        return new Ring<>(batches);
    }

    /** The batches as NDJSON. */
    public Ring<byte[]> lines(int size) {
        return batches(size).map(batch -> bytes(String.join("\n", batch) + "\n"));
    }

    /** The batches as HTTP requests that append them: a single event as JSON, and more as NDJSON. */
    public Ring<byte[]> appends(String path, int size) {
        return size == 1
                ? batches(1).map(one -> Http.request("POST", path, "application/json", bytes(one.get(0))))
                : lines(size).map(lines -> Http.request("POST", path, "application/x-ndjson", lines));
    }

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}

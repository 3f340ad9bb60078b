package dev.tidemark.simulation;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.data.DataDirectory;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.livelog.FakeLiveLog;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the texts like {@code <<name>>} in Redis, in the tier and in all files, also inside compressed blocks. */
final class Remains {
    private static final Pattern MARK = Pattern.compile("<<[\\w-]+>>");
    /** Stands before the payload of the source in a collection's copy. */
    private static final String IN_COPY = "\"data\":\"";
    /** Roll files are sparse, and mostly zeros. Such pages are skipped. */
    private static final byte[] ZEROS = new byte[4 << 10];
    /** A file's content ends before so many empty pages. */
    private static final int EMPTY_PAGES_MAX = 64;

    /** A text as an event's own payload, or within a collection's copy. */
    record Mark(String text, boolean isCopy) {
        /** Null if the payload has no such text. */
        static Mark in(String payload, boolean isCopy) {
            Matcher mark = MARK.matcher(payload);
            return mark.find() ? new Mark(mark.group(), isCopy) : null;
        }

        @Override
        public String toString() {
            return (isCopy ? "the copy of " : "") + text.replaceFirst("-\\w{20,}", "");
        }
    }

    /** Each text with a place that has it. */
    final Map<String, String> found = new TreeMap<>();

    private final Map<Mark, Set<String>> places = new LinkedHashMap<>();

    static Map<String, String> in(World world, Site site) throws IOException {
        return everywhere(world, site).found;
    }

    /** All places that have a text: files, names of objects, and {@code Redis}. */
    static Set<String> placesOf(String text, World world, Site site) throws IOException {
        Set<String> all = new TreeSet<>();
        everywhere(world, site)
                .placesOf(Set.of(new Mark(text, false), new Mark(text, true)))
                .values()
                .forEach(all::addAll);
        return all;
    }

    /** The places of those marks that were found. */
    Map<Mark, Set<String>> placesOf(Set<Mark> wanted) {
        Map<Mark, Set<String>> some = new LinkedHashMap<>(places);
        some.keySet().retainAll(wanted);
        return some;
    }

    static Remains everywhere(World world, Site site) throws IOException {
        Remains all = new Remains();
        for (Owner process : site.processes) {
            all.searchFiles(process.configuration.get(ConfigurationKey.DATA));
        }
        for (var folder : world.folders.values()) {
            all.searchTier(world, folder);
        }
        world.prefixes.forEach(all::searchRedis);
        return all;
    }

    /** Searches every file below a directory, also temporary ones and those that were put aside. */
    void searchFiles(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(Files::isRegularFile).sorted().toList()) {
                byte[] content = content(file);
                search(content, file.toString());
                if (file.getFileName().toString().startsWith(DataDirectory.UPLOAD)) {
                    searchUnfinishedSegment(content, file.toString());
                }
            }
        }
    }

    private static byte[] content(Path file) throws IOException {
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        byte[] page = new byte[ZEROS.length];
        try (InputStream in = new BufferedInputStream(Files.newInputStream(file), 32 << 10)) {
            for (int empty = 0, length;
                    empty < EMPTY_PAGES_MAX && (length = in.readNBytes(page, 0, page.length)) > 0; ) {
                boolean isEmpty = length == page.length && Arrays.equals(page, ZEROS);
                // One empty page stays, because a block may end with zeros.
                empty = isEmpty ? empty + 1 : 0;
                all.write(page, 0, empty > 1 ? 0 : length);
            }
        }
        return all.toByteArray();
    }

    private void searchUnfinishedSegment(byte[] segment, String place) {
        try {
            searchSegment(segment, place);
        } catch (IOException | RuntimeException endsEarly) {
            // The blocks up to there were searched.
        }
    }

    void searchTier(World world, Map<String, byte[]> folder) throws IOException {
        for (var object : folder.entrySet()) {
            if (!object.getKey().endsWith(".seg")) {
                search(object.getValue(), object.getKey());
            } else if (!world.lateUploads.contains(object.getKey())) {
                searchSegment(object.getValue(), object.getKey());
            }
        }
    }

    void searchRedis(FakeLiveLog redis) {
        for (var key : redis.image().keys().keySet()) {
            redis.entries(key)
                    .forEach(entry -> entry.events().forEach(event -> search(event.type(), event.payload(), "Redis")));
        }
    }

    void searchSegment(byte[] segment, String place) throws IOException {
        ByteBuffer numbers = ByteBuffer.wrap(segment).order(ByteOrder.LITTLE_ENDIAN);
        for (int at = 20;
                at < segment.length - 16 - numbers.getInt(segment.length - 16);
                at += 16 + numbers.getInt(at)) {
            search(SegmentCodec.readBlock(Arrays.copyOfRange(segment, at, at + 16 + numbers.getInt(at))), place);
        }
    }

    /** The stored type has the event's headers. */
    private void search(String type, byte[] payload, String place) {
        search(type.getBytes(StandardCharsets.ISO_8859_1), place);
        search(payload, place);
    }

    private void search(byte[] bytes, String place) {
        String text = new String(bytes, StandardCharsets.ISO_8859_1);
        // Compression may join the pieces of two texts to a third, so a block counts by what it holds.
        BitSet inBlocks = new BitSet();
        String blockBegins = "\2\5\0\0";
        for (int at = text.indexOf(blockBegins); at >= 0; at = text.indexOf(blockBegins, at + 1)) {
            Excerpt block = new Excerpt();
            try {
                inBlocks.set(at, block.load(bytes, at));
            } catch (ArchiveException onlyLooksSo) {
                continue;
            }
            block.eachPart(event -> search(Arrays.copyOf(event.bytes(), event.length()), place));
        }
        for (int at = text.indexOf("<<"); at >= 0; at = text.indexOf("<<", at + 1)) {
            Matcher mark = MARK.matcher(text).region(at, text.length());
            if (!inBlocks.get(at) && mark.lookingAt()) {
                found.put(mark.group(), place);
                boolean isCopy = text.startsWith(IN_COPY, at - IN_COPY.length());
                places.computeIfAbsent(new Mark(mark.group(), isCopy), none -> new TreeSet<>())
                        .add(place);
            }
        }
    }
}

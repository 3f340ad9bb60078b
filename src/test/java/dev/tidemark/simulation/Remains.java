package dev.tidemark.simulation;

import dev.tidemark.archive.ArchiveException;
import dev.tidemark.archive.format.Excerpt;
import dev.tidemark.server.config.ConfigurationKey;
import dev.tidemark.simulation.machine.World;
import dev.tidemark.tier.segment.SegmentCodec;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Finds the texts like {@code <<name>>} in Redis, in the tier and in all files, also inside compressed blocks. */
final class Remains {
    private static final Pattern MARK = Pattern.compile("<<[\\w-]+>>");
    /** Each text with a place that has it. */
    final Map<String, String> found = new TreeMap<>();

    private final Map<String, Set<String>> places = new TreeMap<>();

    static Map<String, String> in(World world, Site site) throws IOException {
        return search(world, site).found;
    }

    /** All places that have a text: files, names of objects, and {@code Redis}. */
    static Set<String> placesOf(String text, World world, Site site) throws IOException {
        return search(world, site).places.getOrDefault(text, Set.of());
    }

    private static Remains search(World world, Site site) throws IOException {
        Remains all = new Remains();
        for (Owner process : site.processes) {
            try (Stream<Path> files = Files.walk(process.configuration.get(ConfigurationKey.DATA))) {
                for (Path file : files.filter(Files::isRegularFile).toList()) {
                    try (InputStream in = Files.newInputStream(file)) {
                        all.search(in.readNBytes(1 << 20), file.toString());
                    }
                }
            }
        }
        for (var folder : world.folders.values()) {
            for (var object : folder.entrySet()) {
                if (object.getKey().endsWith(".seg") && !world.lateUploads.contains(object.getKey())) {
                    all.searchSegment(object.getValue(), object.getKey());
                }
            }
        }
        world.prefixes.forEach(redis -> redis.image()
                .keys()
                .keySet()
                .forEach(key -> redis.entries(key)
                        .forEach(entry -> entry.events().forEach(event -> all.search(event.payload(), "Redis")))));
        return all;
    }

    void searchSegment(byte[] segment, String place) throws IOException {
        ByteBuffer numbers = ByteBuffer.wrap(segment).order(ByteOrder.LITTLE_ENDIAN);
        for (int at = 20;
                at < segment.length - 16 - numbers.getInt(segment.length - 16);
                at += 16 + numbers.getInt(at)) {
            search(SegmentCodec.readBlock(Arrays.copyOfRange(segment, at, at + 16 + numbers.getInt(at))), place);
        }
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
            block.eachPart(event -> search(event.payload(), place));
        }
        if (text.contains("<<")) {
            MARK.matcher(text)
                    .results()
                    .filter(mark -> !inBlocks.get(mark.start()))
                    .forEach(mark -> {
                        found.put(mark.group(), place);
                        places.computeIfAbsent(mark.group(), none -> new TreeSet<>())
                                .add(place);
                    });
        }
    }
}

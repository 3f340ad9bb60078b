package dev.tidemark.cli.logs;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * A program that writes a log, and a rotation in the steps that logrotate takes, on real files with made-up times. Anything may happen
 * between two steps: a copy or a gzip file is half made, lines are written between a copy and the truncation, and the writer goes on in a
 * renamed file. Each line is unique, except the banner with which each file may begin.
 */
final class RotatedLog {
    static final String BANNER = "# a program that begins each file with this line";
    private static final long BEGIN_MS = 1_764_440_000_000L;

    /**
     * @param copies true for copy and truncate, false for renaming
     * @param keepsOffset true if the writer leaves NULs after a truncation
     * @param plainFiles number of rotated files that stay uncompressed
     * @param form name of a rotated file with its running number; null for app.log.1, which is always the newest
     * @param filesMax number of rotated files that are kept
     * @param changesATick number of changes that get the same time, as with a coarse clock
     */
    record Kind(
            boolean copies,
            boolean keepsOffset,
            boolean banner,
            int plainFiles,
            String form,
            int filesMax,
            int changesATick) {
        static Kind any(Random random) {
            boolean copies = random.nextBoolean();
            String[] forms = {null, null, "app.log-202612%04d", "app.2026-12-24.%d.log", "app-%d.log"};
            return new Kind(
                    copies,
                    copies && random.nextInt(3) == 0,
                    random.nextInt(3) == 0,
                    new int[] {0, 1, Integer.MAX_VALUE}[random.nextInt(3)],
                    forms[random.nextInt(forms.length)],
                    random.nextInt(3) == 0 ? 3 : Integer.MAX_VALUE,
                    random.nextInt(3) == 0 ? 6 : 1);
        }
    }

    @FunctionalInterface
    private interface Step {
        String run() throws IOException;
    }

    private final Kind kind;
    private final Random random;
    private final Path log;
    /** Rotated files, newest first. */
    private final List<Path> rotated = new ArrayList<>();

    private final Deque<Step> steps = new ArrayDeque<>();
    /** Lines in the writer's file, with the offsets behind them. */
    private final List<Long> ends = new ArrayList<>();

    private final List<Integer> lost = new ArrayList<>();
    private Path written;
    private long offset;
    private int lines;
    private int rotations;
    private int changes;

    RotatedLog(Path folder, Kind kind, Random random) throws IOException {
        this.kind = kind;
        this.random = random;
        log = folder.resolve("app.log");
        written = log;
        put(log, new byte[0]);
    }

    static String line(int number) {
        return "line " + number + " " + "x".repeat(number * 7 % 90);
    }

    Path path() {
        return log;
    }

    /** Numbers of the lines that some file has. */
    List<Integer> held() {
        List<Integer> held = new ArrayList<>();
        for (int number = 1; number <= lines; number++) {
            held.add(number);
        }
        held.removeAll(lost);
        return held;
    }

    boolean isRotating() {
        return !steps.isEmpty();
    }

    String write() throws IOException {
        StringBuilder text = new StringBuilder(kind.banner() && ends.isEmpty() ? BANNER + "\n" : "");
        long from = kind.keepsOffset() ? offset : Files.size(written);
        for (int count = 1 + random.nextInt(6); count > 0; count--) {
            text.append(line(++lines)).append('\n');
            ends.add(from + text.length());
        }
        try (FileChannel file = FileChannel.open(written, WRITE)) {
            offset = from + file.write(ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.UTF_8)), from);
        }
        touch(written);
        return "written up to " + lines;
    }

    /** Another program of the same kind writes its log. */
    String writeNeighbour(String name) throws IOException {
        Path file = log.resolveSibling(name);
        String banner = kind.banner() && !Files.exists(file) ? BANNER + "\n" : "";
        Files.writeString(file, banner + "foreign " + changes + "\n", CREATE, APPEND);
        touch(file);
        return "written to " + name;
    }

    /** True if a copy would be the beginning of a file that stays, with a time of its own. */
    boolean mayBeBackedUp() {
        return !isRotating() && kind.form() == null && kind.filesMax() == Integer.MAX_VALUE && kind.changesATick() == 1;
    }

    /** Somebody keeps a copy of the log under a name like that of a rotated file, and truncates nothing. */
    String backUp() throws IOException {
        return "backed up: "
                + put(log.resolveSibling("app.log." + (20_261_200_000L + changes)), Files.readAllBytes(log));
    }

    /** Takes the next step of a rotation. */
    String rotate() throws IOException {
        if (steps.isEmpty()) {
            plan();
        }
        return steps.remove().run();
    }

    private void plan() {
        rotations++;
        if (kind.plainFiles() == 1 && !rotated.isEmpty()) {
            planCompression();
        }
        for (int i = kind.form() == null ? rotated.size() - 1 : -1; i >= 0; i--) {
            int index = i;
            steps.add(() -> {
                Path file = rotated.get(index);
                String ending = file.toString().endsWith(".gz") ? ".gz" : "";
                rotated.set(index, Files.move(file, log.resolveSibling("app.log." + (index + 2) + ending)));
                return "renamed to " + rotated.get(index).getFileName();
            });
        }
        Path to = log.resolveSibling(
                kind.form() == null ? "app.log.1" : kind.form().formatted(rotations));
        if (kind.copies()) {
            planCopy(to);
        } else {
            planRenaming(to);
        }
        if (kind.plainFiles() == 0) {
            planCompression();
        }
        if (rotated.size() == kind.filesMax()) {
            steps.add(this::deleteOldest);
        }
    }

    private String deleteOldest() throws IOException {
        Path oldest = rotated.remove(rotated.size() - 1);
        try (InputStream raw = Files.newInputStream(oldest);
                InputStream text = oldest.toString().endsWith(".gz") ? new GZIPInputStream(raw) : raw) {
            Pattern.compile("line (\\d+)")
                    .matcher(new String(text.readAllBytes(), StandardCharsets.UTF_8))
                    .results()
                    .forEach(line -> lost.add(Integer.valueOf(line.group(1))));
        }
        Files.delete(oldest);
        return "deleted " + oldest.getFileName();
    }

    private void planCopy(Path to) {
        steps.add(() -> {
            rotated.add(0, to);
            return "half copied: " + put(to, half(Files.readAllBytes(log)));
        });
        steps.add(() -> "copied: " + put(to, Files.readAllBytes(log)));
        steps.add(() -> {
            for (int i = 0; i < ends.size(); i++) {
                if (ends.get(i) > Files.size(to)) {
                    lost.add(lines - ends.size() + i + 1);
                }
            }
            ends.clear();
            return "truncated: " + put(log, new byte[0]);
        });
    }

    private void planRenaming(Path to) {
        steps.add(() -> {
            written = Files.move(log, to);
            rotated.add(0, to);
            return "renamed to " + to.getFileName();
        });
        steps.add(() -> "created: " + put(log, new byte[0]));
        steps.add(() -> {
            written = log;
            ends.clear();
            return "reopened";
        });
    }

    private void planCompression() {
        steps.add(() -> "half compressed: " + put(packed(), half(gzip(rotated.get(0)))));
        steps.add(() -> "compressed: " + put(packed(), gzip(rotated.get(0))));
        steps.add(() -> {
            Files.setLastModifiedTime(packed(), Files.getLastModifiedTime(rotated.get(0)));
            Files.delete(rotated.set(0, packed()));
            return "deleted the plain file";
        });
    }

    private Path packed() {
        return Path.of(rotated.get(0) + ".gz");
    }

    private byte[] half(byte[] bytes) {
        return Arrays.copyOf(bytes, random.nextInt(bytes.length + 1));
    }

    static byte[] gzip(Path file) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(bytes)) {
            Files.copy(file, out);
        }
        return bytes.toByteArray();
    }

    /** Makes a file longer, or empty. */
    private String put(Path file, byte[] bytes) throws IOException {
        try (FileChannel channel = FileChannel.open(file, CREATE, WRITE)) {
            channel.truncate(bytes.length).write(ByteBuffer.wrap(bytes));
        }
        touch(file);
        return file.getFileName() + ", " + bytes.length + " bytes";
    }

    private void touch(Path file) throws IOException {
        Files.setLastModifiedTime(file, FileTime.fromMillis(BEGIN_MS + ++changes / kind.changesATick()));
    }
}

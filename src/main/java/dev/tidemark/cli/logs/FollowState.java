package dev.tidemark.cli.logs;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.JsonText;
import dev.tidemark.event.text.TextEncoding;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The file in which {@code append --follow-file} stores its position: a JSON object on the first line, and a line for each {@link Progress.UnrelatedFile}. The file
 * is written before each request, so after a crash the same lines are sent again under the same number, and the server stores them once.
 *
 * <p>The file is locked while it is open. Not thread-safe.
 */
public class FollowState implements Closeable {
    private static final int BYTES_MAX = 1 << 20;

    /**
     * A request that may have been sent. One without lines says that all earlier requests are stored.
     *
     * @param stream name of the stream
     * @param producer id of the producer
     * @param seq number of the request
     * @param from position of its first line
     * @param end offset after its last line
     * @param progress the progress after its last line; at {@code from} if the file doesn't have it
     */
    public record SavedRequest(
            String stream, String producer, long seq, LogPosition from, long end, Progress progress) {
        private String json() {
            return "{\"stream\":" + JsonText.quote(stream) + "," + members(from) + ",\"end\":" + end + ",\"producer\":"
                    + JsonText.quote(producer) + ",\"seq\":" + seq + ",\"since_us\":" + progress.sinceUs()
                    + ",\"rotated_name\":" + JsonText.quote(progress.rotatedName())
                    + ",\"live_inode\":" + progress.traces().inode() + ",\"lines_from\":"
                    + progress.traces().from()
                    + ",\"lines_through\":" + progress.traces().through() + ",\"line_ends\":"
                    + JsonText.quote(progress.traces().lineEnds())
                    + ",\"current\":{" + members(progress.current()) + "},\"earlier\":"
                    + array(progress.earlier().stream().map(FollowState::members)) + ",\"neighbours\":"
                    + progress.strangers().size() + "}\n"
                    + progress.strangers().stream()
                            .map(file -> "{\"name\":" + file.name() + "," + members(file.end()) + "}\n")
                            .collect(Collectors.joining());
        }

        private static SavedRequest of(JsonFields fields, Stream<String> moreLines) {
            String stream = fields.text("stream");
            String producer = fields.text("producer");
            if (stream == null || producer == null) {
                throw new JsonFields.Malformed("it has no stream or no producer");
            }
            LogPosition from = place(fields);
            long seq = fields.number("seq", -1);
            long end = fields.number("end", -1);
            if (producer.isEmpty() || seq < 0 || end < from.offset()) {
                throw new JsonFields.Malformed("its numbers can't be");
            }
            byte[] current = fields.raw("current");
            Progress progress = current == null
                    ? Progress.of(from)
                    : new Progress(
                            place(JsonFields.of(current)),
                            fields.objects("earlier").stream()
                                    .map(FollowState::place)
                                    .toList(),
                            moreLines
                                    .limit(Math.max(0, fields.number("neighbours", 0)))
                                    .flatMap(FollowState::stranger)
                                    .toList(),
                            fields.number("since_us", 0),
                            fields.text("rotated_name", ""),
                            new LiveTraces(
                                    fields.number("live_inode", 0),
                                    fields.number("lines_from", 0),
                                    fields.number("lines_through", 0),
                                    fields.text("line_ends", "")));
            return new SavedRequest(stream, producer, seq, from, end, progress);
        }
    }

    private static String members(LogPosition position) {
        return "\"inode\":" + position.inode() + ",\"offset\":" + position.offset() + ",\"mark\":" + position.mark()
                + ",\"modified_us\":" + position.modifiedUs()
                + (position.start() == 0 ? "" : ",\"start\":" + position.start())
                + ",\"head\":\"" + position.head() + "\""
                + (position.encoding() == TextEncoding.UTF_8 ? "" : ",\"encoding\":\"" + position.encoding() + "\"");
    }

    private static LogPosition place(JsonFields fields) {
        String name = fields.text("encoding", TextEncoding.UTF_8.name());
        LogPosition position = new LogPosition(
                fields.number("inode", 0),
                fields.number("offset", 0),
                fields.number("mark", 0),
                fields.number("modified_us", 0),
                fields.number("start", 0),
                fields.text("head", ""),
                Stream.of(TextEncoding.values())
                        .filter(encoding -> encoding.name().equals(name))
                        .findFirst()
                        .orElseThrow(() -> new JsonFields.Malformed("its encoding is unknown")));
        if (position.offset() < 0 || position.start() < 0 || !position.head().matches("([0-9a-f]{4}){0,17}")) {
            throw new JsonFields.Malformed("its numbers can't be");
        }
        return position;
    }

    /** Parses one stranger; none for a line that a kill has left half written. */
    private static Stream<Progress.UnrelatedFile> stranger(String line) {
        try {
            JsonFields fields = JsonFields.of(line.getBytes(StandardCharsets.UTF_8));
            return Stream.of(new Progress.UnrelatedFile((int) fields.number("name", 0), place(fields)));
        } catch (JsonFields.Malformed e) {
            return Stream.empty();
        }
    }

    private static String array(Stream<String> members) {
        return members.map(object -> "{" + object + "}").collect(Collectors.joining(",", "[", "]"));
    }

    private final Path path;
    private final FileChannel file;

    /**
     * Opens the file, or creates it.
     *
     * @throws CommandFailure if that isn't possible, or if another process has it
     */
    public FollowState(Path path) {
        this.path = path;
        try {
            file = FileChannel.open(path, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
            if (file.tryLock() == null) {
                file.close();
                throw CommandFailure.refused("another process follows the file already: it has " + path + " open");
            }
        } catch (IOException e) {
            throw CommandFailure.refused(
                    "can't keep the place in " + path + " (" + e + "); name another file with --state");
        }
    }

    /** The last request that was recorded; null if there is none yet. */
    public @Nullable SavedRequest read() throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(BYTES_MAX);
        while (file.read(bytes, bytes.position()) > 0) {
            // reads on
        }
        String text = new String(bytes.array(), 0, bytes.position(), StandardCharsets.UTF_8);
        if (text.isEmpty()) {
            return null;
        }
        try {
            // The rest of an older, longer state may follow the lines.
            return SavedRequest.of(
                    JsonFields.of(text.lines().findFirst().orElse("").getBytes(StandardCharsets.UTF_8)),
                    text.lines().skip(1));
        } catch (JsonFields.Malformed e) {
            throw CommandFailure.refused(path + " isn't a state of --follow-file: " + e.getMessage()
                    + ". Without this file, all lines are appended again");
        }
    }

    void write(SavedRequest sending) throws IOException {
        ByteBuffer bytes = ByteBuffer.wrap(sending.json().getBytes(StandardCharsets.UTF_8));
        int written = file.write(bytes, 0);
        if (written < bytes.limit()) {
            throw new IOException("the disk of " + path + " is full");
        }
        force();
    }

    void force() throws IOException {
        file.force(false);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}

package dev.tidemark.cli;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.backup.BackupSource;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The requests of a backup, over HTTP.
 *
 * @param lastRunMs receives the {@code last_run} of the newest fold's response; 0 if that had none, and -1 before the first
 */
record HttpBackupSource(TidemarkClient client, AtomicLong lastRunMs) implements BackupSource {
    private static final int PAGE_STREAMS = 500;

    HttpBackupSource(TidemarkClient client) {
        this(client, new AtomicLong(-1));
    }

    List<Listed> streams() {
        List<Listed> all = new ArrayList<>();
        StreamsCommand.eachPage(
                client, listQuery("", PAGE_STREAMS), page -> page.forEach(stream -> all.add(listed(stream))));
        return all;
    }

    @Override
    public List<Listed> streams(String after, int limit) throws IOException {
        return translatingErrors(() ->
                JsonFields.of(StreamsCommand.call(client, "GET", listQuery(after, limit), "streams"))
                        .objects("streams")
                        .stream()
                        .map(HttpBackupSource::listed)
                        .toList());
    }

    private static Map<String, String> listQuery(String after, int limit) {
        Map<String, String> query = new LinkedHashMap<>();
        query.put("backup", "true");
        query.put("limit", Integer.toString(limit));
        if (!after.isEmpty()) {
            query.put("after", after);
        }
        return query;
    }

    private static Listed listed(JsonFields stream) {
        Generation generation = Generation.parseOrNull(stream.text("generation", ""));
        if (generation == null) {
            throw CommandFailure.refused("the server's answer isn't a list of streams");
        }
        return new Listed(
                new StreamId(new StreamName(stream.text("stream", "")), generation),
                (int) stream.number("spread", 1),
                stream.has("collect"),
                state(stream.raw("backup"), generation));
    }

    private static @Nullable State state(byte @Nullable [] json, Generation generation) {
        if (json == null) {
            return null;
        }
        JsonFields state = JsonFields.of(json);
        Position end = Objects.requireNonNullElse(generation.idOrNull(state.text("end", "")), Position.ZERO);
        // A journal's ids are Tidemark's own, also if its stream is adopted.
        return new State(
                state.has("end") ? end : null,
                state.text("record", ""),
                state(state.raw("journal"), new Generation(1)));
    }

    @Override
    public Position fold(Part part) throws IOException {
        return translatingErrors(() -> {
            JsonFields folded = JsonFields.of(body(part, "POST", "fold"));
            lastRunMs.set(folded.number("last_run", 0));
            return position(part, folded.text("watermark"));
        });
    }

    @Override
    public End end(Part part) throws IOException {
        return translatingErrors(() -> {
            JsonFields seam = JsonFields.of(body(part, "GET", "seam"));
            return new End(
                    position(part, seam.text("frontier")),
                    seam.objects("losses").stream()
                            .map(loss -> new Gap(
                                    position(part, loss.text("from")),
                                    position(part, loss.text("to")),
                                    Gap.Reason.LOST))
                            .toList());
        });
    }

    @Override
    public String record(Part part) throws IOException {
        return translatingErrors(() -> new String(body(part, "GET", "record"), StandardCharsets.UTF_8));
    }

    @Override
    public @Nullable String journalRecord(StreamName journal, int member) throws IOException {
        try (InputStream record = ofJournal("GET", journal, member, "record")) {
            return record == null ? null : new String(record.readAllBytes(), StandardCharsets.UTF_8);
        } catch (TidemarkException e) {
            throw refusal(e);
        }
    }

    /** Calls a route for a journal; null if there is none. */
    @Nullable
    InputStream ofJournal(String method, StreamName journal, int member, String route) {
        Map<String, String> query = query(journal, member);
        try {
            return client.call(method, query, "streams", journal.owner().value(), route);
        } catch (TidemarkException refused) {
            if (refused.status() == 404) {
                return null;
            }
            throw refused;
        }
    }

    @Override
    public InputStream segment(Part part, Position after) throws IOException {
        String stream = part.id().name().owner().value();
        Map<String, String> query = query(part.id().name(), part.member());
        if (!after.equals(Position.ZERO)) {
            query.put("after", part.id().generation().idText(after));
        }
        query.put("format", Integer.toString(StoredFormat.newest()));
        return translatingErrors(() -> client.call("GET", query, "streams", stream, "segment"));
    }

    @Override
    public Generation generation(StreamName stream) throws IOException {
        Generation generation = Generation.parseOrNull(
                translatingErrors(() -> client.seam(stream.value()).generation()));
        if (generation == null) {
            throw new IOException("the server's response has no generation");
        }
        return generation;
    }

    /** True only if the server reports that it has no such stream. */
    boolean isGone(StreamName stream) {
        try {
            var unused = client.seam(stream.value());
            return false;
        } catch (TidemarkException e) {
            return isNotFound(e);
        }
    }

    private static boolean isNotFound(TidemarkException failure) {
        return failure.type().equals("urn:tidemark:problem:not_found");
    }

    private static Map<String, String> query(StreamName name, int member) {
        Map<String, String> query = new LinkedHashMap<>();
        if (member != WHOLE) {
            query.put("member", Integer.toString(member));
        }
        if (name.isJournal()) {
            query.put(name.isOfCheckpoints() ? "checkpoints" : "journal", "true");
        }
        return query;
    }

    private byte[] body(Part part, String method, String route) throws IOException {
        StreamName name = part.id().name();
        try (InputStream response = client.call(
                method, query(name, part.member()), "streams", name.owner().value(), route)) {
            return response.readAllBytes();
        }
    }

    private static Position position(Part part, @Nullable String event) {
        Position position = event == null ? null : part.id().generation().idOrNull(event);
        return position == null ? Position.ZERO : position;
    }

    private interface Request<T> {
        T send() throws IOException;
    }

    private static <T> T translatingErrors(Request<T> request) throws IOException {
        try {
            return request.send();
        } catch (TidemarkException e) {
            throw refusal(e);
        } catch (JsonFields.Malformed e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** @throws Unreachable if the server hasn't responded at all */
    private static IOException refusal(TidemarkException failure) {
        if (failure.status() == 0) {
            throw new Unreachable(failure);
        }
        return isNotFound(failure) ? new NotFound(failure) : new IOException(failure.getMessage(), failure);
    }
}

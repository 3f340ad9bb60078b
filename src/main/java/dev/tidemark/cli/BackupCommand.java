package dev.tidemark.cli;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.event.StoredFormat;
import dev.tidemark.event.id.Gap;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.Backup;
import dev.tidemark.tier.BackupCut;
import dev.tidemark.tier.BackupRun;
import dev.tidemark.tier.DirectoryStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code backup DIR}: copies what is new in all streams of a running server into a directory. */
@Command(
        name = "backup",
        description = {
            "Back up all streams of a running server into a directory, such as one on another disk.",
            "Later runs copy only new events. 'tidemark restore' makes a data directory of it."
        })
final class BackupCommand implements Callable<Integer> {
    private static final Map<String, String> JOURNAL = Map.of("journal", "true");

    private final Terminal terminal;

    @Mixin
    private ServerOptions server = new ServerOptions();

    @Parameters(
            index = "0",
            paramLabel = "DIR",
            description = "Directory of the backup; made if it is missing.",
            converter = PathOption.class)
    private Path directory = Path.of("");

    private final Set<String> collections = new HashSet<>();
    private int failures;
    private long bytesStored;

    BackupCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        int streams = server.ask(this::run);
        terminal.clearProgress();
        terminal.print(streams + (streams == 1 ? " stream" : " streams") + ": " + megabytes(bytesStored) + " new"
                + (failures == 0 ? "" : "; " + failures + " not complete") + "\n");
        terminal.flush();
        return failures == 0 ? CommandLine.ExitCode.OK : CommandFailure.REFUSED;
    }

    private int run(TidemarkClient client) {
        Map<StreamId, Integer> streams = new LinkedHashMap<>();
        for (JsonFields stream : StreamsCommand.all(client)) {
            if (stream.has("collect")) {
                collections.add(stream.text("stream", ""));
            }
            Generation generation = Generation.parseOrNull(stream.text("generation", ""));
            if (generation == null) {
                throw CommandFailure.refused("the server's answer isn't a list of streams");
            }
            streams.put(new StreamId(new StreamName(stream.text("stream", "")), generation), (int)
                    stream.number("spread", 1));
        }
        try {
            DirectoryStore store = new DirectoryStore(directory);
            Backup backup = Backup.open(store);
            backup.streams(streams.keySet());
            Set<StreamId> lacking = new LinkedHashSet<>(streams.keySet());
            BackupRun.lacks(store, lacking);
            try {
                streams.forEach((stream, members) -> {
                    int failedBefore = failures;
                    backUp(new Source(client, stream, Map.of()), members, backup);
                    if (failures == failedBefore) {
                        lacking.remove(stream);
                    }
                });
            } finally {
                BackupRun.lacks(store, lacking);
            }
            backup.holes().forEach(terminal::note);
            failures += backup.holes().size();
        } catch (IOException e) {
            throw CommandFailure.refused("the backup in " + directory + " can't be used: " + e.getMessage());
        }
        return streams.size();
    }

    /** Takes the step for one stream or journal. False if that fails; the others still have their turn. */
    @CanIgnoreReturnValue
    private boolean attempt(TidemarkClient client, StreamName name, Backup.Step step) {
        try {
            step.run();
            return true;
        } catch (IOException | JsonFields.Malformed | TidemarkException e) {
            if (e instanceof TidemarkException failed && failed.status() == 0) {
                throw failed;
            }
            if (!isGone(client, name.owner())) {
                failures++;
                terminal.note(name + " isn't complete: " + e.getMessage());
            } else if (!name.isJournal()) {
                terminal.note(name + " has expired or was deleted during this run");
            }
            return false;
        }
    }

    private static boolean isGone(TidemarkClient client, StreamName stream) {
        try {
            var unused = client.seam(stream.value());
            return false;
        } catch (TidemarkException e) {
            return e.type().equals("urn:tidemark:problem:not_found");
        }
    }

    /**
     * Copies a stream and its journals. The stream goes first, so that a history that has branched leaves the groups in the backup alone. It
     * goes again after new records, so that no group or checkpoint has passed an event that the backup lacks.
     */
    private void backUp(Source source, int members, Backup backup) {
        StreamName name = source.id.name();
        Copy stream = new Copy(source, members, backup);
        if (attempt(source.client, name, stream)) {
            long before = bytesStored;
            attempt(source.client, name.journal(), () -> backUpJournal(source.client, name.journal(), JOURNAL, backup));
            if (collections.contains(name.value())) {
                attempt(source.client, name.checkpoints(), () -> backUpCheckpoints(source, members, backup));
            }
            if (bytesStored > before) {
                attempt(source.client, name, stream);
            }
            stream.report();
        }
    }

    /** Copies what is new in one stream or journal, each time it runs. */
    private final class Copy implements Backup.Step {
        private final Source source;
        private final int members;
        private final Backup backup;
        private Position through = Position.ZERO;
        private long bytes;

        Copy(Source source, int members, Backup backup) {
            this.source = source;
            this.members = members;
            this.backup = backup;
        }

        @Override
        public void run() throws IOException {
            terminal.progress(() -> "backing up " + source.id.name() + ", " + megabytes(bytesStored));
            long before = bytesStored;
            through = members > 1 ? copyMembers(source, members, backup) : copy(source, backup);
            bytes += bytesStored - before;
        }

        void report() {
            if (bytes > 0) {
                terminal.clearProgress();
                terminal.print(source.id.name() + ": up to "
                        + source.id.generation().idText(through) + ", " + megabytes(bytes) + "\n");
            }
        }
    }

    /** Each member of a collection has checkpoints of its own. */
    private void backUpCheckpoints(Source collection, int members, Backup backup) throws IOException {
        for (int i = 0; i < members; i++) {
            Map<String, String> query = new LinkedHashMap<>(members > 1 ? collection.member(i).query : Map.of());
            query.put("checkpoints", "true");
            backUpJournal(
                    collection.client,
                    collection.id.name().checkpoints(),
                    query,
                    members > 1 ? backup.member(i) : backup);
        }
    }

    private void backUpJournal(TidemarkClient client, StreamName name, Map<String, String> query, Backup backup)
            throws IOException {
        StreamId journal;
        try (InputStream record = ofJournal(client, "GET", query, name.owner().value(), "record")) {
            journal = record == null ? null : Backup.idIn(new String(record.readAllBytes(), StandardCharsets.UTF_8));
        }
        backup.journal(name, journal);
        if (journal != null) {
            Copy records = new Copy(new Source(client, journal, query), 1, backup);
            records.run();
            records.report();
        }
    }

    /** Calls a route for the journal of a stream's groups; null if there is none. */
    static @Nullable InputStream ofJournal(TidemarkClient client, String method, String stream, String route) {
        return ofJournal(client, method, JOURNAL, stream, route);
    }

    /** The same for the journal that a query names. An older server refuses the parameter. */
    private static @Nullable InputStream ofJournal(
            TidemarkClient client, String method, Map<String, String> query, String stream, String route) {
        try {
            return client.call(method, query, "streams", stream, route);
        } catch (TidemarkException refused) {
            if (refused.status() == 404
                    || (refused.status() == 400 && query.containsKey(String.valueOf(refused.field("parameter"))))) {
                return null;
            }
            throw refused;
        }
    }

    /**
     * Copies everything that is final now; returns the id of the last event. The record is fetched behind the last byte of each
     * segment, before that is stored. A server looks for a finish only if the record allows for one, so no record may be older than the events.
     */
    private Position copy(Source source, Backup backup) throws IOException {
        Position end = source.fold();
        backup.checkEnd(source.id, end);
        Backup.Step record = () -> backup.record(source.id, source.record());
        long before = bytesStored;
        long bytes = 1;
        while (bytes > 0 && backup.through(source.id).isBefore(end)) {
            try {
                bytes = addSegment(source, backup, record);
            } catch (IOException | TidemarkException first) {
                // Retention may have removed the segment while it was sent.
                bytes = addSegment(source, backup, record);
            }
            bytesStored += bytes;
        }
        if (bytesStored == before) {
            record.run();
        }
        if (source.query.containsKey("member") && backup.through(source.id).isBefore(end)) {
            throw new IOException("member " + source.query.get("member") + " doesn't give its newest events");
        }
        return backup.through(source.id);
    }

    private static long addSegment(Source source, Backup backup, Backup.Step record) throws IOException {
        try (InputStream segment = source.segment(backup.through(source.id))) {
            return backup.add(source.id, segment, record);
        }
    }

    /** Copies the members of a spread stream; returns the cut. Order is final up to there before any member is copied. */
    private Position copyMembers(Source whole, int members, Backup backup) throws IOException {
        // A member with a loss at its end, or with events in its window, holds the watermark below the frontier.
        Position cut = Position.max(whole.fold(), whole.position(whole.seam().text("frontier")));
        backup.spreadRecord(whole.id, whole.member(0).record());
        List<BackupCut.Member> copied = new ArrayList<>();
        for (int i = 0; i < members; i++) {
            Source member = whole.member(i);
            List<Gap> losses = member.seam().objects("losses").stream()
                    .map(loss -> new Gap(
                            member.position(loss.text("from")), member.position(loss.text("to")), Gap.Reason.LOST))
                    .toList();
            Position last = copy(member, backup.member(i));
            copied.add(new BackupCut.Member(
                    last,
                    losses.stream().filter(loss -> !last.isAfter(loss.to())).toList()));
        }
        // Fails if the stream was made anew meanwhile.
        backup.spreadRecord(whole.id, whole.member(0).record());
        backup.cut(whole.id, new BackupCut(cut, copied));
        return cut;
    }

    /**
     * A stream on the server.
     *
     * @param query names a member of it, says that it is a journal, or is empty
     */
    private record Source(TidemarkClient client, StreamId id, Map<String, String> query) {
        Source member(int index) {
            return new Source(client, id, Map.of("member", Integer.toString(index)));
        }

        /** Has everything archived that the server holds; returns the watermark. */
        Position fold() throws IOException {
            return position(JsonFields.of(answer("POST", "fold")).text("watermark"));
        }

        JsonFields seam() throws IOException {
            return JsonFields.of(answer("GET", "seam"));
        }

        String record() throws IOException {
            return new String(answer("GET", "record"), StandardCharsets.UTF_8);
        }

        InputStream segment(Position after) {
            Map<String, String> asked = new LinkedHashMap<>(query);
            if (!after.equals(Position.ZERO)) {
                asked.put("after", id.generation().idText(after));
            }
            try {
                asked.put("format", Integer.toString(StoredFormat.newest()));
                return client.call("GET", asked, "streams", id.name().owner().value(), "segment");
            } catch (TidemarkException refused) {
                if (refused.status() != 400) {
                    throw refused;
                }
                // A server without blocks doesn't know the parameter.
                asked.remove("format");
                return client.call("GET", asked, "streams", id.name().owner().value(), "segment");
            }
        }

        Position position(@Nullable String event) {
            Position position = event == null ? null : id.generation().idOrNull(event);
            return position == null ? Position.ZERO : position;
        }

        private byte[] answer(String method, String below) throws IOException {
            try (InputStream answer =
                    client.call(method, query, "streams", id.name().owner().value(), below)) {
                return answer.readAllBytes();
            }
        }
    }

    private static String megabytes(long bytes) {
        return String.format(Locale.ROOT, "%.1f MB", bytes / 1e6);
    }
}

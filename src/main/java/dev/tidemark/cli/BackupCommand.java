package dev.tidemark.cli;

import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.StreamId;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.tier.Backup;
import dev.tidemark.tier.DirectoryStore;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code backup DIR}: copies what is new in all streams of a running server into a directory. */
@Command(
        name = "backup",
        description = {
            "Back up all streams of a running server into a directory, such as one on another disk.",
            "Only what is new since the last backup is copied. 'tidemark restore' makes a data directory of it."
        })
final class BackupCommand implements Callable<Integer> {
    private final Terminal terminal;

    @Mixin
    private ServerOptions server = new ServerOptions();

    @Parameters(
            index = "0",
            paramLabel = "DIR",
            description = "Directory of the backup; made if it is missing.",
            converter = PathOption.class)
    private Path directory = Path.of("");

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
        List<StreamId> streams = new ArrayList<>();
        for (JsonFields stream : StreamsCommand.all(client)) {
            Generation generation = Generation.parseOrNull(stream.text("generation", ""));
            if (generation == null) {
                throw CommandFailure.refused("the server's answer isn't a list of streams");
            }
            streams.add(new StreamId(new StreamName(stream.text("stream", "")), generation));
        }
        try {
            Backup backup = Backup.open(new DirectoryStore(directory));
            backup.streams(new HashSet<>(streams));
            for (StreamId stream : streams) {
                backUp(stream, backup, client);
            }
            backup.holes().forEach(terminal::note);
            failures += backup.holes().size();
        } catch (IOException e) {
            throw CommandFailure.refused("the backup in " + directory + " can't be used: " + e.getMessage());
        }
        return streams.size();
    }

    /** Backs up one stream. If that fails, the others still have their turn. */
    private void backUp(StreamId stream, Backup backup, TidemarkClient client) {
        String name = stream.name().value();
        terminal.progress(() -> "backing up " + name + ", " + megabytes(bytesStored));
        try {
            Position end = fold(stream, client);
            backup.record(stream, new String(answer(client, "GET", name, "record"), StandardCharsets.UTF_8));
            long before = bytesStored;
            long bytes = 1;
            while (bytes > 0 && backup.through(stream).isBefore(end)) {
                bytes = segment(stream, backup, client);
                bytesStored += bytes;
            }
            if (bytesStored > before) {
                terminal.clearProgress();
                terminal.print(name + ": up to " + stream.generation().idText(backup.through(stream)) + ", "
                        + megabytes(bytesStored - before) + "\n");
            }
        } catch (IOException | JsonFields.Malformed | TidemarkException e) {
            if (e instanceof TidemarkException failed && failed.status() == 0) {
                throw failed;
            }
            failures++;
            terminal.note(name + " isn't complete: " + e.getMessage());
        }
    }

    /** Has everything archived that the server holds; returns the id of the last event. */
    private static Position fold(StreamId stream, TidemarkClient client) throws IOException {
        String watermark = JsonFields.of(answer(client, "POST", stream.name().value(), "fold"))
                .text("watermark");
        Position last = watermark == null ? null : stream.generation().idOrNull(watermark);
        return last == null ? Position.ZERO : last;
    }

    private static long segment(StreamId stream, Backup backup, TidemarkClient client) throws IOException {
        Position after = backup.through(stream);
        Map<String, String> query = after.equals(Position.ZERO)
                ? Map.of()
                : Map.of("after", stream.generation().idText(after));
        try (InputStream segment =
                client.call("GET", query, "streams", stream.name().value(), "segment")) {
            return backup.add(stream, segment);
        }
    }

    private static byte[] answer(TidemarkClient client, String method, String name, String below) throws IOException {
        try (InputStream answer = client.call(method, Map.of(), "streams", name, below)) {
            return answer.readAllBytes();
        }
    }

    private static String megabytes(long bytes) {
        return String.format(Locale.ROOT, "%.1f MB", bytes / 1e6);
    }
}

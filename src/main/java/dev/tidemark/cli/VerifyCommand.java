package dev.tidemark.cli;

import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.LineReader;
import dev.tidemark.event.CheckProgress;
import dev.tidemark.event.Finding;
import dev.tidemark.event.id.Generation;
import dev.tidemark.event.id.Position;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.id.StreamName;
import dev.tidemark.server.OfflineVerify;
import dev.tidemark.server.config.ConfigurationException;
import dev.tidemark.tier.ClusterTier;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.StoreUrl;
import dev.tidemark.tier.backup.BackupCheck;
import dev.tidemark.tier.backup.BackupSource;
import dev.tidemark.tier.backup.UnfinishedRunFile;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code verify}: checks archives, either in the data directory of a stopped server or through a running one. */
@Command(
        name = "verify",
        description = {
            "Check archives: every event's checksum, order, and that nothing is missing.",
            "With --data: the files of a stopped server, or a copy of them. Nothing is written there, and no server can start meanwhile.",
            "With --backup: a backup, or the copy that a server or all shards of a cluster keep in tier.url.",
            "Otherwise: the running server at --url, including its live log."
        })
final class VerifyCommand implements Callable<Integer> {
    private static final int LINE_BYTES_MAX = 1 << 20;

    private final Terminal terminal;

    @Spec
    private @Nullable CommandSpec spec;

    @Mixin
    private ServerOptions server = new ServerOptions();

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "Data directory of a stopped server.",
            converter = PathOption.class)
    private @Nullable Path data;

    @Option(
            names = "--backup",
            paramLabel = "DIR",
            description = "Directory of a backup, or the tier.url of a server or a cluster.",
            converter = StoreOption.class)
    private @Nullable String backup;

    @Parameters(index = "0", arity = "0..1", paramLabel = "STREAM", description = "Only this stream (default: all).")
    private @Nullable String stream;

    /** The stream that is being checked; empty before the first. */
    private String checked = "";

    /** True while a journal or the shared queue is being checked. */
    private boolean isHidden;

    /** Number of shared queues so far. Each shard has one. */
    private long queues;

    /** Names the shard that is being checked in a cluster's tier; else empty. */
    private String inShard = "";

    /** The hint of the list of streams, which names the streams that it lacks; empty if there is none. */
    private volatile String unlisted = "";

    private long damages;
    private long damagesOfStream;
    private long streams;

    VerifyCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public Integer call() {
        CommandLine.ParseResult options =
                Objects.requireNonNull(spec).commandLine().getParseResult();
        if (Stream.of("--data", "--url", "--backup")
                        .filter(options::hasMatchedOption)
                        .count()
                > 1) {
            throw CommandFailure.usage("--data, --url and --backup exclude each other");
        }
        if (data != null) {
            offline(data);
        } else if (backup != null) {
            backup(backup);
        } else {
            int unused = server.askWithHints(hint -> unlisted = hint, client -> online(client));
        }
        endAll();
        return damages == 0 ? CommandLine.ExitCode.OK : CommandFailure.REFUSED;
    }

    // ---- offline

    private void offline(Path directory) {
        try (OfflineVerify verify = OfflineVerify.open(directory)) {
            List<StreamName> all = new ArrayList<>(verify.streams());
            String only = stream;
            all.removeIf(name -> only != null && !name.owner().value().equals(only));
            boolean hasNoFolder = only != null && all.stream().allMatch(StreamName::isJournal);
            if (only != null && verify.isInQueue(only, !hasNoFolder)) {
                terminal.note("the stream has a part in the shared queue, which is checked as a whole");
                all.add(StreamName.SHARED_QUEUE);
            } else if (only != null && hasNoFolder) {
                throw CommandFailure.refused("there is no stream '" + Problem.quote(only) + "' in " + directory);
            }
            if (only == null) {
                verify.badFolders().forEach(bad -> print(bad, null));
                verify.vanishedStreams().forEach(missing -> print(missing, null));
            }
            verify.missingFolders(name -> only == null || name.owner().value().equals(only))
                    .forEach(missing -> print(missing, null));
            for (StreamName name : all) {
                begin(name, "");
                verify.check(name, this::checked);
            }
        } catch (ConfigurationException e) {
            throw CommandFailure.usage("--data: " + e.getMessage());
        }
    }

    private void noteQueue() {
        terminal.note(
                "no stream of that name has a folder; a young one lies in the shared queue, which is checked as a whole");
    }

    private void checked(Generation generation, CheckProgress progress) {
        progress.findings().forEach(finding -> print(finding, finding.eventId(generation)));
        progress(progress.bytes(), progress.bytesTotal(), progress.events());
        if (progress.end()) {
            String first = idText(generation, progress.first());
            end(progress.files(), progress.events(), progress.bytes(), first, idText(generation, progress.last()), -1);
        }
    }

    private void print(Finding finding, @Nullable String event) {
        finding(finding.isDamage(), finding.kind().text(), finding.file(), event, finding.what());
    }

    // ---- a backup

    private void backup(String where) {
        try {
            ObjectStore store = StoreUrl.store(where);
            List<ObjectStore> shards = ClusterTier.shards(where);
            boolean found = false;
            for (ObjectStore part : shards.isEmpty() ? List.of(store) : shards) {
                inShard = shards.isEmpty() ? "" : " (shard " + shards.indexOf(part) + ")";
                found |= backup(part);
            }
            if (!found) {
                throw CommandFailure.refused("there is no backup of "
                        + (stream == null ? "any stream" : "a stream '" + Problem.quote(stream) + "'") + " in "
                        + where);
            }
        } catch (IllegalArgumentException e) {
            throw CommandFailure.usage("--backup: " + e.getMessage());
        } catch (IOException e) {
            throw CommandFailure.refused("the backup in " + where + " can't be read: " + e.getMessage());
        }
    }

    /** Checks a backup, or the tier of a server or shard. Returns false if the store lacks the requested streams. */
    private boolean backup(ObjectStore store) throws IOException {
        UnfinishedRunFile.read(store).ifPresent(unfinished -> {
            terminal.note(unfinished.warning());
            damages += stream == null ? unfinished.missing().size() : 0;
        });
        BackupCheck check = new BackupCheck(store);
        checked = inShard.strip();
        long damagesBefore = damages;
        check.unrecorded(stream).forEach(what -> damage("damage", what));
        long before = queues;
        int found = check.run(stream, this::checked);
        found += check.runDeleted(stream, this::checkedDeleted, what -> {
            checked = "";
            damage("damage", what);
        });
        if (found == 0 && queues == before) {
            return damages > damagesBefore || (stream == null && (check.isOfShard() || !inShard.isEmpty()));
        }
        if (stream != null && queues > before) {
            noteQueue();
        } else if (stream != null) {
            int unused = check.run(StreamName.SHARED_QUEUE.value(), this::checked);
            if (queues > before) {
                terminal.note("the stream may have newer events in the shared queue, which is checked as a whole");
            }
        }
        return true;
    }

    private void checked(BackupCheck.Checked backedUp) {
        begin(backedUp.stream().name(), backedUp.member() < 0 ? inShard : " (member " + backedUp.member() + ")");
        if (!inShard.isEmpty() && backedUp.member() > 0) {
            streams--; // only its head counts as a stream
        }
        printResult(backedUp);
    }

    private void checkedDeleted(BackupCheck.Checked backedUp) {
        begin(backedUp.stream().name(), " (deleted)");
        streams -= isHidden ? 0 : 1;
        printResult(backedUp);
    }

    private void printResult(BackupCheck.Checked backedUp) {
        Generation generation = backedUp.stream().generation();
        backedUp.damage().forEach(what -> damage("damage", what));
        end(
                backedUp.segments(),
                backedUp.events(),
                backedUp.bytes(),
                idText(generation, backedUp.first()),
                idText(generation, backedUp.last()),
                -1);
    }

    private static @Nullable String idText(Generation generation, Position id) {
        return id.equals(Position.ZERO) ? null : generation.idText(id);
    }

    // ---- online

    private int online(TidemarkClient client) {
        String only = stream;
        List<String> names = only == null
                ? StreamsCommand.all(client).stream()
                        .map(one -> one.text("stream", ""))
                        .toList()
                : List.of(Arguments.stream(only));
        if (!unlisted.isEmpty()) {
            damage("unchecked", unlisted);
        }
        for (String name : names) {
            try {
                online(client, new StreamName(name));
            } catch (TidemarkException refused) {
                // One stream's refusal doesn't concern the others. Status 0 means that no response came.
                if (only != null || refused.status() == 0 || refused.status() == 401) {
                    throw refused;
                }
                skip(new StreamName(name), client, refused.getMessage());
            }
        }
        return names.size();
    }

    private void online(TidemarkClient client, StreamName name) {
        begin(name, "");
        read(client.call("POST", Map.of(), "streams", name.value(), "verify"), client, name);
        InputStream journal =
                new HttpBackupSource(client).ofJournal("POST", name.journal(), BackupSource.WHOLE, "verify");
        if (journal != null) {
            begin(name.journal(), "");
            read(journal, client, name);
        }
    }

    /** Reports a stream whose check has failed. That is a finding, unless the stream is gone by now. */
    private void skip(StreamName name, TidemarkClient client, @Nullable String why) {
        if (new HttpBackupSource(client).isGone(name)) {
            streams--;
            terminal.note(name + " has expired or was deleted during this run");
        } else {
            damage("unchecked", String.valueOf(why));
        }
    }

    private void read(InputStream response, TidemarkClient client, StreamName name) {
        String url = client.toString();
        JsonFields end = null;
        try (response) {
            LineReader lines = new LineReader(response, LINE_BYTES_MAX);
            for (byte[] line = lines.next(); line != null; line = lines.next()) {
                JsonFields fields = JsonFields.of(line);
                switch (fields.text("type", "")) {
                    case "finding" ->
                        finding(
                                fields.isTrue("damage"),
                                fields.text("kind", "finding"),
                                fields.text("file"),
                                fields.text("event"),
                                (fields.has("member") ? "member " + fields.number("member", 0) + ": " : "")
                                        + fields.text("detail", ""));
                    case "progress" ->
                        progress(
                                fields.number("bytes", 0), fields.number("bytes_total", 0), fields.number("events", 0));
                    case "end" -> end = fields;
                    default -> {
                        // a line that later servers may send
                    }
                }
            }
        } catch (IOException | JsonFields.Malformed e) {
            breaksOff(name, client, CommandFailure.lost(url, e));
            return;
        }
        if (end == null) {
            breaksOff(name, client, "the answer of " + url + " was cut");
            return;
        }
        end(
                end.number("files", 0),
                end.number("events", 0),
                end.number("bytes", 0),
                end.text("first"),
                end.text("last"),
                end.number("compared", 0));
    }

    /** A response also breaks off if its stream is deleted meanwhile. The other streams are then still checked. */
    private void breaksOff(StreamName name, TidemarkClient client, String why) {
        if (stream != null || !new HttpBackupSource(client).isGone(name)) {
            throw CommandFailure.notReachable(why + "; the check isn't complete");
        }
        skip(name, client, why);
    }

    // ---- output: a line for each finding, a summary of each stream, and progress on a terminal

    private void begin(StreamName name, String part) {
        checked = name + part;
        isHidden = name.isHidden();
        queues += name.isShared() ? 1 : 0;
        damagesOfStream = 0;
        streams += isHidden ? 0 : 1;
    }

    private void damage(String kind, String what) {
        finding(true, kind, /* file= */ null, /* event= */ null, what);
    }

    /**
     * Prints a finding.
     *
     * @param damage false if the finding is only for information
     * @param file name of the file, or null
     */
    private void finding(boolean damage, String kind, @Nullable String file, @Nullable String event, String what) {
        if (damage) {
            damages++;
            damagesOfStream++;
        }
        terminal.clearProgress();
        boolean named = event == null || what.contains(event);
        terminal.print((checked.isEmpty() ? "" : checked + ": ") + kind + ": "
                + (file == null || file.isEmpty() ? "" : Problem.visible(file) + ": ") + (named ? "" : event + ": ")
                + what.replaceAll("\\p{Cntrl}+", " ") + "\n");
        terminal.flush();
    }

    private void progress(long bytes, long bytesTotal, long events) {
        long percent = bytesTotal <= 0 ? 0 : Math.min(100, bytes * 100 / bytesTotal);
        terminal.progress(() -> "verifying " + checked + ": " + percent + "%, " + events + " events");
    }

    /**
     * Prints the summary of a stream.
     *
     * @param compared number of events compared with the live log; negative if none were to be compared
     */
    private void end(
            long files, long events, long bytes, @Nullable String first, @Nullable String last, long compared) {
        terminal.clearProgress();
        String range = first == null || last == null ? "" : ", " + first + " to " + last;
        String live = compared < 0 ? "" : ", " + compared + " compared with the live log";
        terminal.print(checked + ": "
                + (damagesOfStream == 0 ? "good" : findings(damagesOfStream)) + ", " + events
                + (isHidden ? " records in " : " events in ") + files
                + (files == 1 ? " file" : " files")
                + String.format(Locale.ROOT, " (%.1f MB)", bytes / 1e6) + range + live + "\n");
        terminal.flush();
    }

    /** Prints the last line, which sums up all streams. Left out if there is exactly one. */
    private void endAll() {
        if (streams != 1) {
            terminal.print(streams + (queues > 0 ? " streams with folders, and the shared queue: " : " streams: ")
                    + (damages == 0 ? "all good" : findings(damages)) + "\n");
        }
        terminal.flush();
    }

    private static String findings(long count) {
        return count + (count == 1 ? " finding" : " findings");
    }
}

package dev.tidemark.cli;

import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CollectionHint;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.Appended;
import dev.tidemark.client.TidemarkClient;
import dev.tidemark.client.TidemarkException;
import dev.tidemark.client.wire.JsonFields;
import dev.tidemark.client.wire.JsonText;
import dev.tidemark.event.id.Problem;
import dev.tidemark.event.settings.Setting;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code streams}: lists, shows, creates, changes, finishes and deletes streams. Each subcommand is a method. Without a subcommand, the streams are listed.
 */
@Command(
        name = "streams",
        description = "List, show, create, change, finish or delete streams (default: list).",
        addMethodSubcommands = false) // picocli would add them in any order
final class StreamsCommand implements Runnable {
    static final List<String> SUBCOMMANDS = List.of("list", "show", "create", "set", "finish", "release", "delete");

    private static final String TOTAL = "List also the number of all appended events (default on a terminal).";

    private static final String PREFIX = "Only streams whose names begin with this.";
    private static final String SORT = "name (default), or size: the largest first, and a last line with the sum.";
    private static final String YES = "Don't ask before a limit removes events. Needed without a terminal.";

    private final Terminal terminal;

    /** Options of the server, allowed before and after a subcommand. */
    @Mixin
    private ServerOptions server = new ServerOptions();

    @Option(names = "--total", description = TOTAL)
    private boolean total;

    @Option(names = "--prefix", paramLabel = "TEXT", description = PREFIX)
    private @Nullable String commonPrefix;

    @Option(names = "--sort", paramLabel = "ORDER", description = SORT)
    private @Nullable String commonSort;

    StreamsCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public void run() {
        list(/* asked= */ false, /* prefix= */ null, /* sort= */ null);
    }

    @Command(
            description = {
                "List the streams: events in the live log and in the archive, size on disk and in Redis,",
                "age of the oldest and the newest event, and events a second since the first live one."
            },
            mixinStandardHelpOptions = true)
    void list(
            @Option(names = "--total", description = TOTAL) boolean asked,
            @Option(names = "--prefix", paramLabel = "TEXT", description = PREFIX) @Nullable String prefix,
            @Option(names = "--sort", paramLabel = "ORDER", description = SORT) @Nullable String sort) {
        String order = sort != null ? sort : Objects.requireNonNullElse(commonSort, "name");
        if (!order.equals("name") && !order.equals("size")) {
            throw CommandFailure.usage("--sort is '" + Problem.quote(order) + "'; allowed is name or size");
        }
        int unused = server.ask(client -> {
            List<JsonFields> streams =
                    all(client, prefix != null ? prefix : Objects.requireNonNullElse(commonPrefix, ""));
            if (order.equals("size")) {
                streams.sort(Comparator.comparingLong(StreamList::bytes).reversed());
            }
            StreamList list =
                    new StreamList(System.currentTimeMillis(), streams, asked || total || terminal.outIsTerminal());
            terminal.print(list.heading());
            streams.forEach(stream -> terminal.print(list.line(stream)));
            if (order.equals("size")) {
                terminal.print(StreamList.sum(streams));
            }
            return streams.size();
        });
        terminal.flush();
    }

    /** All streams, as the server describes them. */
    static List<JsonFields> all(TidemarkClient client) {
        return all(client, "");
    }

    private static List<JsonFields> all(TidemarkClient client, String prefix) {
        List<JsonFields> all = new ArrayList<>();
        eachPage(
                client,
                prefix.isEmpty() ? Map.of("seam", "true") : new TreeMap<>(Map.of("seam", "true", "prefix", prefix)),
                all::addAll);
        return all;
    }

    /** Passes on the streams of each page of a list. */
    static void eachPage(TidemarkClient client, Map<String, String> parameters, Consumer<List<JsonFields>> taker) {
        Map<String, String> query = new LinkedHashMap<>(parameters);
        String after = null;
        do {
            if (after != null) {
                query.put("after", after);
            }
            byte[] response = call(client, "GET", query, "streams");
            try {
                JsonFields page = JsonFields.of(response);
                if (page.has("missing_shards")) {
                    // A backup would treat the missing streams as deleted.
                    throw CommandFailure.refused(
                            "the list of streams isn't complete, because a part of the cluster has no node now; try again");
                }
                taker.accept(page.objects("streams"));
                after = page.text("next");
            } catch (JsonFields.Malformed e) {
                throw CommandFailure.refused("the server's answer isn't a list of streams: " + e.getMessage());
            }
        } while (after != null);
    }

    /** One stream, as the server describes it. */
    static JsonFields one(TidemarkClient client, String stream) {
        return JsonFields.of(call(client, "GET", Map.of(), "streams", stream));
    }

    /** An object inside another; an empty one if it is missing. */
    static JsonFields part(JsonFields whole, String key) {
        return JsonFields.of(Objects.requireNonNullElse(whole.raw(key), new byte[] {'{', '}'}));
    }

    static byte[] call(TidemarkClient client, String method, Map<String, String> query, String... path) {
        try (InputStream response = client.call(method, query, path)) {
            return response.readAllBytes();
        } catch (IOException e) {
            throw CommandFailure.notReachable(CommandFailure.lost(client.toString(), e));
        }
    }

    @Command(description = "Show a stream's settings and where its events are.", mixinStandardHelpOptions = true)
    void show(@Parameters(paramLabel = "NAME", description = "Name of the stream.") String stream) {
        String name = Arguments.stream(stream);
        byte[] response = server.ask(client -> call(client, "GET", Map.of(), "streams", name));
        JsonFields shown = JsonFields.of(response);
        print(
                AdoptedStreamText.isAdopted(shown)
                        ? new AdoptedStreamText(shown).shown()
                        : JsonText.indent(response) + "\n");
    }

    @Command(description = "Create a stream, or change settings of one that exists.", mixinStandardHelpOptions = true)
    void create(
            @Option(names = "--yes", description = YES) boolean yes,
            @Option(names = "--set", paramLabel = "KEY=VALUE", description = "The same as KEY=VALUE without --set.")
                    @Nullable
                    List<String> set,
            @Parameters(index = "0", paramLabel = "NAME", description = "Name of the stream.") String stream,
            @Parameters(
                            index = "1..*",
                            arity = "0..*",
                            paramLabel = "KEY=VALUE",
                            description = {
                                "A setting; null resets it. Common ones:",
                                "event_max_age=30d erases older events",
                                "archive_max_bytes=10GiB limits the disk space",
                                "expire_after=24h deletes a stream without appends",
                                "live_max_events=1000 limits the events in Redis",
                                "collect=orders/ copies all streams of a prefix"
                            })
                    @Nullable
                    List<String> more) {
        List<String> written = new ArrayList<>(set == null ? List.of() : set);
        written.addAll(more == null ? List.of() : more);
        Map<String, @Nullable Object> settings = Arguments.settings(written);
        String name = Arguments.stream(stream);
        boolean created = server.ask(client -> {
            announce(client, name, settings, yes);
            return client.create(name, settings);
        });
        print(stream + (created ? ": created\n" : ": exists; settings merged\n"));
        CollectionHint.ofPattern(name).ifPresent(terminal::note);
    }

    @Command(description = "Change settings of a stream.", mixinStandardHelpOptions = true)
    void set(
            @Option(names = "--yes", description = YES) boolean yes,
            @Parameters(index = "0", paramLabel = "NAME", description = "Name of the stream.") String stream,
            @Parameters(
                            index = "1..*",
                            arity = "1..*",
                            paramLabel = "KEY=VALUE",
                            description = "A setting, such as live_max_events=1000; null resets it.")
                    List<String> changes) {
        Map<String, @Nullable Object> settings = Arguments.settings(changes);
        String name = Arguments.stream(stream);
        boolean unused = server.ask(client -> {
            // A mistyped name must not create a stream.
            JsonFields found = one(client, name);
            announce(client, name, settings, yes);
            return client.create(found.text("stream", name), settings);
        });
        print(stream + ": " + Problem.visible(String.join(" ", changes)) + "\n");
    }

    /** Names the events that the settings remove, and fails unless the user agrees to that. */
    private void announce(TidemarkClient client, String name, Map<String, @Nullable Object> settings, boolean yes) {
        long nowMs = System.currentTimeMillis();
        try {
            Setting.refuseDoubtfulTimes(settings, nowMs);
        } catch (Problem doubtful) {
            throw CommandFailure.usage(doubtful.detail());
        }
        List<String> warnings = LimitWarning.of(client, name, settings, nowMs);
        warnings.forEach(warning -> terminal.note(name + ": " + warning));
        if (!warnings.isEmpty()
                && !yes
                && !(terminal.canAsk() && terminal.agrees("Change the settings? Removed events are gone for good."))) {
            throw CommandFailure.refused("nothing was changed; --yes changes the settings");
        }
    }

    @Command(
            description = "Finish a stream for good: it accepts no more events, and its subscriptions end.",
            mixinStandardHelpOptions = true)
    void finish(
            @Parameters(index = "0", paramLabel = "NAME", description = "Name of the stream.") String stream,
            @Parameters(
                            index = "1",
                            arity = "0..1",
                            paramLabel = "REASON",
                            defaultValue = Arguments.DONE,
                            description = "Any text for the readers (default: ${DEFAULT-VALUE}).")
                    String typed) {
        String name = Arguments.stream(stream);
        String reason = Arguments.reason(typed);
        Appended finish = server.ask(client -> {
            mustExist(client, name);
            return client.producer(name).finish(reason);
        });
        print(stream + (finish.duplicate() ? ": finished already\n" : ": finished\n"));
    }

    /** Fails unless the stream exists, so that a mistyped name creates no stream. The check is skipped for a token that may only write. */
    private static void mustExist(TidemarkClient client, String stream) {
        try {
            var unused = one(client, stream);
        } catch (TidemarkException e) {
            if (e.status() != 403) {
                throw e;
            }
        }
    }

    @Command(description = "Delete a stream: its live log and its archive.", mixinStandardHelpOptions = true)
    void delete(
            @Option(names = "--yes", description = "Don't ask for confirmation on a terminal.") boolean yes,
            @Parameters(paramLabel = "NAME", description = "Name of the stream.") String stream) {
        String name = Arguments.stream(stream);
        if (!yes && !terminal.agrees("Delete the stream '" + Problem.visible(name) + "' with all its events?")) {
            throw CommandFailure.refused("nothing was deleted");
        }
        List<String> hints = new CopyOnWriteArrayList<>();
        byte[] response = server.askWithHints(hints::add, client -> deleteOne(client, name));
        print(stream + ": deleted\n");
        hints.forEach(terminal::note);
        if (response.length > 0) {
            terminal.note(JsonFields.of(response).text("warning", ""));
        }
    }

    /** Deletes a stream. A missing name that ends like a prefix gets its own error, because the usual hint to create a collection is meant for readers. */
    private static byte[] deleteOne(TidemarkClient client, String name) {
        try {
            return call(client, "DELETE", Map.of(), "streams", name);
        } catch (TidemarkException e) {
            if (e.status() == 404 && name.matches("(?s).*[/*>#]")) {
                throw CommandFailure.refused(
                        "no stream has the name '" + Problem.quote(name)
                                + "'; this command deletes one stream at a time, and 'tidemark streams --prefix TEXT' lists those of a prefix");
            }
            throw e;
        }
    }

    @Command(
            description = "Allow trimming an adopted entry that is too large to archive.",
            mixinStandardHelpOptions = true)
    void release(
            @Parameters(index = "0", paramLabel = "NAME", description = "Name of the stream.") String stream,
            @Parameters(index = "1", paramLabel = "ID", description = "Id that Redis gave the entry.") String id) {
        String name = Arguments.stream(stream);
        byte[] unused = server.ask(client -> call(client, "POST", Map.of("id", id), "streams", name, "release"));
        print(stream + ": " + id + " may be trimmed\n");
    }

    private void print(String line) {
        terminal.print(line);
        terminal.flush();
    }
}

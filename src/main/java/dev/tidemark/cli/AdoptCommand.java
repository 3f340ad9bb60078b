package dev.tidemark.cli;

import dev.tidemark.cli.terminal.Arguments;
import dev.tidemark.cli.terminal.CommandFailure;
import dev.tidemark.cli.terminal.ServerOptions;
import dev.tidemark.cli.terminal.Terminal;
import dev.tidemark.client.TidemarkClient;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code adopt KEY}: adopts a Redis stream that other programs write, and waits until its entries are archived. */
@Command(name = "adopt", description = "Archive a Redis stream that other programs write. Nothing in Redis is changed.")
final class AdoptCommand implements Runnable {
    private static final long POLL_MS = 100;
    /** Time that the server gets to connect to Redis, before the command stops waiting. */
    private static final long UNREACHABLE_NS = 1_000_000_000L;
    /** Time for the archive to catch up with a part, while reading pauses. */
    private static final long PAUSED_NS = 3_000_000_000L;

    private final Terminal terminal;

    @Mixin
    private ServerOptions server = new ServerOptions();

    @Option(names = "--as", paramLabel = "NAME", description = "Name of the stream here (default: the key).")
    private @Nullable String name;

    @Option(
            names = "--source",
            paramLabel = "SOURCE",
            description = "Name of the Redis, from adopt.sources. Not needed if there is only one.")
    private @Nullable String source;

    @Parameters(paramLabel = "KEY", description = "Key of the stream in Redis.")
    private String key = "";

    AdoptCommand(Terminal terminal) {
        this.terminal = terminal;
    }

    @Override
    public void run() {
        String stream = Arguments.stream(name == null ? key : name);
        Map<String, Object> adopt = new LinkedHashMap<>(Map.of("key", key));
        if (source != null) {
            adopt.put("source", source);
        }
        AdoptedStreamText text = server.ask(client -> {
            boolean unused = client.create(stream, Map.of("adopt", adopt));
            return caughtUp(client, stream);
        });
        terminal.clearProgress();
        if (text.isPaused() || text.isUnreadable()) {
            throw CommandFailure.refused(stream + " is adopted, but can't be read yet: " + text.trouble());
        }
        terminal.print(text.adopted());
        terminal.flush();
    }

    /** Waits until all existing entries are archived, or until nothing has moved for a while. */
    private AdoptedStreamText caughtUp(TidemarkClient client, String stream) {
        String before = "";
        long sinceNs = System.nanoTime();
        while (true) {
            AdoptedStreamText now = describe(client, stream);
            if (now.isCaughtUp()) {
                // The counts are exact only when everything is in the archive.
                byte[] unused = StreamsCommand.call(client, "POST", Map.of(), "streams", stream, "fold");
                return describe(client, stream);
            }
            long stillNs = System.nanoTime() - sinceNs;
            if (!now.progress().equals(before)) {
                before = now.progress();
                sinceNs = System.nanoTime();
            } else if ((now.isMissingOrUnreachable() && stillNs > UNREACHABLE_NS)
                    || (now.isPaused() && stillNs > PAUSED_NS)) {
                return now;
            }
            terminal.progress(now::progress);
            Terminal.pause(POLL_MS);
        }
    }

    private static AdoptedStreamText describe(TidemarkClient client, String stream) {
        return new AdoptedStreamText(StreamsCommand.one(client, stream));
    }
}

package dev.tidemark.support.cluster;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.archive.shared.CopiedEntries;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.support.Waiting;
import dev.tidemark.support.client.Api;
import dev.tidemark.support.load.Ledger;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.ObjectStore;
import dev.tidemark.tier.QueueSegments;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks that the two marks of streams never go back: the watermark W as any node shows it, and the safe mark S as the tier has it. S is in
 * the names of a stream's own segments, or for a young stream in the copy of its shard's shared queue. No node may show a W above S, because
 * that W would go back if the node died now.
 */
public final class ClusterMarks {
    private static final Pattern SEGMENT = Pattern.compile(".*/(\\d+)-(\\d+)_[^/]*\\.seg");

    private final Path tier;

    // The marks of each stream, as ids; empty before its first event.
    private final Map<String, String> shown = new HashMap<>();
    private final Map<String, String> safe = new HashMap<>();

    public ClusterMarks(Path tier) {
        this.tier = tier;
    }

    /** Looks at W, which wakes an idle stream. A node that can't answer for the stream now says so, and its W doesn't count. */
    public void checkShown(String stream, Api node, Ledger ledger) {
        Api.Answer tail = node.get(Api.stream(stream) + "/tail?n=1");
        shown.putIfAbsent(stream, "");
        if (tail.status() == 200 && tail.json().getBoolean("complete")) {
            String now =
                    Objects.requireNonNullElse(tail.json().getJsonObject("seam").getString("watermark"), "");
            notBelow(stream, "W", now, shown.get(stream), ledger);
            shown.put(stream, now);
        }
    }

    /** Notes that a stream is idle. Redis has none of its events then, so its W is its last event. */
    public void idle(String stream, String lastId) {
        shown.put(stream, lastId);
    }

    /** Looks at S of all streams that have come up so far. */
    public void checkSafe(Ledger ledger) {
        Map<String, Position> inTier = Waiting.await("the tier is listed")
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .ignoreExceptionsInstanceOf(NoSuchFileException.class)
                .until(this::newestInTier, all -> true);
        shown.forEach((stream, watermark) -> {
            Position newest = inTier.getOrDefault(stream, Position.ZERO);
            String now = newest.equals(Position.ZERO) ? "" : EventId.of(newest).toString();
            notBelow(stream, "S", now, safe.getOrDefault(stream, ""), ledger);
            notBelow(stream, "S, compared with W,", now, watermark, ledger);
            safe.put(stream, now);
        });
    }

    /** S of one stream as the tier has it now. */
    public String safe(String stream) {
        shown.putIfAbsent(stream, "");
        checkSafe(new Ledger());
        return safe.getOrDefault(stream, "");
    }

    private static void notBelow(String stream, String mark, String now, String least, Ledger ledger) {
        if (now.compareTo(least) < 0) {
            ledger.watermarkBack(stream + ": " + mark + " is '" + now + "', below '" + least + "'");
        }
    }

    private Map<String, Position> newestInTier() throws IOException {
        Map<String, Position> newest = new HashMap<>();
        for (Path shard : Disk.entries(tier)) {
            DirectoryStore store = new DirectoryStore(shard);
            // The queue comes first, so that a stream that moves meanwhile is found in one of the two places.
            newest.putAll(CopiedEntries.newestEvents(QueueSegments.excerpts(store)));
            for (String stream : shown.keySet()) {
                for (ObjectStore.Stored object : store.list("s/" + stream + "/", "", Integer.MAX_VALUE)) {
                    Matcher name = SEGMENT.matcher(object.name());
                    if (name.matches()) {
                        Position through = new Position(Long.parseLong(name.group(1)), Long.parseLong(name.group(2)));
                        newest.merge(stream, through, Position::max);
                    }
                }
            }
        }
        return newest;
    }
}

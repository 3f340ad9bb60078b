package dev.tidemark.server;

import dev.tidemark.archive.data.Disk;
import dev.tidemark.event.id.EventId;
import dev.tidemark.event.id.Position;
import dev.tidemark.tier.DirectoryStore;
import dev.tidemark.tier.ObjectStore;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.awaitility.Awaitility;

/**
 * Checks that the two marks of a stream never go back: the watermark W as any node shows it, and the safe mark S as the names of the
 * segments tell it. No node may show a W above S, because that W would go back if the node died now.
 */
final class ClusterMarks {
    private static final Pattern SEGMENT = Pattern.compile(".*/(\\d+)-(\\d+)_[^/]*\\.seg");

    private final String stream;
    private final Path tier;
    private String shown = "";
    private String safe = "";

    ClusterMarks(String stream, Path tier) {
        this.stream = stream;
        this.tier = tier;
    }

    /** Looks at both marks. A node that can't answer for the stream now says so, and its W doesn't count. */
    void check(Api node, Ledger ledger) {
        Api.Answer tail = node.get(Api.stream(stream) + "/tail?n=1");
        if (tail.status() == 200 && tail.json().getBoolean("complete")) {
            String now =
                    Objects.requireNonNullElse(tail.json().getJsonObject("seam").getString("watermark"), "");
            notBelow("W", now, shown, ledger);
            shown = now;
        }
        String inTier = Awaitility.await("the tier is listed")
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .ignoreExceptionsInstanceOf(NoSuchFileException.class)
                .until(this::newestInTier, id -> true);
        notBelow("S", inTier, safe, ledger);
        notBelow("S, compared with W,", inTier, shown, ledger);
        safe = inTier;
    }

    private void notBelow(String mark, String now, String least, Ledger ledger) {
        if (now.compareTo(least) < 0) {
            ledger.watermarkBack(stream + ": " + mark + " is '" + now + "', below '" + least + "'");
        }
    }

    private String newestInTier() throws IOException {
        Position newest = Position.ZERO;
        for (Path shard : Disk.entries(tier)) {
            for (ObjectStore.Stored object :
                    new DirectoryStore(shard).list("s/" + stream + "/", "", Integer.MAX_VALUE)) {
                Matcher name = SEGMENT.matcher(object.name());
                if (name.matches()) {
                    newest = Position.max(
                            newest, new Position(Long.parseLong(name.group(1)), Long.parseLong(name.group(2))));
                }
            }
        }
        return newest.equals(Position.ZERO) ? "" : EventId.of(newest).toString();
    }
}

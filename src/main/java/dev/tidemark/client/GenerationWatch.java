package dev.tidemark.client;

import dev.tidemark.client.TidemarkException.Stored;
import dev.tidemark.client.wire.Ids;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;

/** Detects that a producer's stream has expired or was deleted between two appends. Used only by the thread that has the producer's turn. */
final class GenerationWatch {
    private final String gone;

    private boolean fails;
    private boolean failed;
    /** The cursor of the last acknowledgement; empty before the first. */
    private String cursor = "";

    GenerationWatch(String stream) {
        gone = "stream '" + stream + "' expired or was deleted after this writer's last append";
    }

    boolean addsConditions() {
        return fails;
    }

    void failInstead() {
        fails = true;
    }

    /**
     * Makes one try of an append. With {@link Producer#failIfRecreated}, the append gets the condition that the stream ends at the producer's last event,
     * because such an append never creates a stream. If a refusal shows that the stream still exists, the append is sent again without that condition.
     */
    Acknowledgement send(Expect expect, Function<Expect, Acknowledgement> send) {
        if (failed) {
            throw failure(Stored.NO, "nothing was stored");
        }
        if (!fails || cursor.isEmpty()) {
            return send.apply(expect);
        }
        try {
            return send.apply(expect.isAnything() ? Expect.last(cursor) : expect);
        } catch (TidemarkException e) {
            if (e.status() == 412 && isOther(Objects.requireNonNullElse(e.field("cursor"), ""))) {
                throw failure(Stored.NO, "nothing was stored");
            }
            // Another writer has appended, or this kind of stream takes no condition.
            if (expect.isAnything() && (e.status() == 412 || e.status() == 400)) {
                return send.apply(expect);
            }
            throw e;
        }
    }

    /** Compares an acknowledgement's generation with the previous one's, and warns or throws if they differ. */
    void acknowledged(Appended appended, Consumer<String> warn) {
        boolean recreated = !cursor.isEmpty() && isOther(appended.cursor());
        cursor = appended.cursor();
        if (recreated && fails) {
            throw failure(Stored.UNKNOWN, "this append went to a new stream of that name");
        }
        if (recreated) {
            warn.accept(gone + "; the new stream of that name lacks the earlier events");
        }
    }

    private boolean isOther(String seen) {
        return !Ids.generation(seen).equals(Ids.generation(cursor));
    }

    private TidemarkException failure(Stored stored, String outcome) {
        failed = true;
        return TidemarkException.of(TidemarkException.RECREATED, gone, false, null)
                .with(stored, "; " + outcome);
    }
}

package dev.tidemark.shard.interim;

import dev.tidemark.event.StoredFormat;
import dev.tidemark.livelog.StoredEnds;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Reads and writes the <i>voucher</i>, a text in Redis. With it, an owner guarantees that Redis has the <i>end</i> of
 * each stream whose events may have been trimmed. An end is a summary of the stream's archive ({@link EndText}). An
 * interim owner serves from the ends, so there is none without a valid voucher. One context.
 *
 * <pre>
 *   &lt;layout&gt;.&lt;newest stored format&gt; &lt;epoch&gt; &lt;run of Redis&gt; &lt;renewals&gt; &lt;note&gt;
 * </pre>
 *
 * <ol>
 *   <li>A new owner looks for the previous owner's voucher ({@link #find}). That must have the previous owner's epoch,
 *       so an owner in between that kept no ends invalidates it. It must also name the present run of Redis, because a
 *       restart or failover may have lost ends.
 *   <li>Once the new owner may serve, it replaces that voucher with its own ({@link #inherit}).
 *   <li>An owner with archives renews its voucher every few seconds ({@link #renew}). If it finds no valid one, it
 *       writes all ends anew, and the text is "unfinished" meanwhile.
 *   <li>If no interim owner may follow, the text becomes "withdrawn" ({@link #withdraw}).
 * </ol>
 *
 * <p>The <i>note</i> has the owner's address, and the claim in the tier under which it serves. With these, the next
 * owner can check that this one is dead, and serve before it has a claim of its own.
 */
public final class TrustMarker {

    /** The version of {@link EndText}. */
    static final int LAYOUT = 1;

    private static final String WITHDRAWN = "withdrawn";

    private final StoredEnds table;
    private final long epoch;

    /**
     * Number of renewals that Redis has confirmed. A voucher with a lower number shows that Redis's keys were replaced
     * by an older copy.
     */
    private long renewals;

    private volatile boolean withdrawn;

    public TrustMarker(StoredEnds table, long epoch) {
        this.table = table;
        this.epoch = epoch;
    }

    /**
     * The beginning of a voucher, up to the number of renewals. It includes the newest stored format that this build
     * knows, so that only a build with the same formats accepts the voucher. The tier's marker would lock an older
     * build out, but an interim owner doesn't see that marker.
     *
     * @param history identifies the run of Redis
     */
    private static String prefix(long epoch, String history) {
        return LAYOUT + "." + StoredFormat.newest() + " " + epoch + " " + history + " ";
    }

    /**
     * A valid voucher that the previous owner has left.
     *
     * @param text the whole voucher
     * @param history identifies the run of Redis in which the voucher was written
     * @param note that owner's URL and term, as text; empty if it has left none
     */
    public record Left(String text, String history, String note) {}

    /**
     * Reads the previous owner's voucher. Call it after the claim in Redis.
     *
     * @param predecessor epoch of the last owner that may have served
     * @return empty unless the ends can be trusted
     */
    public Future<Optional<Left>> find(long predecessor) {
        Future<String> history = table.runIds();
        return table.voucher()
                .compose(found -> history.map(same -> {
                    String prefix = prefix(predecessor, same);
                    if (same.isEmpty() || !found.startsWith(prefix)) {
                        return Optional.empty();
                    }
                    int blank = found.indexOf(' ', prefix.length());
                    return Optional.of(new Left(found, same, blank < 0 ? "" : found.substring(blank + 1)));
                }));
    }

    /** Replaces the previous owner's voucher with this owner's. Only for an owner that may serve. */
    public Future<Void> inherit(Left left, String note) {
        // The 0 is this owner's number of renewals.
        return table.replaceVoucher(left.text, prefix(epoch, left.history) + 0 + " " + note);
    }

    /**
     * Renews this owner's voucher. If that isn't valid any more, all ends are written first. One call at a time.
     *
     * @param check fails if the data in Redis can't be guaranteed
     * @param writeAll stores the ends of all streams
     */
    Future<Void> renew(String note, Supplier<Future<Void>> check, Supplier<Future<Void>> writeAll) {
        return table.runIds()
                .compose(history -> history.isEmpty()
                        ? Future.succeededFuture()
                        : table.voucher().compose(found -> {
                            String prefix = prefix(epoch, history);
                            // The voucher is good if it is this owner's latest, in this run of Redis. The last renewal
                            // may have been stored without a response, so one more renewal is accepted too.
                            boolean isGood = found.startsWith(prefix + renewals + " ")
                                    || found.startsWith(prefix + (renewals + 1) + " ");
                            // Otherwise clear the table, and write all ends anew. A placeholder stands in for the
                            // voucher meanwhile, and the final replacement expects it. If Redis loses the table during
                            // the writes, it loses the placeholder too, and the replacement fails.
                            String begun = "unfinished " + epoch;
                            Future<String> present = isGood
                                    ? Future.succeededFuture(found)
                                    : check.get()
                                            .compose(agrees -> table.clear(begun))
                                            .compose(empty -> writeAll.get())
                                            .map(begun);
                            return present.compose(text -> table.replaceVoucher(
                                            text, withdrawn ? WITHDRAWN : prefix + (renewals + 1) + " " + note))
                                    .onSuccess(renewed -> renewals++);
                        }));
    }

    /**
     * Withdraws this owner's voucher permanently, so that the next owner can't be an interim one. Checks again
     * afterwards, because a renewal may come in between.
     */
    public Future<Void> withdraw() {
        withdrawn = true;
        return table.voucher()
                .compose(found -> found.isEmpty() || found.equals(WITHDRAWN)
                        ? Future.succeededFuture()
                        : table.replaceVoucher(found, WITHDRAWN).compose(tried -> withdraw()));
    }
}

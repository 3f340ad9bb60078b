package dev.tidemark.shard.interim;

import dev.tidemark.event.StoredFormat;
import dev.tidemark.livelog.StoredEnds;
import io.vertx.core.Future;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The <i>voucher</i>: a marker in Redis by which an owner guarantees that Redis has the <i>end</i> of each stream whose
 * events may have been trimmed. An end is a summary of the stream's archive ({@link EndText}). Without a valid voucher
 * there is no interim owner. A voucher is valid only for the next owner, and only in the same run of Redis, because a
 * Redis that restarts or fails over may have lost writes. A server that keeps no ends leaves no voucher of its epoch.
 *
 * <p>Only an owner that may serve has the voucher, so its text ends with that owner's <em>note</em> for the next one.
 * Older versions compare only the beginning, and write no note. One context.
 */
public final class TrustMarker {

    /** The version of {@link EndText}. */
    static final int LAYOUT = 1;

    private static final String WITHDRAWN = "withdrawn";

    private final StoredEnds table;
    private final long epoch;

    /** Number of renewals that Redis has confirmed. A voucher with fewer comes from a copy of Redis's keys. */
    private long renewals;

    private volatile boolean withdrawn;

    public TrustMarker(StoredEnds table, long epoch) {
        this.table = table;
        this.epoch = epoch;
    }

    /**
     * The beginning of a voucher. The number of renewals and the note follow. It is valid only for a build that knows
     * the same formats, because an interim owner doesn't see the tier's marker of a newer one.
     */
    private static String prefix(long epoch, String history) {
        return LAYOUT + "." + StoredFormat.newest() + " " + epoch + " " + history + " ";
    }

    /**
     * A valid voucher of the previous owner.
     *
     * @param history the ids of the run of Redis in which the voucher was written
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

package dev.tidemark.shard.interim;

import dev.tidemark.livelog.StoredEnds;
import io.vertx.core.Future;
import java.util.function.Supplier;

/**
 * An owner's word that Redis has the end of each stream whose events it may lack. The word counts only for the next owner, and only as long as
 * Redis is the same: a Redis that restarts or fails over may have lost writes. A server that keeps no ends leaves no voucher of its epoch.
 * Any thread.
 */
public final class Voucher {

    /** The version of {@link EndText}. */
    static final int LAYOUT = 1;

    private final StoredEnds table;
    private final long epoch;

    public Voucher(StoredEnds table, long epoch) {
        this.table = table;
        this.epoch = epoch;
    }

    private static String text(long epoch, String history) {
        return LAYOUT + " " + epoch + " " + history;
    }

    /**
     * Makes the previous owner's voucher ours, if that is good. Comes after the claim.
     *
     * @param claimBefore the epoch that our claim has replaced
     * @return true if the ends can be trusted
     */
    public Future<Boolean> inherit(long claimBefore) {
        Future<String> history = table.history();
        return table.voucher()
                .compose(found -> history.compose(
                        same -> claimBefore != epoch - 1 || same.isEmpty() || !found.equals(text(claimBefore, same))
                                ? Future.succeededFuture(false)
                                : table.replaceVoucher(found, text(epoch, same)).map(true)));
    }

    /**
     * Vouches for the ends, unless our voucher is still good.
     *
     * @param check fails if Redis can't be vouched for
     * @param writeAll stores the ends of all streams
     */
    Future<Void> renew(Supplier<Future<Void>> check, Supplier<Future<Void>> writeAll) {
        return table.history()
                .compose(history -> table.voucher().compose(found -> {
                    if (history.isEmpty() || found.equals(text(epoch, history))) {
                        return Future.succeededFuture();
                    }
                    // If Redis loses the table meanwhile, it loses this too.
                    String begun = "unfinished " + epoch;
                    return check.get()
                            .compose(agrees -> table.clear(begun))
                            .compose(empty -> writeAll.get())
                            .compose(written -> table.replaceVoucher(begun, text(epoch, history)));
                }));
    }
}

/**
 * Take-overs without the tier. Each owner of a cluster's shard keeps the <b>end</b> of each stream in Redis. From these, the next one serves as
 * an <b>interim</b> owner, until it has fetched the archives.
 *
 * <p><b>Words.</b> An end is a summary of a stream's archive. A <i>voucher</i> ({@code TrustMarker}) is an owner's
 * guarantee that Redis has the streams' ends.
 *
 * <p>An interim owner needs each stream's end from Redis. So an upload allows a trim only once that end is stored
 * there. Without the tier, the interim owner can't see that Redis came back older. It therefore trusts the ends only
 * with a voucher of the owner just before, from the same run of Redis. Before an owner vouches for another run, it
 * writes the records and tombstones again that Redis has lost, because an owner with the archives reads only those.
 *
 * <p><b>An interim owner is a whole owner without a disk.</b> It folds, uploads and trims nothing, and is replaced
 * under the next epoch. So no running object changes its archive, and the replacement is an ordinary take-over. The
 * price is a second short pause.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.shard.interim;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;

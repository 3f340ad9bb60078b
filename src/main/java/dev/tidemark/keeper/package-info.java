/**
 * Owns the streams in memory. A keeper numbers a stripe's events, appends them to Redis, and holds the newest ones for
 * readers and the fold. This package also has the directory of a shard's streams, with their lifetimes, and the budget
 * for memory.
 *
 * <p><b>Threads.</b> Each {@code Keeper} is one event loop with one connection to Redis, and a hash assigns each stripe
 * to a keeper. Only that loop touches the stripe's owner and its parts, so they need no locks. {@code KeeperGroup}
 * passes calls from any thread to the loop. Other threads read the immutable snapshots in {@code KeeperStream}. {@code
 * StreamDirectory} serves any thread, and runs the changes to one stream name one at a time, under the <i>lock of the
 * name</i>.
 *
 * <p><b>Words.</b> A stripe is <i>opened</i> at its first use: the keeper reads the archive's end, fences the key if
 * necessary, and loads the newest entries. A stream is <i>awake</i> unless it is idle. The <i>registry</i> in Redis
 * lists the awake streams. A stream's <i>record</i> is its stored settings and attributes. <i>Quarantine</i> is a Redis
 * stream to which entries are moved that don't belong in a live log.
 *
 * <p><b>Reading order.</b> Begin with {@code stripe.StripeKeeper}, the states of a stripe and the path of an append.
 * Then read its parts: {@code append.AppendQueue}, {@code append.EventNumbering} and {@code stripe.StripeMemory}.
 * {@code stripe.StripeOpening}, {@code stripe.LossRules} and {@code stripe.Reconnect} handle starts and lost
 * connections, and {@code IdReservation} keeps ids unique across restarts. {@code Keeper} and {@code KeeperGroup} run
 * the loops. For whole streams, read {@code KeeperStream} and {@code StreamDirectory}, and then {@code IdleStreams} and
 * {@code Lifetimes}. The package {@code memory} bounds the memory.
 *
 * <p><b>Invariants.</b> A stripe has one owner. A client gets its acknowledgement only after Redis has stored the
 * events and memory has published them. No id is assigned twice, and entry ids only rise. The frontier never goes back,
 * and new ids lie above it. Each ordinal is an event, void, or part of a reported loss. Memory is bounded: when it is
 * full, appends wait or are refused.
 *
 * <p><b>A fence settles appends in doubt.</b> After a lost connection or a kill, the keeper moves the key's last id
 * above everything in flight, and reads what Redis has. After a lost connection, it resends what certainly wasn't
 * stored. A clean stop needs no fence, so imports under old ids can continue.
 *
 * <p><b>An append is a single write.</b> The ordinals of a refused append are assigned again, or the next append marks
 * them as void, because a second write could disagree with the first. For the same reason, producers are remembered
 * from the stored events.
 *
 * <p><b>An unused stripe stays open</b>, without events, until its stream becomes idle, because reopening would cost a
 * fence and a read. After a start, streams without unfolded events stay closed until they are needed. Only the
 * directory knows the idle streams. It lists and counts them by name, without an object for each.
 *
 * <p><b>A frontier also moves by monotonic time</b>, so that an unused stripe doesn't hold back the others while ids
 * are ahead of the clock. A clean stop records each stream's frontier, because a common one would make new events late.
 *
 * <p><b>A lifetime counts from the newest id</b>, so an append stores nothing more. A time is written into the record
 * only by imports, changes of a lifetime, renewing reads, and uses during a doubted jump of the clock.
 *
 * <p><b>An expiry is decided while no append runs</b> ({@code AppendGate}), under the lock of the stream's name. A
 * writer that comes meanwhile waits, and then finds the old stream or creates a new one.
 *
 * <p><b>The registry in Redis lists the streams that are awake</b>, and so does the file of acknowledgements. Only for
 * these streams are missing keys a loss. The registry also lists the queue itself, so that a start notices its loss. A
 * stream keeps its keys in Redis until the queue's index has its newest entry.
 *
 * <p><b>A single server's keepers have event loops of their own.</b> Sharing the edges' loops doesn't make appends
 * faster, and lets heavy reads delay them.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.keeper;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;

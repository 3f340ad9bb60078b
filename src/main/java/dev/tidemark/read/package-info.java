/**
 * Reads streams: tails, ranges, single events and subscriptions, as one ordered sequence over memory, live log and
 * archive. This package also audits and verifies streams, and copies archives for backups. It changes no stored events.
 *
 * <p><b>Threads.</b> A read runs on its caller's event loop, and a subscription on the loop that subscribed. Both read
 * the keepers' immutable snapshots, so they need no locks. Archives are read on workers. Reads that wait for the tier
 * and reads with a filter each have workers of their own.
 *
 * <p><b>Words.</b> W is the watermark. A stripe's memory has all events above its <i>floor</i>. A <i>rising</i> read
 * goes from old to new, and a <i>falling</i> one from new to old. The <i>live view</i> includes provisional events, and
 * the <i>sealed view</i> only final ones. Provisional events are delivered in the order of arrival, so a cursor may
 * also hold an
 * <i>arrival floor</i> for each stripe: the entry id up to which the reader has all arrivals.
 *
 * <p><b>Reading order.</b> Begin with {@code Reads}, the interface, and {@code StreamReads}, which implements it for
 * one shard. {@code merge.StreamSource} is the access to the three sources, and {@code merge.MergeRead} joins them.
 * {@code merge.RangeRead}, {@code merge.ReverseRead} and {@code merge.TailRead} build on that. Then read {@code
 * StreamSubscription}, {@code follow.LocalSupply} and {@code follow.StreamFeed}. {@code ParkingSubscription}, {@code ConnectionScheduler} and
 * {@code Parking} park quiet subscriptions, and put many on one connection. {@code audit.AuditRead} and {@code
 * audit.StreamVerification} are the checks.
 *
 * <p><b>Subscriptions.</b> {@code StreamSubscription} has the states of a subscription, and decides what happens to a slow
 * one. The <i>wrappers</i> around it extend {@code SubscriptionWrapper}, which drops repeated reports.
 *
 * <pre>
 * session of a WebSocket or an event stream
 *   ParkingSubscription            except with slow=skip or close on a connection of its own
 *     FilteredSubscription         with a filter
 *       CollectedSubscription
 *         PendingSubscription      on a server, while the stream is looked up
 *           StreamSubscription
 *             LocalSupply          on a server, and for one member of a spread stream
 *             RelayedSupply        in a cluster
 * </pre>
 *
 * <p>{@code SubscriptionContractTest} holds all combinations to one set of rules. They differ in two ways. A relayed
 * subscription notices the return of Redis only at its next try. And a subscription that wakes reads at its own pace,
 * so the rules for a slow one apply only once it has caught up again.
 *
 * <p><b>A deletion or an erasure waits for live followers</b>, in {@code LiveFollowers}. Nothing is read after the
 * removal, and no copy of the last events has to be kept.
 *
 * <p><b>Invariants.</b> A read has no hole and no repeat, even while folds and trims go on: W is read again after each
 * page of the live log. A missing event is reported as a gap, and an unreachable source makes the result incomplete.
 * Neither ever looks like an empty range. A range is fixed when its read begins. Ranges, tails and subscriptions apply
 * erasures in one last step, {@code merge.VisibleEvents}. A subscription reads a page only when its subscriber can take
 * it.
 *
 * <p><b>A falling page is read upwards and reversed</b>, unless it lies in the archive. That spares a second set of
 * rules for gaps.
 *
 * <p><b>A connection has no queue of events.</b> Only four of its subscriptions read history at a time, and 32 start.
 * Otherwise a thousand subscriptions would each read a page at once. A parked subscription is only a cursor. {@code
 * Reads.await} registers before it compares positions, so it misses no event. Any doubt ends the wait, and an ordinary
 * subscription from the cursor then decides.
 *
 * <p><b>An audit compares three independent counts</b>, because the highest ordinal alone hides holes. Background
 * audits are paced, because they would otherwise take a quarter of a busy server's event loops.
 *
 * <p><b>Readers keep no state about gaps.</b> Each page reports the part of a listed loss that it passes. The fold
 * archives that loss with the same ends, and readers skip the archive's record while the list has the loss. Other
 * losses show by the archive's records, and in the live log by missing ordinals.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.read;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;

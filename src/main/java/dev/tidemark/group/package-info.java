/**
 * Consumer groups: named readers whose position the server keeps, and whose consumers share a stream's events. This
 * package has the requests, responses and settings. {@code delivery} has the groups' state and rules, and {@code
 * journal} their stored form.
 *
 * <p><b>Threads.</b> All groups of a stream belong to one event loop, chosen by a hash of the stream's name, so they
 * need no locks. {@code delivery.ShardGroups} passes calls from any thread to that loop.
 *
 * <p><b>Words.</b> A <i>take</i> is a consumer's request for events. A group <i>passes</i> an event when its position
 * moves past it. The event is then <i>pending</i> until it is acknowledged or <i>dead</i>; {@code State} lists the
 * steps. <i>Tracked</i> events are the pending and dead ones. A <i>verb</i> is an action on such events, such as an
 * acknowledgement, and a <i>claim</i> moves them to another consumer. An event that has failed repeatedly <i>goes
 * alone</i>: its next delivery has no other event.
 *
 * <p><b>Reading order.</b> Begin with {@code Groups}, the interface, and with {@code State} and {@code GroupSettings}.
 * {@code delivery.Group} is the state of a group, and {@code journal.Change} a change to it. {@code
 * delivery.JournaledGroups} applies each change, and {@code journal.Journal} stores it. {@code delivery.ShardGroups}
 * and {@code delivery.StreamGroups} route the calls. Then read {@code delivery.Takes} with its parts {@code Offer},
 * {@code ReadAhead} and {@code TakeResponseBuilder}, and {@code delivery.PendingActions}. Keys and due times come last:
 * {@code KeyQueues}, {@code KeySearch} and {@code DueSearch}.
 *
 * <p><b>Invariants.</b> No response is sent before the state that it shows is stored, so a kill undoes no confirmed
 * acknowledgement. Each passed event is acknowledged, filtered, missed, pending or dead ({@code Tally}). Groups see
 * only final events. The number of tracked events is bounded, for each group and for the process.
 *
 * <p><b>A journal record holds a result</b>, so a replay needs neither events nor decisions. Each change of position
 * names the position before it. If a record is lost, the next load notices that, and delivers those events again. Each
 * append to a journal names the end that it expects, so an owner with an outdated state changes nothing. Any failure
 * drops the state in memory, so a load is the only way to recover.
 *
 * <p><b>A take has a ticket</b>, because nodes repeat calls when a shard moves. A take with a known ticket first
 * withdraws the earlier one, so no events wait for a consumer that never saw them.
 *
 * <p><b>New events are pulled by reads</b>, and a follower only wakes the group. So a take sees every append that was
 * acknowledged before it. A group applies its filter itself, to whole pages, which keeps its count of filtered events
 * exact. A position above the stream's end stays there. New ids are above all that were ever assigned, so nothing is
 * skipped.
 *
 * <p><b>A scheduled job is a pending event</b>, so it shares the journal, the budget and the audit. Each record of the
 * event repeats its due time, because earlier records may be lost. {@code delay} needs no state, because ids rise with
 * time. {@code postpone} is a verb of its own, because older nodes would ignore a new flag of {@code release}.
 *
 * <p>The state of a stream's groups is a hidden stream, the journal. So fold, tier, backup and take-over carry it.
 * Each alternative is worse: Redis's own groups end at the trim, a hash in Redis is in no backup, and the stream's
 * record would cost an fsynced file for each acknowledgement.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.group;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;

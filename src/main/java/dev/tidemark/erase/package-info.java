/**
 * Erases old events and single ones: hides them at once, and sweeps their payloads away later.
 *
 * <p><b>Words.</b> The <i>horizon</i> is the event up to which all of a stream's history is erased. A <i>stamp</i> is
 * the time of an erasure, which also orders the erasures of a stream. A <i>sweep</i> rewrites stored copies of erased
 * events as blanks.
 *
 * <p><b>Erased payloads are left out whenever events are copied</b>: by folds, compactions, rebuilds, uploads and
 * backups. So the record can say what is swept. Only a segment can arrive late, and its name has the stamp of the
 * erasures that it knows.
 *
 * <p><b>Redis may keep a blank.</b> With a window, a quiet stream's last entries stay above W for good. A trim there
 * would look like a loss, so a script copies the key with blanks.
 *
 * <p><b>One place that can't be swept holds up no other.</b> Redis, the shared queue, folders and segments each have a
 * {@code TargetSweep}, which goes on after a stream, stripe or file that fails. A killed write leaves nothing that a
 * sweep doesn't see: each temporary copy of events is removed at the next start, or by the sweep.
 *
 * <p><b>The stream's record hides erased events, and a sweep blanks them later.</b> Ids, ordinals and the numbers of
 * excerpts stay, so W, audits and retries need no further rule. The horizon is an event, because a time would cause
 * false gaps for readers that have everything.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.erase;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;

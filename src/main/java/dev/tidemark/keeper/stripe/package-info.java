/**
 * The single owner of a stripe, and its parts.
 *
 * <p><b>Words.</b> A stripe is <i>open</i> once its keeper has read its end from archive and Redis. It is <i>cut
 * off</i> from the break of its connection until its next fence. A <i>loss</i> is acknowledged events that are gone, or
 * may be. An opening skips one <i>free ordinal</i> for an unknown number of events that are lost at the stripe's end. A
 * <i>returned entry</i> is a lost one that is back, because Redis was restored from a backup.
 *
 * <p><b>Fences.</b> After a kill or a lost connection, appends may still be on their way to Redis. So the keeper first
 * raises the last id of the stripe's key above all ids that may have been sent. This <i>fence</i> adds no entry. Redis
 * refuses every entry at or below that id, so one read then shows which appends are stored.
 *
 * <p>A key's last id is also evidence: if no event has that id, an entry is gone. A fence overwrites this evidence, so
 * it has two forms. An ordinary fence has the sequence 4095, which no event gets, and stands for no entry. A fence
 * after a loss looks like an event's id, so the next opening concludes that events up to there are lost. It is the
 * loss's end itself, or a higher id whose sequence is a hash of that end, the <i>fingerprint</i>. If the stream's
 * record has the matching loss, the opening reports that loss, and no second one. If events vanish that a clean stop
 * had confirmed, they keep their ordinals and become a gap.
 *
 * <p><b>A stripe opens only after its loss is in the stream's record</b> ({@code StoredLoss}), because the archive
 * records a gap only with the next event.
 *
 * <p><b>The ordinals of lost events are assigned again</b>, because their number may be unknown. A backup of Redis can
 * later bring the lost entries back. Each opening and reconnect moves those that contradict the archive or memory to
 * quarantine ({@code ReturnedEntryRules}). The others count again.
 *
 * <p><b>Memory keeps as many archived events as readers ask for</b> ({@code TailDepth}). An unused stream keeps none,
 * and one that is only written about 16. A stream that is read keeps its longest tail, or twice the depth of its
 * ranges, groups and subscribers, up to 65,536. With a subscriber it keeps those of the last 3 s, up to 1,024: all
 * 1,024 while a subscriber lags, and 65,536 with {@code slow=skip} or {@code slow=close}. A {@code live_max_events} up
 * to 65,536 keeps at least that many. With stripes, members or an acceptance window, each stripe keeps 65,536.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.keeper.stripe;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;

/**
 * Judges what the previous owner of a shard has left: {@code Evidence} goes in, and one {@code RecoveredState} comes out.
 *
 * <p>A new kind of evidence is a field of {@code Evidence}, which {@code ShardIds} fills; a rule in {@code RecoveredState}; and a row in
 * {@code RecoveredStateTest}. Evidence about one stripe only is judged when that stripe opens, by {@code keeper.stripe.LossRules}.
 *
 * <p><b>Words.</b> A <i>clean stop</i> records that nothing is lost, so the next start needs no fence. A <i>loss
 * mark</i> is a number that identifies a start's suspicion of a loss. Streams that are created afterwards store it, and
 * get no gap for that loss. A shard's <i>last run</i> is the time at which it was last known to be running. The
 * <i>progress marks</i> are three rising numbers that a single server keeps in both its directory and Redis: of the
 * reservation file's writes, of the start, and of the beat.
 *
 * <p><b>An older Redis</b> shows against the data directory, which records each stripe's last acknowledged entry
 * ({@code AcknowledgedFile}). The id reservation moves too rarely for that. After the machine has stopped, each entry
 * of that file is in doubt until its stripe is opened. Otherwise a later kill would make an outdated entry count as
 * exact.
 *
 * <p><b>An older data directory</b> shows because each fold records its newest event ({@code NewestArchived}). Reading
 * every archive's end would take seconds, and miss idle streams.
 *
 * <p><b>A single server and its external Redis keep a number of each other</b> ({@code ProgressMarks}). Each stores the
 * other's number only after the other has it, so only an older copy is ever behind. A directory that is behind causes a
 * gap in all streams. A Redis that is behind matters only for acknowledgements in doubt. The numbers have a key of
 * their own, because a start overwrites the owner's key before it can record what it found there.
 *
 * <p><b>Restarts put ids at most 8 seconds ahead of the clock</b>, because the reservation moves in small steps there.
 * So a start without any reservation still knows where lost ids end.
 *
 * <p><b>The time of the last run is stored with the id reservation</b>, so it reaches a cluster's next owner. It
 * advances only while the clock is trusted, so a restart doesn't end a doubt about the clock.
 *
 * <p><b>A directory that is older than its tier is refused</b>, before it stores a claim. It would assign the tier's
 * ordinals and entry numbers to other events, and only an operator knows which history counts. The shared queue is
 * compared by its newest entries, so this also works after the directory has run without the tier.
 *
 * <p><b>Removal on purpose leaves a record.</b> A single server keeps the generations of its last million deletions
 * ({@code DeletedFile}). Otherwise a deleted stream that an older Redis names would look like one on an unmounted disk.
 * The limit is a count, so no clock decides. Likewise, a marker file distinguishes pruned files from lost ones
 * ({@code Pruning}). The settings can't, because they change.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.shard.recovery;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;

/**
 * Copies of archives in an object store: the tier, which a running shard keeps up to date, and backups, which a command
 * pulls from a server. Both use the same objects. This package has the stores, the objects' names, the ownership of a
 * tier, and backup and restore. No other package uses the AWS SDK.
 *
 * <p><b>Threads.</b> Every call to a store blocks, so none belongs on an event loop. {@code sync.TierSync} takes calls
 * from any thread. It has one worker for a shard's uploads, and a pool for reads. A backup or a restore runs on its
 * caller's thread. {@code ParallelRequests} spreads the requests for many streams over further threads.
 *
 * <p><b>Words.</b> A <i>claim</i> is an object by which a server becomes a tier's owner, and the claim's number is the
 * owner's <i>epoch</i>. A stream's <i>record</i> is its stored settings and attributes, and a <i>tombstone</i> is the
 * record of a deleted stream. A <i>cut</i> is the position up to which a backup has all members of a spread stream.
 *
 * <p><b>Reading order.</b> Begin with {@code ObjectStore}, the contract of {@code DirectoryStore} and {@code S3Store}.
 * {@code StreamObjects} draws the layout, and {@code segment.SegmentCodec} a segment. {@code TierOwner} has the claims.
 * {@code owner.Tier} and {@code owner.TierUpload} read and write a tier, and {@code sync.TierSync} schedules that.
 * The package {@code backup} writes and verifies backups, and fills a data directory.
 * {@code Term}, {@code ReservationCopy} and {@code EndsAfterLoss} serve clusters only.
 *
 * <p><b>Invariants.</b> Segments and records are stored whole or not at all, and never changed. The highest claim owns
 * the tier. An upload counts only after a later listing of the claims has shown no successor. One listing confirms a
 * whole batch, because it costs as much as an upload. A format's marker is stored before any object in that format. A
 * deleted stream's tombstone stays until its copy is gone, so that a restart finishes the deletion.
 *
 * <p><b>Names say what a store has.</b> The {@code ContentList} only says what it should have. A segment's name has its range of ids and its owner's epoch. So a returning server overwrites
 * nothing, and stores need no conditional writes. Listings are fetched whole and sorted here, because some stores
 * ignore {@code start-after} or don't sort.
 *
 * <p><b>A new data directory fetches only the end of each stream</b>, because years of history would take hours. Each
 * block of a segment therefore begins with the totals before it. A restore steps back over a damaged newest segment.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.tier;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;

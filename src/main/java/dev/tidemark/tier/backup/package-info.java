/**
 * Backup and restore. {@code BackupJob} pulls streams from a server, {@code Backup} stores them in the tier's format,
 * and {@code BackupCheck} verifies the result. {@code Restore} fills a data directory from a backup or a tier.
 * Both take the streams, and all findings about missing objects, from the {@code Inventory}.
 *
 * <p><b>A restore that accepts a loss starts as after a kill</b>, with keys above the old server's ids. A clean start
 * would let new ids fall below old cursors.
 *
 * <p><b>Backups are pulled over HTTP</b>, so the server writes to no path that a client names.
 *
 * <p><b>A run costs its changes.</b> The list of streams has each stream's end, record and journal, so an unchanged
 * stream needs no request ({@code PageFetch}, {@code KnownSource}). The record is compared as a whole, because a server
 * that was restored can reach the same revision by other changes.
 *
 * <p>In a backup, a stream's groups are in {@code s/!1fgroups!2fNAME}, and the members of spread streams in
 * {@code member-0/} and so on. All members end at the same position.
 *
 * <p><b>A copy lists what it should hold.</b> A segment's name has the end of the one before, and the
 * {@code ContentList} has each stream's newest record and segment. A cluster's take-over compares with Redis instead.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.tier.backup;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;

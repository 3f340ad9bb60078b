/**
 * Backup and restore. {@code BackupJob} pulls streams from a server, {@code Backup} stores them in the tier's format,
 * and {@code BackupCheck} verifies the result. {@code Restore} fills a data directory from a backup or a tier.
 * Both take the streams, and all findings about missing objects, from the {@code Inventory}.
 */
@NullMarked
@CheckReturnValue
package dev.tidemark.tier.backup;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
